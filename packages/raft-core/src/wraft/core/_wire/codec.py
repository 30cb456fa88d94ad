"""Encodes and decodes messages.

A payload consists of the format version (2), the size of the header, the header and the message;
the last two are msgpack. Every message has the header, so a receiver can recognize a member of
another cluster without a handshake or per-peer state.

Messages have no checksum, because a transport delivers them unchanged or not at all.
"""

from typing import Final, get_args

import msgspec

from wraft.core._wire.decoding import (
    ExtensibleField,
    MsgpackDecoder,
    entry_kinds,
    find_newer,
    tags_of,
)
from wraft.core._wire.messages import (
    AnswerStatus,
    AnyMessage,
    AppendEntries,
    DriverMessage,
    FetchReply,
    ForwardReply,
    Header,
    InstallSnapshot,
    Message,
    OperationReply,
    OperationStatus,
)
from wraft.core.errors import MalformedMessage, UnsupportedVersion

MESSAGE_VERSION: Final = b"\x02"
EMPTY_HEADER: Final = MESSAGE_VERSION + b"\x01\x90"
"""An encoded header in which every field has its default."""

_encode = msgspec.msgpack.Encoder().encode
_decode_header = MsgpackDecoder(Header).decode
_decoder: MsgpackDecoder[AnyMessage] = MsgpackDecoder(AnyMessage)
_log_decoder: MsgpackDecoder[AnyMessage] = MsgpackDecoder(
    AppendEntries | InstallSnapshot | FetchReply, max_values=2**16
)
_SMALL: Final = 1024
"""Bytes. Between a member and a keeper, only messages with entries or a chunk are larger."""

_MESSAGES: Final = tags_of(
    get_args(AnyMessage),
    {
        AppendEntries: entry_kinds(5),
        ForwardReply: ExtensibleField("an answer of status", 3, get_args(AnswerStatus), 1),
        OperationReply: ExtensibleField("a reply of status", 3, get_args(OperationStatus)),
    },
)


def encode_message(message: AnyMessage, header: bytes = EMPTY_HEADER) -> bytes:
    """Encode a message after `header`, which comes from `encode_header`."""
    return header + _encode(message)


def decode_message(payload: bytes) -> Message:
    """Decode a message of the algorithm.

    :raises MalformedMessage: it is not a Raft message (for example, it is `Datagrams`)
    :raises UnsupportedVersion: see `decode_any_message`
    """
    message = decode_any_message(payload)
    if isinstance(message, DriverMessage):
        raise MalformedMessage(f"{type(message).__name__} is not a message of the algorithm")
    return message


def decode_any_message(payload: bytes, start: int | None = None) -> AnyMessage:
    """Decode a message, ignoring any trailing fields that a newer version has added.

    :param start: the size of the header, if it is known
    :raises UnsupportedVersion: the sender has another version, or a newer one with new kinds of
        messages, entries or statuses
    :raises MalformedMessage: this is not a message
    """
    if start is None:
        start = header_size(payload)
    body = memoryview(payload)[start:]
    try:
        return _decoder.decode(body)
    except msgspec.DecodeError as error:
        unknown = find_newer(body, "a message of kind", _MESSAGES)
        if unknown is not None:
            raise UnsupportedVersion(
                f"a peer sent {unknown}, which is unknown here: update this member"
            ) from error
        raise MalformedMessage(
            f"a message of {len(payload)} bytes cannot be decoded: {error}"
        ) from error


def decode_keeper_message(payload: bytes) -> AnyMessage:
    """Like `decode_any_message`, but takes little time whatever a stranger has sent."""
    if len(payload) <= _SMALL:
        return decode_any_message(payload)
    try:
        return _log_decoder.decode(memoryview(payload)[header_size(payload) :])
    except msgspec.DecodeError as error:
        raise MalformedMessage(f"a message of {len(payload)} bytes is invalid: {error}") from error


# --- headers --------------------------------------------------------------------------------------


def encode_header(header: Header) -> bytes:
    """Return the prefix of each of this sender's messages."""
    data = _encode(header)
    return MESSAGE_VERSION + bytes([len(data)]) + data


def header_size(payload: bytes) -> int:
    """Return the number of bytes that precede the message.

    :raises MalformedMessage: the payload is empty or ends within the header
    :raises UnsupportedVersion: the sender has another version
    """
    version = payload[:1]
    if version == MESSAGE_VERSION and len(payload) > 1 and len(payload) >= 2 + payload[1]:
        return 2 + payload[1]
    if version in (b"", MESSAGE_VERSION):
        raise MalformedMessage(f"a message of {len(payload)} bytes has no complete header")
    older = "this member" if version > MESSAGE_VERSION else "the peer"
    raise UnsupportedVersion(
        f"a peer uses message version {version[0]}, this member {MESSAGE_VERSION[0]}: "
        f"update {older}"
    )


def decode_header(payload: bytes) -> Header:
    """Return the header of a payload.

    :raises MalformedMessage, UnsupportedVersion: see `header_size`
    """
    size = header_size(payload)
    try:
        header = _decode_header(memoryview(payload)[2:size])
    except msgspec.DecodeError as error:
        raise MalformedMessage(f"the header of a message cannot be decoded: {error}") from error
    # A new member copies the id into its own header, which is limited to 255 bytes.
    if len(header.cluster_id.encode()) > 160:
        raise MalformedMessage("the header of a message has a cluster id that is too long")
    return header
