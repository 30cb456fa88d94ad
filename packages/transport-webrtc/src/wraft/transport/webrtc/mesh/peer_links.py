"""The connections to all peers, and the links over them."""

from collections.abc import Callable, Sequence

from wraft.transport.common import (
    ConnectionFailed,
    LinkSettings,
    LossReason,
    PeerConnected,
    PeerLost,
    PeerState,
    PeerStats,
)
from wraft.transport.common.events import Callbacks
from wraft.transport.common.fencing import Fence
from wraft.transport.common.link import LEAVING, Link, LinkObserver
from wraft.transport.webrtc.events import TransportEvent
from wraft.transport.webrtc.ice import IceServer
from wraft.transport.webrtc.mesh.backend import Backend, Peering, PeeringOwner, WebRTCConnection
from wraft.transport.webrtc.mesh.room_negotiations import Negotiator

_NETWORK_FAILURES = frozenset({LossReason.TIMEOUT, LossReason.CLOSED})
"""Failures that a missing TURN server can explain."""

_NO_TURN_SERVER = (
    "No TURN server is known that could relay between members who cannot reach each other: the "
    "introducer can name one."
)


class PeerLinks:
    """Makes connections and links, and reports what becomes of them.

    :param owner: sends to the peers what the connections report
    :param observer: learns of all links that are connected
    :param on_ended: called when a link ended by itself; a deadline of the negotiator changed then
    """

    def __init__(
        self,
        member: str,
        *,
        backend: Backend,
        owner: PeeringOwner,
        negotiator: Negotiator,
        fence: Fence,
        observer: LinkObserver,
        callbacks: Callbacks[TransportEvent],
        clock: Callable[[], float],
        settings: LinkSettings,
        on_ended: Callable[[], None],
    ) -> None:
        self.connected: dict[str, Link] = {}
        """The links that are ready for messages."""
        self.deadline: float | None = None
        self._member = member
        self._backend = backend
        self._owner = owner
        self._negotiator = negotiator
        self._fence = fence
        self._observer = observer
        self._callbacks = callbacks
        self._clock = clock
        self._settings = settings
        self._ended = on_ended
        self._peerings: dict[str, Peering] = {}

    def connect(self, peer: str, offer: str, ice_servers: Sequence[IceServer]) -> Peering | None:
        """Make a connection and its link. None if the backend cannot: then that is reported."""
        peering = Peering(self._owner, peer, offer)
        if not any(server.is_relay() for server in ice_servers):
            peering.hint = _NO_TURN_SERVER
        try:
            connection = self._backend.connect(peering, ice_servers)
        except OSError as error:
            self._negotiator.on_lost(self._clock(), peer, offer)
            self._callbacks.emit(ConnectionFailed(peer, LossReason.CLOSED, str(error)))
            return None
        self.add(peering, connection)
        return peering

    def add(self, peering: Peering, connection: WebRTCConnection) -> None:
        """Make the link over a connection to `peering.peer`, which has no other connection."""
        link = Link(
            self._member,
            peering.peer,
            connection,
            settings=self._settings,
            clock=self._clock,
            deliver=self._callbacks.deliver,
            on_connected=self._on_connected,
            on_ended=self._on_ended,
            on_incarnation_frame=self._fence.on_frame,
            on_introduction=self._observer.on_introduction,
        )
        peering.attach(connection, link)
        self._peerings[peering.peer] = peering
        if self.deadline is None:
            self.deadline = self._clock() + self._settings.ping_interval

    def find(self, peer: str, offer: str) -> Peering | None:
        """Return the connection of this offer, unless it has ended."""
        peering = self._peerings.get(peer)
        return peering if peering is not None and peering.offer == offer else None

    def connections(self) -> dict[str, WebRTCConnection]:
        """Return the connections to connected peers."""
        return {peer: self._peerings[peer].connection for peer in self.connected}

    def stats(self) -> dict[str, PeerStats]:
        """Return statistics about everyone in the room and everyone connected."""
        return {
            peer: self._stats_of(peer)
            for peer in sorted(self._negotiator.present | self._peerings.keys())
        }

    def tick(self, now: float) -> None:
        """End a round of all links if it is due."""
        if self.deadline is None or now < self.deadline:
            return
        self.deadline = now + self._settings.ping_interval
        for peering in list(self._peerings.values()):
            peering.link.tick(now)
        if not self._peerings:
            self.deadline = None

    def drop(self, peering: Peering, reason: LossReason, detail: str) -> None:
        """Close a connection and report that it ended."""
        was_connected = self._remove(peering)
        peering.link.close(f"{reason}: {detail}")
        peering.connection.close()
        self._report_end(peering, reason, detail, was_connected=was_connected)

    def drop_older(self, peering: Peering) -> None:
        """Close a connection to an older incarnation of the peer, which is told why."""
        peer, newest = peering.peer, self._fence.seen.newest(peering.peer)
        reason, detail = LossReason.RESTARTED, "a newer incarnation of the peer runs"
        if peer not in self.connected or newest is None:
            self.drop(peering, reason, detail)
            return
        self._remove(peering)
        self._fence.close_superseded(self._clock(), peering, newest, lambda: self._inform(peer))
        self._report_end(peering, reason, detail, was_connected=True)

    def close(self) -> None:
        """Close all connections."""
        self.connected.clear()
        for peering in self._peerings.values():
            peering.link.close(LEAVING)
            peering.connection.close()
        self._peerings.clear()

    def _stats_of(self, peer: str) -> PeerStats:
        peering = self._peerings.get(peer)
        if peering is None:
            return PeerStats(PeerState.WAITING)
        link = peering.link
        state = PeerState.CONNECTED if link.connected else PeerState.CONNECTING
        return PeerStats(state, link.buffered, link.round_trip)

    def _on_connected(self, link: Link) -> None:
        peer = link.peer
        self._negotiator.on_connected(self._clock(), peer, self._peerings[peer].offer)
        self.connected[peer] = link
        self._fence.inform(link)
        self._observer.on_linked(link)
        self._callbacks.emit(PeerConnected(peer))
        self._callbacks.peers_changed(frozenset(self.connected))

    def _on_ended(self, link: Link, reason: LossReason, detail: str) -> None:
        peering = self._peerings[link.peer]
        self._negotiator.on_lost(self._clock(), peering.peer, peering.offer)
        self.drop(peering, reason, detail)
        self._ended()

    def _remove(self, peering: Peering) -> bool:
        """Forget a connection. Return whether it was connected."""
        del self._peerings[peering.peer]
        return self.connected.pop(peering.peer, None) is not None

    def _report_end(
        self, peering: Peering, reason: LossReason, detail: str, *, was_connected: bool
    ) -> None:
        if was_connected:
            self._observer.on_unlinked(peering.link)
            self._callbacks.emit(PeerLost(peering.peer, reason, detail))
            self._callbacks.peers_changed(frozenset(self.connected))
        else:
            hint = peering.hint if reason in _NETWORK_FAILURES else None
            self._callbacks.emit(ConnectionFailed(peering.peer, reason, detail, hint))

    def _inform(self, peer: str) -> None:
        if (link := self.connected.get(peer)) is not None:
            self._fence.inform(link)
