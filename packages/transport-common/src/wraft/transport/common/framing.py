"""The wire format of a channel. See docs/reference/webrtc.md for the table of frames.

A frame is one binary message: a kind byte followed by a body. Large messages are split into several
frames. `peer_protocol.py` decides which frames are allowed in each state.
"""

import struct
from collections.abc import Iterator
from typing import Annotated

import msgspec

from wraft.transport.common.decoding import JsonCount, JsonDecoder

PROTOCOL = 2
"""The version of the peer protocol."""
MAX_FRAME = 65_536
"""The maximum frame size. Chromium allows 262,144, but large frames delay small messages."""
MAX_WHOLE = MAX_FRAME - 1
"""Bytes of the largest message that fits into one frame."""

WHOLE, CHUNK, HELLO, READY, PING, PONG, BYE, SUPERSEDED, YIELDED, EARLIER = range(1, 11)
WHOLE_BYTE = bytes([WHOLE])
CHUNK_BYTE = bytes([CHUNK])

MAX_EARLIER = 8
"""How many older incarnations of a member are stored, to report them to a newer one."""
MAX_BYE = 300
"""Bytes of the reason in a `bye`."""
CHUNK_HEADER = struct.Struct(">BII")
_NONCE = struct.Struct(">BI")


class FrameError(ValueError):
    """The peer sent a frame that violates the protocol, which ends the connection."""


class Incarnation(msgspec.Struct, frozen=True):
    """One start of a member. `fencing.py` explains the fields."""

    number: Annotated[int, msgspec.Meta(ge=1, le=2**53 - 1)]
    nonce: Annotated[str, msgspec.Meta(pattern="^[0-9a-f]{16}$")]

    def is_newer_than(self, other: Incarnation) -> bool:
        """Compare two incarnations of one member."""
        return (self.number, self.nonce) > (other.number, other.nonce)


class Hello(msgspec.Struct, frozen=True, omit_defaults=True):
    """The first frame in each direction. Repeated until the handshake is complete."""

    protocol: JsonCount
    member: str
    max_message: JsonCount
    """Bytes of the largest message that the sender accepts."""
    incarnation: Incarnation | None = msgspec.field(default=None, name="start")
    """The sender's incarnation, or None if it does not track them."""


class Ready(msgspec.Struct, frozen=True):
    """The answer to a `Hello`: its sender may send messages."""


class Ping(msgspec.Struct, frozen=True):
    """Requests a `Pong` with the same nonce."""

    nonce: int


class Pong(msgspec.Struct, frozen=True):
    """The answer to a `Ping`."""

    nonce: int


class Bye(msgspec.Struct, frozen=True):
    """The last frame: the sender closes the connection."""

    reason: str


class Superseded(msgspec.Struct, frozen=True):
    """Tells the receiver that a newer incarnation of it runs.

    From now on the sender ignores every frame of the receiver but `Yielded`.
    """

    by: Incarnation


class Yielded(msgspec.Struct, frozen=True):
    """This incarnation of `member` was running, and stopped because it learned of a newer one.

    It sends the frame to all its peers, and they forward it to the newer incarnation.
    """

    member: str
    incarnation: Incarnation = msgspec.field(name="start")


class Earlier(msgspec.Struct, frozen=True):
    """Tells a newer incarnation which older ones the sender has seen."""

    incarnations: Annotated[tuple[Incarnation, ...], msgspec.Meta(max_length=MAX_EARLIER)] = (
        msgspec.field(name="starts")
    )


class Chunk(msgspec.Struct, frozen=True):
    """A part of a large message."""

    offset: int
    length: int
    """Bytes of the whole message."""
    data: bytes


IncarnationFrame = Superseded | Yielded | Earlier
"""Frames about the incarnations of the sender or the receiver."""
Frame = Hello | Ready | Ping | Pong | Bye | IncarnationFrame | Chunk

_KINDS = {Hello: HELLO, Superseded: SUPERSEDED, Yielded: YIELDED, Earlier: EARLIER}
"""The frames whose body is JSON."""
_DECODERS = {kind: JsonDecoder(frame).decode for frame, kind in _KINDS.items()}


def encode(frame: Hello | Ready | Ping | Pong | Bye | IncarnationFrame) -> bytes:
    """Encode a frame that carries no message. The reason of a `Bye` is cut to `MAX_BYE` bytes."""
    match frame:
        case Ready():
            return bytes([READY])
        case Ping(nonce):
            return _NONCE.pack(PING, nonce)
        case Pong(nonce):
            return _NONCE.pack(PONG, nonce)
        case Bye(reason):
            return bytes([BYE]) + reason.encode()[:MAX_BYE]
        case _:
            return bytes([_KINDS[type(frame)]]) + msgspec.json.encode(frame)


def decode(frame: bytes) -> Frame:
    """Decode any frame but a whole message, whose payload is simply `frame[1:]`.

    :raises FrameError: it is not a valid frame.
    """
    if not frame:
        raise FrameError("an empty frame")
    kind = frame[0]
    try:
        if kind in {PING, PONG}:
            nonce: int = _NONCE.unpack(frame)[1]
            return Ping(nonce) if kind == PING else Pong(nonce)
        if kind == CHUNK:
            _, offset, length = CHUNK_HEADER.unpack_from(frame)
            return Chunk(offset, length, frame[CHUNK_HEADER.size :])
        if kind in _DECODERS:
            with_json: IncarnationFrame | Hello = _DECODERS[kind](frame[1:])
            return with_json
    except (struct.error, msgspec.DecodeError) as error:
        raise FrameError(f"a malformed frame of kind {kind}: {error}") from error
    if kind == READY and len(frame) == 1:
        return Ready()
    if kind == BYE and len(frame) <= MAX_BYE + 1:
        return Bye(frame[1:].decode(errors="replace"))
    raise FrameError(f"an unknown or malformed frame of kind {kind} with {len(frame)} bytes")


# ----------------------------------------------------------------------------------- large messages


MAX_CHUNK = MAX_FRAME - CHUNK_HEADER.size
"""Bytes of a message in one chunk."""


def split(payload: bytes, *, size: int = MAX_CHUNK) -> Iterator[bytes]:
    """Cut a message into frames with at most `size` bytes of it, in order."""
    for offset in range(0, len(payload), size):
        yield CHUNK_HEADER.pack(CHUNK, offset, len(payload)) + payload[offset : offset + size]


class Assembler:
    """Reassembles chunks into messages of at most `max_message` bytes.

    The channel keeps the order, and a sender completes a message before it begins the next one. So
    a chunk that does not continue where the last one ended is an error. Every channel is
    authenticated (TLS, DTLS or AES-GCM), so the bytes need no checksum of their own.
    """

    def __init__(self, max_message: JsonCount) -> None:
        self._max_message = max_message
        # One growing array: a list would let tiny chunks take many times their size in memory.
        self._parts = bytearray()

    @property
    def size(self) -> int:
        """Bytes of the incomplete message."""
        return len(self._parts)

    def add(self, chunk: Chunk) -> bytes | None:
        """Add the next chunk. Return the message if this was its last one.

        :raises FrameError: the chunk does not continue the message, or the message is too large
        """
        if chunk.length > self._max_message:
            raise FrameError(
                f"a message of {chunk.length} bytes, but the limit is {self._max_message}"
            )
        if chunk.offset != len(self._parts) or not chunk.data:
            raise FrameError(f"a chunk at offset {chunk.offset} instead of {len(self._parts)}")
        self._parts += chunk.data
        if len(self._parts) > chunk.length:
            raise FrameError(f"a message that is longer than its {chunk.length} bytes")
        if len(self._parts) < chunk.length:
            return None
        payload = bytes(self._parts)
        self._parts = bytearray()
        return payload
