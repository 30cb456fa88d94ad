"""Why the introducer refuses a frame or closes a connection: codes for programs, with close codes.

docs/reference/introducer.md says when each code occurs and what the client does.
"""

from collections.abc import Mapping
from enum import StrEnum, unique
from types import MappingProxyType

from msgspec import Struct


@unique
class Code(StrEnum):
    """The `code` of a `refused` frame."""

    BAD_FRAME = "bad_frame"
    BAD_PROTOCOL = "bad_protocol"
    BAD_ROOM = "bad_room"
    BAD_MEMBER = "bad_member"
    NOT_JOINED = "not_joined"
    ALREADY_JOINED = "already_joined"
    ROOM_FULL = "room_full"
    TOO_MANY_ROOMS = "too_many_rooms"
    TOO_LARGE = "too_large"
    TOO_FAST = "too_fast"
    REPLACED = "replaced"
    SLOW_READER = "slow_reader"
    TOO_MANY_CONNECTIONS = "too_many_connections"
    BAD_TOKEN = "bad_token"  # noqa: S105  a code
    UNKNOWN_PEER = "unknown_peer"


CLOSE_CODES: Mapping[Code, int] = MappingProxyType(
    {
        Code.BAD_FRAME: 4000,
        Code.BAD_PROTOCOL: 4001,
        Code.BAD_ROOM: 4002,
        Code.BAD_MEMBER: 4003,
        Code.NOT_JOINED: 4004,
        Code.ALREADY_JOINED: 4005,
        Code.ROOM_FULL: 4006,
        Code.TOO_MANY_ROOMS: 4007,
        Code.TOO_LARGE: 4008,
        Code.TOO_FAST: 4009,
        Code.REPLACED: 4010,
        Code.SLOW_READER: 4011,
        Code.TOO_MANY_CONNECTIONS: 4012,
        Code.BAD_TOKEN: 4014,
    }
)
"""The WebSocket close codes of the fatal refusals. After any other one the connection stays open.
"""


class Closing(Struct, frozen=True):
    """How the introducer closes a WebSocket: the close code and the reason of its close frame."""

    code: int
    reason: str


# Without a `refused` frame. RFC 6455, section 7.4.1, defines these codes.
LEFT = Closing(1000, "left")
GOING_AWAY = Closing(1001, "the introducer stops: connect again")
UNANSWERED = Closing(1011, "no answer to a ping: connect again")
INTERNAL_ERROR = Closing(1011, "internal error: connect again")


class RefusalError(Exception):
    """A client's frame or connection is refused. Never leaves this package.

    :param message: says what is wrong and what to do, for a user or the client's developer
    """

    def __init__(self, code: Code, message: str) -> None:
        super().__init__(message)
        self.code = code
        self.message = message

    @property
    def closing(self) -> Closing | None:
        """How to close the connection; None if it stays open."""
        close_code = CLOSE_CODES.get(self.code)
        return None if close_code is None else Closing(close_code, self.code.value)
