"""Version 1 of the protocol: JSON frames, rejections and close codes.

See docs/reference/introducer.md for the tables, and `wraft.transport.common.signalling`
for the frames that members decode.
"""

import re
from collections.abc import Callable, Mapping
from enum import StrEnum, unique
from types import MappingProxyType
from typing import Literal

import msgspec
from msgspec import Raw, Struct

from wraft.transport.common import JsonDecoder
from wraft.transport.common.decoding import JsonCount, is_too_deep
from wraft.transport.common.node_id import is_node_id
from wraft.transport.common.signalling import PROTOCOL, ServerFrame

MAX_BODY_DEPTH = 16
"""How deep objects and arrays may be nested in a signal. Otherwise a member could send another one
a signal that exceeds the recursion limit of its JSON parser."""

ROOM_PATTERN = re.compile(r"[0-9a-f]{64}")


# --- refusals, and how connections are closed ----------------------------------------------------


@unique
class RejectionCode(StrEnum):
    """The `code` of a `refused` frame."""

    BAD_FRAME = "bad_frame"
    BAD_PROTOCOL = "bad_protocol"
    BAD_ROOM = "bad_room"
    BAD_MEMBER = "bad_member"
    NOT_JOINED = "not_joined"
    ALREADY_JOINED = "already_joined"
    ROOM_FULL = "room_full"
    TOO_LARGE = "too_large"
    TOO_FAST = "too_fast"
    REPLACED = "replaced"
    SLOW_READER = "slow_reader"
    TOO_MANY_CONNECTIONS = "too_many_connections"
    BAD_TOKEN = "bad_token"  # noqa: S105  a code
    UNKNOWN_PEER = "unknown_peer"


CLOSE_CODES: Mapping[RejectionCode, int] = MappingProxyType(
    {
        RejectionCode.BAD_FRAME: 4000,
        RejectionCode.BAD_PROTOCOL: 4001,
        RejectionCode.BAD_ROOM: 4002,
        RejectionCode.BAD_MEMBER: 4003,
        RejectionCode.NOT_JOINED: 4004,
        RejectionCode.ALREADY_JOINED: 4005,
        RejectionCode.ROOM_FULL: 4006,
        RejectionCode.TOO_LARGE: 4008,
        RejectionCode.TOO_FAST: 4009,
        RejectionCode.REPLACED: 4010,
        RejectionCode.SLOW_READER: 4011,
        RejectionCode.TOO_MANY_CONNECTIONS: 4012,
        RejectionCode.BAD_TOKEN: 4014,
    }
)
"""The WebSocket close codes of fatal rejections. Other rejections leave the connection open."""


class Closing(Struct, frozen=True):
    """How the introducer closes a WebSocket: the close code and the reason of its close frame."""

    code: int
    reason: str


# Without a `refused` frame. RFC 6455, section 7.4.1, defines these codes.
LEFT = Closing(1000, "left")
GOING_AWAY = Closing(1001, "the introducer is stopping: reconnect")
UNANSWERED = Closing(1011, "no answer to a ping: connect again")
INTERNAL_ERROR = Closing(1011, "internal error: connect again")


class RejectionError(Exception):
    """A client's frame or connection is rejected. Never propagates out of this package.

    :param message: says what is wrong and what to do, for a user or the client's developer
    """

    def __init__(self, code: RejectionCode, message: str) -> None:
        super().__init__(message)
        self.code = code
        self.message = message

    @property
    def closing(self) -> Closing | None:
        """How to close the connection; None if it stays open."""
        close_code = CLOSE_CODES.get(self.code)
        return None if close_code is None else Closing(close_code, self.code.value)


# --- frames --------------------------------------------------------------------------------------


class Join(Struct, frozen=True, forbid_unknown_fields=True, tag_field="type", tag="join"):
    """The first frame of a client: joins a room as a member."""

    protocol: JsonCount
    room: str
    member: str


class Signal(Struct, frozen=True, forbid_unknown_fields=True, tag_field="type", tag="signal"):
    """Sends a signal to another member of the room."""

    to: str
    body: Raw


class Leave(Struct, frozen=True, forbid_unknown_fields=True, tag_field="type", tag="leave"):
    """The last frame of a client: leaves the room."""


class Ping(Struct, frozen=True, forbid_unknown_fields=True, tag_field="type", tag="ping"):
    """Requests `Pong`. A page can neither send nor see WebSocket pings."""


ClientFrame = Join | Signal | Leave | Ping


LeftReason = Literal["left", "lost", "replaced"]
"""The member sent `Leave`, its connection ended, or it joined again on a newer connection."""


class _Version(Struct, tag_field="type", tag="join"):
    """The field that a join has in every version of the protocol."""

    protocol: int


_client_decoder = JsonDecoder(ClientFrame)
_version_decoder = JsonDecoder(_Version)
encode: Callable[[ServerFrame], bytes] = msgspec.json.Encoder().encode


def decode(data: bytes) -> ClientFrame:
    """Decode and check a client's text frame: valid UTF-8.

    The body of a signal is valid JSON, but its numbers can be out of the range of a parser.

    :raises RejectionError: `bad_frame`, `bad_protocol`, `bad_room` or `bad_member`
    """
    try:
        frame: ClientFrame = _client_decoder.decode(data)
        if isinstance(frame, Signal):
            _check_body(bytes(frame.body))
    except msgspec.DecodeError as error:
        _check_version(data)
        raise _bad_frame(str(error)) from None
    if isinstance(frame, Join):
        _check_join(frame)
    elif isinstance(frame, Signal):
        _check_member(frame.to)
    return frame


def _check_join(frame: Join) -> None:
    if frame.protocol != PROTOCOL:
        raise _bad_protocol()
    if ROOM_PATTERN.fullmatch(frame.room) is None:
        raise RejectionError(
            RejectionCode.BAD_ROOM,
            "The room must have 64 lower-case hexadecimal digits: a hash of the cluster key.",
        )
    _check_member(frame.member)


def _check_member(member: str) -> None:
    if not is_node_id(member):
        raise RejectionError(
            RejectionCode.BAD_MEMBER,
            "A member id must have 16 lower-case hexadecimal digits, or a name, '-' and 8 of them.",
        )


def _check_body(body: bytes) -> None:
    """Check that a body is an object, and not nested too deep. Decoding it would take longer."""
    if not body.lstrip().startswith(b"{"):
        raise _bad_frame("the body must be an object")
    if is_too_deep(body, MAX_BODY_DEPTH):
        raise _bad_frame(f"the body has more than {MAX_BODY_DEPTH} levels")


def _check_version(data: bytes) -> None:
    """Reject a join with another protocol version as such, even if it has unknown fields."""
    try:
        version = _version_decoder.decode(data)
    except msgspec.DecodeError:
        return
    if version.protocol != PROTOCOL:
        raise _bad_protocol()


def _bad_protocol() -> RejectionError:
    return RejectionError(
        RejectionCode.BAD_PROTOCOL,
        f"The introducer speaks version {PROTOCOL} of the protocol, but this device speaks a"
        " different one. Reload the page, or use an introducer of the same version.",
    )


def _bad_frame(error: str) -> RejectionError:
    # The text of msgspec can quote a name from the frame, of any length.
    return RejectionError(RejectionCode.BAD_FRAME, f"The frame is invalid: {error[:120]}.")
