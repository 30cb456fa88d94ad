"""Messages are encoded with a version, and invalid bytes give a clear error."""

from contextlib import suppress
from typing import Any

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec import Struct

from tests.unit.core.strategies import messages
from wraft.core._types import Entry
from wraft.core._wire.codec import (
    EMPTY_HEADER,
    decode_any_message,
    decode_header,
    decode_keeper_message,
    decode_message,
    encode_header,
    encode_message,
)
from wraft.core._wire.decoding import MAX_NESTING
from wraft.core._wire.messages import (
    Answer,
    AppendEntries,
    AppendReply,
    Datagram,
    Datagrams,
    Forward,
    ForwardedProposal,
    ForwardReply,
    Header,
    Message,
    TimeoutNow,
    VoteReply,
)
from wraft.core.errors import MalformedMessage, RaftError, UnsupportedVersion

DEEP = b"\x91" * 100_000 + b"\x01"
"""An array in an array, and so on."""


@given(messages)
def test_a_message_is_decoded_as_it_was(message: Message) -> None:
    assert decode_message(encode_message(message)) == message


@given(st.binary())
def test_any_bytes_are_a_message_or_an_error(payload: bytes) -> None:
    with suppress(MalformedMessage, UnsupportedVersion):
        decode_message(payload)


@given(messages, st.data())
def test_a_damaged_message_is_a_message_or_an_error(message: Message, data: st.DataObject) -> None:
    payload = bytearray(encode_message(message))
    position = data.draw(st.integers(0, len(payload) - 1))
    payload[position] ^= data.draw(st.integers(1, 255))
    with suppress(MalformedMessage, UnsupportedVersion):
        decode_message(bytes(payload))


@pytest.mark.parametrize(
    "payload",
    [
        b"",
        EMPTY_HEADER,
        EMPTY_HEADER + b"\x94\x02\x03\xc3\xa1x",
        EMPTY_HEADER + b"\x93\x02\x03\xc3",
        EMPTY_HEADER + b"\x94\x02\x03\xc3\xc2\x00",
        EMPTY_HEADER + DEEP,
        EMPTY_HEADER + b"\x97\x02\x03\xc3\xc2\xc2" + DEEP,
    ],
    ids=[
        "empty",
        "only a header",
        "wrong type",
        "missing field",
        "bytes behind it",
        "nested",
        "nested in an unknown field",
    ],
)
def test_malformed_messages(payload: bytes) -> None:
    with pytest.raises(MalformedMessage):
        decode_message(payload)


def test_additional_fields_are_ignored_and_missing_ones_have_their_defaults() -> None:
    assert decode_message(EMPTY_HEADER + b"\x96\x02\x03\xc3\xc2\xc2\xa5newer") == VoteReply(
        3, True, False
    )
    assert decode_message(EMPTY_HEADER + b"\x94\x04\x03\xc2\x08") == AppendReply(3, False, 8, 0, 0)


@pytest.mark.parametrize("version,old", [(0, "the peer"), (3, "this member")])
def test_another_version_says_which_member_to_update(version: int, old: str) -> None:
    with pytest.raises(UnsupportedVersion, match=f"message version {version}.*update {old}"):
        decode_message(bytes([version]) + b"anything")


@pytest.mark.parametrize(
    "message,unknown",
    [
        ([99, "anything"], "a message of kind 99"),
        ([3, 1, 0, 0, 0, [[1, 1, 1, b"x"], [2, 1, 7, b"y"]]], "an entry of kind 7"),
        ([6, 1, 0, [[1, 9, b""]]], "an answer of status 9"),
        ([14, "me.1", 1, 9], "a reply of status 9"),
    ],
)
def test_messages_of_a_newer_version(message: object, unknown: str) -> None:
    with pytest.raises(UnsupportedVersion, match=f"{unknown}, which is unknown here"):
        decode_message(EMPTY_HEADER + msgspec.msgpack.encode(message))


# --- messages with many items -------------------------------------------------------------------


def many(item: Struct) -> tuple[Any, ...]:
    return (item,) * (MAX_NESTING + 1)


large = pytest.mark.parametrize(
    "message",
    [
        AppendEntries(3, 0, 1, 1, many(Entry(1, 1, 0, b"x")), 5),
        Forward(many(ForwardedProposal(1, b"x"))),
        ForwardReply(3, 1, many(Answer(1, 3, b"x"))),
    ],
    ids=lambda message: type(message).__name__,
)


@large
@pytest.mark.parametrize("in_item", [False, True])
def test_the_depth_of_unknown_fields_is_checked(message: Message, *, in_item: bool) -> None:
    fields = msgspec.msgpack.decode(encode_message(message, b""))
    items = next(field for field in fields if isinstance(field, list))
    (items[7] if in_item else fields).append([])
    body = msgspec.msgpack.encode(fields)
    assert decode_message(EMPTY_HEADER + body) == message
    position = body.index(b"\x90")
    deep = body[:position] + b"\x91" * MAX_NESTING + body[position:]
    with pytest.raises(MalformedMessage, match="nested over 500 levels"):
        decode_message(EMPTY_HEADER + deep)


def test_datagrams_are_no_message_of_the_algorithm() -> None:
    payload = encode_message(Datagrams((Datagram(b"x"),)))
    assert decode_any_message(payload) == Datagrams((Datagram(b"x"),))
    with pytest.raises(MalformedMessage, match="not a message of the algorithm"):
        decode_message(payload)


# --- The header before each message --------------------------------------------------------------


HEADER = Header("c1", 1, "b", 2, False, 1, "S")
BYTES = b"\x02\x10" + msgspec.msgpack.encode(
    ["c1", 1, "b", 2, False, 1, "S", None, False, False, False]
)


def test_the_header_stands_before_the_message() -> None:
    payload = encode_message(TimeoutNow(3), encode_header(HEADER))
    assert payload == BYTES + msgspec.msgpack.encode([11, 3])
    assert decode_header(payload) == HEADER
    assert decode_message(payload) == TimeoutNow(3)


def test_fields_of_a_later_version_are_ignored() -> None:
    data = msgspec.msgpack.encode(
        ["c1", 0, "", 0, True, 2, "", None, False, False, False, 0, "new"]
    )
    assert decode_header(b"\x02" + bytes([len(data)]) + data) == Header("c1")


@pytest.mark.parametrize(
    "payload, error, reason",
    [
        (b"", MalformedMessage, "0 bytes has no complete header"),
        (b"\x02", MalformedMessage, "1 bytes has no complete header"),
        (b"\x02\x05ab", MalformedMessage, "4 bytes has no complete header"),
        (b"\x02\x01\x05", MalformedMessage, "header of a message cannot be decoded"),
        (b"\x01\x93", UnsupportedVersion, "version 1, this member 2: update the peer"),
        (b"\x03\x93", UnsupportedVersion, "version 3, this member 2: update this member"),
    ],
)
def test_an_unreadable_header_is_an_error(
    payload: bytes, error: type[RaftError], reason: str
) -> None:
    with pytest.raises(error, match=reason):
        decode_header(payload)


def test_a_keeper_accepts_a_large_message_only_if_it_concerns_the_log() -> None:
    small, large = (Datagrams((Datagram(bytes(size)),)) for size in (1, 2000))
    assert decode_keeper_message(encode_message(small)) == small
    with pytest.raises(MalformedMessage, match="is invalid"):
        decode_keeper_message(encode_message(large))


def test_a_cluster_id_must_fit_into_the_header_of_a_new_member() -> None:
    with pytest.raises(MalformedMessage, match="cluster id that is too long"):
        decode_header(encode_header(Header("é" * 81)))
