"""The interface between the mesh and a platform: a browser, or a process with aiortc.

A `Backend` makes connections. Each `WebRTCConnection` reports what happens to it to its `Peering`.
"""

from collections.abc import Callable, Sequence
from typing import Protocol

from wraft.transport.common import LossReason
from wraft.transport.common.link import Channel, Link
from wraft.transport.webrtc.ice import IceServer
from wraft.transport.webrtc.signalling.frames import Socket, SocketOwner
from wraft.transport.webrtc.signalling.signals import Candidate


class WebRTCConnection(Channel, Protocol):
    """A WebRTC connection with one data channel.

    It executes requests in order, after the call has returned. It reports failures to
    `Peering.on_ended` and never raises.
    """

    def make_offer(self) -> None:
        """Make an offer and report it to `Peering.on_local_description`."""

    def make_answer(self, sdp: str) -> None:
        """Take the peer's offer, make an answer and report it to `Peering.on_local_description`."""

    def take_answer(self, sdp: str) -> None:
        """Take the peer's answer."""

    def take_candidate(self, candidate: Candidate) -> None:
        """Take an ICE candidate of the peer. An unusable one is ignored."""

    def close(self) -> None:
        """Close everything and report nothing any more. Idempotent."""


class Backend(Protocol):
    """What a platform provides. Only `connect` may raise."""

    def open_socket(self, address: str, owner: SocketOwner) -> Socket:
        """Open a connection to an introducer. It may report to `owner` when this has returned."""

    def connect(self, peering: "Peering", ice_servers: Sequence[IceServer]) -> WebRTCConnection:
        """Make a connection. It may report to `peering` when this has returned.

        :raises OSError: no connection can be made; the message says why.
        """

    def wake_at(self, when: float) -> None:
        """Call `Mesh.tick` at this time of the clock. An additional call does no harm."""


class PeeringOwner(Protocol):
    """Sends to the peer what a connection reports."""

    def on_local_description(self, peering: "Peering", sdp: str) -> None:
        """Take the connection's offer or answer."""

    def on_local_candidate(self, peering: "Peering", candidate: Candidate) -> None:
        """Take an ICE candidate of the connection."""


class Peering:
    """A connection to a peer, and the link over it. The connection reports here."""

    __slots__ = ("_owner", "connection", "hint", "link", "offer", "peer", "receive")

    receive: Callable[[bytes], None]
    """Takes each frame of the channel."""

    def __init__(self, owner: PeeringOwner, peer: str, offer: str) -> None:
        self._owner = owner
        self.peer = peer
        self.offer = offer
        """The id of the offer that began the connection."""
        self.hint: str | None = None
        """A possible cause, as a sentence for a user, in case that the attempt fails. The
        connection may set it."""

    def attach(self, connection: WebRTCConnection, link: Link) -> None:
        """Set the connection and its link."""
        self.connection = connection
        self.link = link
        self.receive = link.receive  # without a call in between: this is the hot path

    def on_local_description(self, sdp: str) -> None:
        """Take the offer or answer that was requested."""
        self._owner.on_local_description(self, sdp)

    def on_local_candidate(self, candidate: str, mid: str | None, index: int | None) -> None:
        """Take an ICE candidate of this side."""
        self._owner.on_local_candidate(self, Candidate(self.offer, candidate, mid, index))

    def on_opened(self) -> None:
        """The channel is open."""
        self.link.on_opened()

    def on_drained(self) -> None:
        """Less than `LinkSettings.channel_limit` is in the channel."""
        self.link.on_drained()

    def on_ended(self, detail: str) -> None:
        """The channel or the connection ended, or could not be made."""
        self.link.end(LossReason.CLOSED, detail)
