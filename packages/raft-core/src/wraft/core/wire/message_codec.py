"""Encodes and decodes messages: a header (``wire.header``), then msgpack.

Messages have no checksum, because a transport delivers them unchanged or not at all.
"""

from types import GenericAlias
from typing import Any, Final, Union, get_args

import msgspec
from msgspec import Struct

from wraft.core.errors import MalformedMessage, UnsupportedVersion
from wraft.core.wire.datagrams import Datagrams
from wraft.core.wire.depth_limit import MAX_MESSAGE_NESTING, has_more_containers, is_too_deep
from wraft.core.wire.header import WITHOUT_HEADER, header_size
from wraft.core.wire.messages import AnyMessage, AppendEntries, Message
from wraft.core.wire.newer_versions import (
    UNREADABLE,
    ExtensibleField,
    entry_kinds,
    find_newer,
    tags_of,
)
from wraft.core.wire.operations import OperationReply, OperationStatus
from wraft.core.wire.proposals import AnswerStatus, Forward, ForwardReply

_encode = msgspec.msgpack.Encoder().encode
_decoder: msgspec.msgpack.Decoder[AnyMessage] = msgspec.msgpack.Decoder(AnyMessage)


def _exact(kind: Any) -> Any:
    """Return the same Struct without tolerance for unknown fields.

    A message of this type cannot be nested more deeply than the type. Decoding it proves that
    twenty times faster than ``is_too_deep``.
    """
    fields: list[Any] = []
    for field in msgspec.structs.fields(kind):
        items = [item for item in get_args(field.type) if isinstance(item, type)]
        has_structs = bool(items) and issubclass(items[0], Struct)
        exact = GenericAlias(tuple, (_exact(items[0]), ...)) if has_structs else field.type
        fields.append((field.name, exact, None))
    return msgspec.defstruct(
        kind.__name__,
        fields,
        array_like=True,
        tag=kind.__struct_config__.tag,
        forbid_unknown_fields=True,
    )


_exact_decoder: msgspec.msgpack.Decoder[Any] = msgspec.msgpack.Decoder(
    Union[tuple(map(_exact, (AppendEntries, Forward, ForwardReply)))]  # noqa: UP007 - of a tuple
)


def _is_exact(body: bytes | memoryview) -> bool:
    """Whether this is one of the messages with many items, without unknown fields."""
    try:
        _exact_decoder.decode(body)
    except UNREADABLE:
        return False
    return True


_MESSAGES: Final = tags_of(
    get_args(AnyMessage),
    {
        AppendEntries: entry_kinds(5),
        ForwardReply: ExtensibleField("an answer of status", 3, get_args(AnswerStatus), 1),
        OperationReply: ExtensibleField("a reply of status", 3, get_args(OperationStatus)),
    },
)


def encode_message(message: AnyMessage, header: bytes = WITHOUT_HEADER) -> bytes:
    """Encode a message.

    :param header: the result of ``encode_header``
    """
    return header + _encode(message)


def decode_message(payload: bytes) -> Message:
    """Decode a message of the algorithm.

    :raises MalformedMessage: it is none, for example ``Datagrams``
    :raises UnsupportedVersion: see ``decode_any_message``
    """
    message = decode_any_message(payload)
    if type(message) is Datagrams:
        raise MalformedMessage("datagrams are not a message of the algorithm")
    return message


def decode_any_message(payload: bytes, start: int | None = None) -> AnyMessage:
    """Decode a message. Additional fields at its end are ignored: a newer version may have them.

    :param start: the size of the header, if it is known
    :raises UnsupportedVersion: the sender has another version, or a newer one with new kinds of
        messages, entries or statuses
    :raises MalformedMessage: this is not a message
    """
    if start is None:
        start = header_size(payload)
    body = memoryview(payload)[start:]
    if (
        has_more_containers(payload, MAX_MESSAGE_NESTING)
        and not _is_exact(body)
        and is_too_deep(payload[start:], MAX_MESSAGE_NESTING)
    ):
        raise MalformedMessage(
            f"a message of {len(payload)} bytes is nested over {MAX_MESSAGE_NESTING} levels"
        )
    try:
        return _decoder.decode(body)
    except UNREADABLE as error:
        unknown = find_newer(body, "a message of kind", _MESSAGES)
        if unknown is not None:
            raise UnsupportedVersion(
                f"a peer sent {unknown}, which is unknown here: update this member"
            ) from error
        raise MalformedMessage(
            f"a message of {len(payload)} bytes cannot be decoded: {error}"
        ) from error
