"""What members send each other through a broker. docs/reference/mqtt.md has the table."""

from __future__ import annotations

from typing import Annotated, Any

import msgspec

from wraft.transport.common.incarnations import Incarnation
from wraft.transport.webrtc.signalling.introducer_frames import MemberId

_SMALLEST = 1024
"""Bytes. Most messages have this length, whatever they say."""


class Message(msgspec.Struct, frozen=True, omit_defaults=True):
    """Says that `member` is there. With a `body`, it is also a signal to the receiver."""

    member: MemberId
    connection: Annotated[str, msgspec.Meta(max_length=64)]
    """A random name of the sender's connection to the broker."""
    incarnation: Incarnation | None = msgspec.field(default=None, name="start")
    asks: bool = False
    """The receiver is to answer that it is there, too."""
    body: Any = None


def encode(message: Message) -> bytes:
    """Encode a message. Spaces extend it to a power of two, so that its length says little."""
    text = msgspec.json.encode(message)
    length = _SMALLEST
    while length < len(text):
        length *= 2
    return text.ljust(length)


_decoder = msgspec.json.Decoder(Message)


def decode(data: bytes) -> Message | None:
    """Decode a message. None: it is invalid, or of a newer version that this one cannot read."""
    try:
        return _decoder.decode(data)
    except (msgspec.MsgspecError, UnicodeError, RecursionError):
        return None
