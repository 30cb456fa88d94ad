"""The events of a WebRTC transport: those of all transports, and those about the introducer."""

import enum

import msgspec

from wraft.transport.common import (
    ConnectionFailed,
    OlderIncarnationSeen,
    PeerConnected,
    PeerLost,
    SupersededBy,
)


class IntroducerState(enum.StrEnum):
    """The state of the connection to an introducer. Connections to peers do not depend on it."""

    CONNECTING = "connecting"
    """Connecting for the first time or after a disconnect. No attempt has failed yet."""
    JOINED = "joined"
    """This member is in its cluster's room, where peers can find it."""
    LOST = "lost"
    """The introducer is unreachable. The transport retries automatically."""
    REFUSED = "refused"
    """The introducer rejected this member. `error` says why, and what to do."""


class IntroducerStatus(msgspec.Struct, frozen=True):
    """The status of one of a member's introducers."""

    address: str
    """The introducer's address, without its password or query parameters."""
    state: IntroducerState
    error: str | None = None
    """An error message for the page's user."""
    code: str | None = None
    """The machine-readable reason for a rejection; see docs/reference/introducer.md."""


class IntroducerChanged(IntroducerStatus, frozen=True, tag=True):
    """An introducer's state or error changed."""


class IntroducerRejected(msgspec.Struct, frozen=True, tag=True):
    """An introducer rejected a request."""

    address: str
    """The introducer's address, without its password or query parameters."""
    code: str
    message: str
    """The introducer's message for the page's user."""
    fatal: bool
    """Whether the introducer closes the connection."""


class PeerJoined(msgspec.Struct, frozen=True, tag=True):
    """The introducer reports that a peer is in the room."""

    peer: str


class PeerLeft(msgspec.Struct, frozen=True, tag=True):
    """The introducer reports that a peer left the room. The connection to it may stay open."""

    peer: str
    reason: str
    """`left`, `lost` or `replaced`."""


class SignalIgnored(msgspec.Struct, frozen=True, tag=True):
    """A message that came through the introducer was invalid, and was ignored."""

    sender: str
    reason: str


class NotAuthenticated(msgspec.Struct, frozen=True, tag=True):
    """A signal was ignored because its sender did not prove that it knows the cluster key.

    Either the introducer altered or forged it, or the peer runs a different version of this
    program. Reported at most once a minute per peer, for a limited number of peers.
    """

    sender: str


TransportEvent = (
    IntroducerChanged
    | IntroducerRejected
    | PeerJoined
    | PeerLeft
    | PeerConnected
    | PeerLost
    | ConnectionFailed
    | SignalIgnored
    | NotAuthenticated
    | SupersededBy
    | OlderIncarnationSeen
)
