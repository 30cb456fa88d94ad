"""The connections that the negotiations ask for, and the links over them."""

from collections.abc import Callable, Sequence

from wraft.transport.common import (
    ConnectionFailed,
    LinkSettings,
    LossReason,
    PeerState,
    PeerStats,
)
from wraft.transport.common.events import Callbacks
from wraft.transport.common.fencing import Fence
from wraft.transport.common.link import Link, LinkObserver
from wraft.transport.common.link_table import NEWER_RUNS, LinkTable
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


class PeerLinks(LinkTable[Peering]):
    """The links over WebRTC. Makes their connections, and tells the negotiator about them.

    :param owner: sends to the peers what the connections report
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
        super().__init__(
            member,
            fence=fence,
            callbacks=callbacks,
            clock=clock,
            settings=settings,
            observer=observer,
        )
        self.deadline: float | None = None
        self._backend = backend
        self._owner = owner
        self._negotiator = negotiator
        self._ended = on_ended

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
        peering.attach(connection, self._make_link(peering.peer, connection))
        self.current[peering.peer] = peering
        if self.deadline is None:
            self.deadline = self._clock() + self._settings.ping_interval

    def find(self, peer: str, offer: str) -> Peering | None:
        """Return the connection of this offer, unless it has ended."""
        peering = self.current.get(peer)
        return peering if peering is not None and peering.offer == offer else None

    def connections(self) -> dict[str, WebRTCConnection]:
        """Return the connections to connected peers."""
        return {peer: self.current[peer].connection for peer in self.connected}

    def stats(self) -> dict[str, PeerStats]:
        """Return statistics about everyone in the room and everyone connected."""
        waiting = dict.fromkeys(self._negotiator.present, PeerStats(PeerState.WAITING))
        return dict(sorted((waiting | super().stats()).items()))

    def tick(self, now: float) -> None:
        """End a round of all links if it is due."""
        if self.deadline is None or now < self.deadline:
            return
        self.deadline = now + self._settings.ping_interval
        for peering in list(self.current.values()):
            peering.link.tick(now)
        if not self.current:
            self.deadline = None

    def drop_older(self, peering: Peering) -> None:
        """See `LinkTable`. Without a link that is connected, the peer cannot be told."""
        if peering.peer in self.connected and self._fence.seen.newest(peering.peer) is not None:
            super().drop_older(peering)
        else:
            self.drop(peering, LossReason.RESTARTED, NEWER_RUNS)

    def _on_connected(self, link: Link) -> None:
        self._negotiator.on_connected(self._clock(), link.peer, self.current[link.peer].offer)
        super()._on_connected(link)

    def _on_ended(self, link: Link, reason: LossReason, detail: str) -> None:
        self._negotiator.on_lost(self._clock(), link.peer, self.current[link.peer].offer)
        super()._on_ended(link, reason, detail)
        self._ended()

    def _hint(self, peering: Peering, reason: LossReason) -> str | None:
        return peering.hint if reason in _NETWORK_FAILURES else None
