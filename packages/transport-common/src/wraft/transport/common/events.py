"""The events that all transports report, and their statistics.

Handling events is optional. Pages display them, servers log them, and tests wait for them.
"""

import enum
import operator
from collections.abc import Callable
from typing import Generic, TypeVar

import msgspec


class LossReason(enum.StrEnum):
    """Why a connection or a connection attempt ended."""

    BYE = "bye"
    """The peer closed the connection."""
    CLOSED = "closed"
    """The channel or the connection was closed, or it failed."""
    SILENT = "silent"
    """Nothing was received for too long: the peer was killed, is suspended or is unreachable."""
    PROTOCOL_ERROR = "protocol_error"
    """The peer violated the protocol."""
    INCOMPATIBLE = "incompatible"
    """The peer speaks another version of the peer protocol."""
    TIMEOUT = "timeout"
    """The attempt took too long."""
    RESTARTED = "restarted"
    """The peer restarted, for example after a reload, and lost its end of the connection."""
    LEFT = "left"
    """The peer left the room."""
    UNNEEDED = "unneeded"
    """Neither member needs the connection any more."""


class PeerState(enum.StrEnum):
    """The state of the connection to a peer."""

    WAITING = "waiting"
    """Waiting for the next attempt, or for the peer to start one."""
    CONNECTING = "connecting"
    """An attempt is in progress."""
    CONNECTED = "connected"
    """Messages can be sent."""


class PeerConnected(msgspec.Struct, frozen=True, tag=True):
    """The connection to a peer is ready for messages."""

    peer: str


class PeerLost(msgspec.Struct, frozen=True, tag=True):
    """An established connection to a peer ended."""

    peer: str
    reason: LossReason
    detail: str


class ConnectionFailed(msgspec.Struct, frozen=True, tag=True):
    """A connection attempt failed. The transport retries for as long as the peer is present."""

    peer: str
    reason: LossReason
    detail: str
    hint: str | None = None
    """A likely local cause, such as a TURN server that provided no relay."""


class AddressFailed(msgspec.Struct, frozen=True, tag=True):
    """An address could not be reached.

    The transport retries automatically, and repeats this event only if the reason changes.
    """

    address: str
    reason: str


class SupersededBy(msgspec.Struct, frozen=True, tag=True):
    """A newer incarnation of this member is running, so the transport has stopped permanently.

    This member's storage was cloned, by copying a browser profile, a data directory or a machine.
    """

    number: int
    """The number of the newer incarnation."""


class OlderIncarnationSeen(msgspec.Struct, frozen=True, tag=True):
    """An older incarnation of this member ran at the same time as this one, and has stopped."""

    number: int
    """The number of the older incarnation."""


class PeerStats(msgspec.Struct, frozen=True):
    """Statistics about one peer."""

    state: PeerState
    buffered: int = 0
    """Bytes that `send` has accepted but that have not reached the network yet."""
    round_trip: float | None = None
    """The latest ping's round-trip time in seconds, or None before the first pong."""


# ------------------------------------------------------------------------ the functions of the user


EventT_contra = TypeVar("EventT_contra", contravariant=True)


class Callbacks(Generic[EventT_contra]):
    """The user's callbacks, which must not raise.

    Any callback may stop the transport, after which none of them is called again.

    :param deliver: called with the sender and the payload of each message
    :param peers_changed: called with the connected peers after each change
    :param on_event: called with each event
    :param superseded: stops the member. Called by `cloned`, and after the transport has stopped for
        a newer incarnation
    :param schedule_yield: calls, now or soon, the function that stops for a newer incarnation
    """

    def __init__(
        self,
        *,
        deliver: Callable[[str, bytes], None],
        peers_changed: Callable[[frozenset[str]], None],
        on_event: Callable[[EventT_contra], None],
        superseded: Callable[[], None],
        schedule_yield: Callable[[Callable[[], None]], object] = operator.call,
    ) -> None:
        self.stopped = False
        self.deliver = deliver
        self.superseded = superseded
        self.schedule_yield = schedule_yield
        self._peers_changed = peers_changed
        self._on_event = on_event

    def emit(self, event: EventT_contra) -> None:
        if not self.stopped:
            self._on_event(event)

    def peers_changed(self, connected: frozenset[str]) -> None:
        if not self.stopped:
            self._peers_changed(connected)

    def cloned(self) -> None:
        """Report that the member's storage may lack what another incarnation has acknowledged."""
        if not self.stopped:
            self.superseded()
