"""The WebRTC connections to all peers, including attempts in progress.

An attempt can run while a connection to the peer is open, either because the peer has restarted or
because a clone of it is running. Signals cannot tell which, but the new connection's hello names
its incarnation. If that is older, the new connection ends; otherwise it replaces the existing one.
The older incarnation is told why.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Protocol

from wraft.transport.common import (
    ConnectionFailed,
    LossReason,
    PeerState,
    PeerStats,
)
from wraft.transport.common.fencing import Recency
from wraft.transport.common.peer_protocol import LEAVING, Channel, PeerProtocol
from wraft.transport.common.peer_table import PeerTable
from wraft.transport.common.settings import IceServer
from wraft.transport.webrtc._mesh.negotiation import Negotiator
from wraft.transport.webrtc._signalling.signals import Candidate

_NETWORK_FAILURES = frozenset({LossReason.TIMEOUT, LossReason.CLOSED})
"""Failures that a missing TURN server can explain."""

_NO_TURN_SERVER = (
    "No TURN server is configured to relay between members that cannot reach each other directly."
    " The introducer can advertise one."
)


class WebRTCConnection(Channel, Protocol):
    """A WebRTC connection with one data channel.

    It executes requests in order, after the call has returned. It reports failures to
    `WebRTCSession.on_ended` and never raises.
    """

    def make_offer(self) -> None:
        """Make an offer and report it to `WebRTCSession.on_local_description`."""

    def make_answer(self, sdp: str) -> None:
        """Answer the offer, and report the answer to `WebRTCSession.on_local_description`."""

    def take_answer(self, sdp: str) -> None:
        """Take the peer's answer."""

    def take_candidate(self, candidate: Candidate) -> None:
        """Take an ICE candidate of the peer. An unusable one is ignored."""

    def close(self) -> None:
        """Close the connection and stop reporting events. Idempotent."""


class WebRTCSession:
    """A connection to a peer, and the protocol that runs over it. The connection reports here."""

    __slots__ = (
        "_send_candidate",
        "connection",
        "hint",
        "offer",
        "on_local_description",
        "peer",
        "protocol",
        "receive",
    )

    receive: Callable[[bytes], None]
    """Takes each frame of the channel."""

    def __init__(
        self,
        peer: str,
        offer: str,
        *,
        send_description: Callable[[str], None],
        send_candidate: Callable[[Candidate], None],
    ) -> None:
        self.on_local_description = send_description
        self._send_candidate = send_candidate
        self.peer = peer
        self.offer = offer
        """The id of the offer that began the connection."""
        self.hint: str | None = None
        """A likely cause to show the user if the attempt fails. The connection may set it."""

    def attach(self, connection: WebRTCConnection, protocol: PeerProtocol) -> None:
        """Set the connection and its protocol."""
        self.connection = connection
        self.protocol = protocol
        self.receive = protocol.receive  # without a call in between: this is the hot path

    def on_local_candidate(self, candidate: str, mid: str | None, index: int | None) -> None:
        self._send_candidate(Candidate(self.offer, candidate, mid, index))

    def on_opened(self) -> None:
        self.protocol.on_opened()

    def on_drained(self) -> None:
        """At most `LOW_THRESHOLD` bytes are left in the channel."""
        self.protocol.on_drained()

    def on_ended(self, detail: str) -> None:
        """The channel or the connection ended, or could not be made."""
        self.protocol.end(LossReason.CLOSED, detail)


Connect = Callable[[WebRTCSession, Sequence[IceServer]], WebRTCConnection]
"""Makes a connection, which reports to the session only after this has returned. Raises `OSError`
with the reason if none can be made."""


@dataclass(eq=False, repr=False, kw_only=True)
class WebRTCPeers(PeerTable[WebRTCSession]):
    """Opens the WebRTC connections, and keeps the negotiator informed about them."""

    make_connection: Connect
    negotiator: Negotiator
    schedule: Callable[[], None]
    """Called when a connection ends unexpectedly, which may change a deadline."""
    deadline: float | None = None
    _attempts: dict[str, WebRTCSession] = field(default_factory=dict)
    """Connections that are not established yet. Once they are, they move to `current`."""

    def connect(self, session: WebRTCSession, ice_servers: Sequence[IceServer]) -> bool:
        """Open a connection. If the platform cannot, report the failure and return False."""
        peer = session.peer
        if not any(server.is_relay() for server in ice_servers):
            session.hint = _NO_TURN_SERVER
        try:
            connection = self.make_connection(session, ice_servers)
        except OSError as error:
            self.negotiator.on_lost(self.clock(), peer, session.offer)
            self.callbacks.emit(ConnectionFailed(peer, LossReason.CLOSED, str(error)))
            return False
        session.attach(connection, self._make_protocol(peer, connection))
        self._attempts[peer] = session
        if self.deadline is None:
            self.deadline = self.clock() + self.settings.ping_interval
        return True

    def find(self, peer: str, offer: str) -> WebRTCSession | None:
        """Return the connection of this offer, unless it has ended."""
        return next(
            (session for session in self._sessions_of(peer) if session.offer == offer), None
        )

    def stats(self) -> dict[str, PeerStats]:
        """Return statistics about everyone in the room and everyone connected."""
        waiting = dict.fromkeys(self.negotiator.present, PeerStats(PeerState.WAITING))
        connecting = dict.fromkeys(self._attempts, PeerStats(PeerState.CONNECTING))
        return dict(sorted((waiting | connecting | super().stats()).items()))

    def tick(self, now: float) -> None:
        """Run the periodic checks of all connections, if they are due."""
        if self.deadline is None or now < self.deadline:
            return
        self.deadline = now + self.settings.ping_interval
        for session in [*self.current.values(), *self._attempts.values()]:
            session.protocol.tick(now)
        if not self.current and not self._attempts:
            self.deadline = None

    def close(self) -> None:
        for session in self._attempts.values():
            session.protocol.close(LEAVING)
            session.connection.close()
        self._attempts.clear()
        super().close()

    def _sessions_of(self, peer: str) -> list[WebRTCSession]:
        return [table[peer] for table in (self._attempts, self.current) if peer in table]

    def _on_connected(self, protocol: PeerProtocol) -> None:
        peer = protocol.peer
        new, former = self._attempts[peer], self.current.get(peer)
        recency = self.fence.seen.add(peer, protocol.peer_incarnation)
        if recency is Recency.OLDER:
            self.negotiator.on_lost(self.clock(), peer, new.offer)
            self.drop_older(new)
            self.schedule()
            return
        self.negotiator.on_connected(self.clock(), peer, new.offer)
        if former is not None and recency is Recency.NEWER:
            self.drop_older(former)
            self.schedule()
        elif former is not None:
            self.drop(former, LossReason.RESTARTED, "the peer has connected again")
        if protocol.connected:  # a callback about the loss may have closed this connection too
            self.current[peer] = self._attempts.pop(peer)
            super()._on_connected(protocol)

    def _on_ended(self, protocol: PeerProtocol, reason: LossReason, detail: str) -> None:
        session = next(
            session for session in self._sessions_of(protocol.peer) if session.protocol is protocol
        )
        self.negotiator.on_lost(self.clock(), protocol.peer, session.offer)
        self.drop(session, reason, detail)
        self.schedule()

    def _remove(self, session: WebRTCSession, reason: LossReason, detail: str) -> None:
        if self._attempts.get(session.peer) is not session:
            super()._remove(session, reason, detail)
            return
        del self._attempts[session.peer]
        if (standing := self.current.get(session.peer)) is not None:
            self.negotiator.go_back(self.clock(), session.peer, standing.offer)
        hint = session.hint if reason in _NETWORK_FAILURES else None
        self.callbacks.emit(ConnectionFailed(session.peer, reason, detail, hint))
