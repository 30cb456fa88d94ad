"""The header before each message."""

import msgspec
import pytest

from wraft.core.errors import MalformedMessage, RaftError, UnsupportedVersion
from wraft.core.wire.codec import (
    decode_header,
    decode_message,
    encode_header,
    encode_message,
)
from wraft.core.wire.messages import Header, TimeoutNow

HEADER = Header("c1", 1, "b", 2, False, 1, "S")
BYTES = b"\x02\x0c" + msgspec.msgpack.encode(["c1", 1, "b", 2, False, 1, "S"])


def test_the_header_stands_before_the_message() -> None:
    payload = encode_message(TimeoutNow(3), encode_header(HEADER))
    assert payload == BYTES + msgspec.msgpack.encode([11, 3])
    assert decode_header(payload) == HEADER
    assert decode_message(payload) == TimeoutNow(3)


def test_fields_of_a_later_version_are_ignored() -> None:
    data = msgspec.msgpack.encode(["c1", 0, "", 0, True, 2, "", 0, "new"])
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
