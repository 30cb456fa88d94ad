"""Why the introducer refuses a frame or closes a connection: codes for programs, with close codes.

docs/reference/introducer.md says when each code occurs and what the client does.
"""

from collections.abc import Mapping
from enum import StrEnum, unique
from types import MappingProxyType
from typing import Annotated

from msgspec import Meta, Struct


class Incarnation(Struct, frozen=True, forbid_unknown_fields=True):
    """One incarnation of a member, as the member describes it.

    A member runs twice when its storage was cloned. Then the newest incarnation continues and the
    older one stops. The introducer cannot verify the proof, because it does not know the cluster
    key. It only forwards the proof, so that the older incarnation can verify it.
    """

    number: Annotated[int, Meta(ge=1, le=2**53 - 1)]
    nonce: Annotated[str, Meta(pattern="^[0-9a-f]{16}$")]
    proof: Annotated[str, Meta(pattern="^[0-9a-f]{64}$")]

    def is_newer_than(self, other: "Incarnation | None") -> bool:
        """Compare two incarnations of one member. False if the other one is unknown."""
        return other is not None and (self.number, self.nonce) > (other.number, other.nonce)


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
    SUPERSEDED = "superseded"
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
        Code.SUPERSEDED: 4013,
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
    :param by: the newer incarnation of the member that is the reason
    """

    def __init__(self, code: Code, message: str, by: Incarnation | None = None) -> None:
        super().__init__(message)
        self.code = code
        self.message = message
        self.by = by

    @property
    def closing(self) -> Closing | None:
        """How to close the connection; None if it stays open."""
        close_code = CLOSE_CODES.get(self.code)
        return None if close_code is None else Closing(close_code, self.code.value)
