"""The connections to all peers, and the links over them.

Two members may connect to each other at the same time. The one with the smaller id, the *chooser*,
decides which connection is used: there it sends the first frame of the link. The other follows.

The chooser keeps the connection that it has, unless the peer has restarted, or says that it has
lost that one. So it never gives up a good connection for one that was begun before.
"""

from collections.abc import Callable
from functools import partial
from typing import Final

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
from wraft.transport.common.framing import SUPERSEDED, Superseded, decode
from wraft.transport.common.incarnations import Comparison
from wraft.transport.common.link import LEAVING, Link, LinkObserver
from wraft.transport.tcp.connection import TlsConnection
from wraft.transport.tcp.control_frames import Identity, PeerInfo
from wraft.transport.tcp.events import TcpEvent

_SUPERSEDED: Final = bytes([SUPERSEDED])


class Peering:
    """A connection to a peer.

    :param identity: the peer's
    :param name: the connection's, which the server has chosen
    """

    __slots__ = ("connection", "identity", "info", "link", "name")

    def __init__(
        self, connection: TlsConnection, identity: Identity, name: str, link: Link
    ) -> None:
        self.connection = connection
        self.identity = identity
        self.name = name
        self.link = link
        self.info: PeerInfo | None = None
        """What the peer said last."""

    @property
    def peer(self) -> str:
        """The member at the other end."""
        return self.identity.member

    @property
    def receive(self) -> Callable[[bytes], None]:
        """Takes each frame of the link."""
        return self.connection.receive

    @receive.setter
    def receive(self, receive: Callable[[bytes], None]) -> None:
        self.connection.receive = receive


class PeerLinks:
    """Makes links over connections, and reports what becomes of them.

    :param wants: whether a connection is allowed, and needed by this member or by the peer
    :param observer: learns of all links that are connected
    """

    def __init__(
        self,
        member: str,
        *,
        fence: Fence,
        callbacks: Callbacks[TcpEvent],
        clock: Callable[[], float],
        settings: LinkSettings,
        wants: Callable[[Peering], bool],
        observer: LinkObserver | None = None,
    ) -> None:
        self.connected: dict[str, Link] = {}
        """The links that are ready for messages."""
        self.current: dict[str, Peering] = {}
        """The connections in use. Their links may not be ready yet."""
        self._member = member
        self._fence = fence
        self._callbacks = callbacks
        self._clock = clock
        self._settings = settings
        self._wants = wants
        self._observer = observer
        self._lost: dict[str, str] = {}
        """The name of the latest connection to each peer that this member has lost."""

    def last_lost(self, peer: str) -> str:
        """Return the name of the latest connection to a peer that this member has lost, or ""."""
        return self._lost.get(peer, "")

    # --------------------------------------------------------------------------------- a connection

    def add(self, connection: TlsConnection, identity: Identity, name: str) -> Peering | None:
        """Take a connection whose peer is known now. None: it is of an older incarnation."""
        peer = identity.member
        link = Link(
            self._member,
            peer,
            connection,
            settings=self._settings,
            clock=self._clock,
            deliver=self._callbacks.deliver,
            on_connected=self._on_connected,
            on_ended=self._on_ended,
            on_incarnation_frame=self._fence.on_frame,
            on_introduction=None if self._observer is None else self._observer.on_introduction,
        )
        peering = Peering(connection, identity, name, link)
        comparison = self._fence.seen.add(peer, identity.incarnation)
        if comparison is Comparison.OLDER:
            self._supersede(peering)
            return None
        if comparison is Comparison.NEWER and peer in self.current:
            older = self.current[peer]
            self._remove(older, LossReason.RESTARTED, "a newer incarnation of the peer runs")
            self._supersede(older)
        peering.receive = partial(self._on_first_frame, peering)
        return peering

    def choose(self, peering: Peering, info: PeerInfo) -> None:
        """Take the peer's first information. The chooser then uses the connection or closes it."""
        peering.info = info
        if self._member > peering.peer:
            return
        current = self.current.get(peering.peer)
        if not self._wants(peering) or (
            current is not None
            and current.identity.process == peering.identity.process
            and current.name != info.lost
        ):
            peering.connection.close()
        else:
            self._use(peering)
            peering.link.on_opened()

    def _on_first_frame(self, peering: Peering, frame: bytes) -> None:
        """The peer has chosen this connection. Or it says that a newer incarnation of us runs."""
        if frame[:1] == _SUPERSEDED:
            if isinstance(superseded := decode(frame), Superseded):
                self._fence.on_frame(peering.link, superseded)
            return
        self._use(peering)
        peering.link.receive(frame)

    def _use(self, peering: Peering) -> None:
        current = self.current.get(peering.peer)
        if current is not None:
            self.drop(current, LossReason.RESTARTED, "the peer has connected again")
        self.current[peering.peer] = peering
        peering.receive = peering.link.receive  # without a call in between: this is the hot path
        peering.connection.on_drained = peering.link.on_drained

    def _supersede(self, older: Peering) -> None:
        """Tell an older incarnation of a peer that a newer one runs, and close its connection."""
        peer = older.peer
        if (newest := self._fence.seen.newest(peer)) is not None:
            self._fence.close_superseded(self._clock(), older, newest, lambda: self._inform(peer))

    def _inform(self, peer: str) -> None:
        if (link := self.connected.get(peer)) is not None:
            self._fence.inform(link)

    # --------------------------------------------------------------------------------- what happens

    def tick(self, now: float) -> None:
        """End a round of all links."""
        for peering in list(self.current.values()):
            if self._wants(peering):
                peering.link.tick(now)
            else:
                self.drop(peering, LossReason.UNNEEDED, "neither member needs the connection")

    def on_lost(self, connection: TlsConnection, detail: str) -> None:
        """A connection ended."""
        for peering in self.current.values():
            if peering.connection is connection:
                peering.link.end(LossReason.CLOSED, detail)
                return

    def drop(self, peering: Peering, reason: LossReason, detail: str) -> None:
        """Close a connection in use, and report that it ended."""
        peering.link.close(f"{reason}: {detail}")
        peering.connection.close()
        self._remove(peering, reason, detail)

    def close(self) -> None:
        """Close all connections in use."""
        self.connected.clear()
        for peering in self.current.values():
            peering.link.close(LEAVING)
            peering.connection.close()
        self.current.clear()

    def stats(self) -> dict[str, PeerStats]:
        """Return statistics about all connections in use."""
        return {peer: _stats_of(peering.link) for peer, peering in sorted(self.current.items())}

    def _on_connected(self, link: Link) -> None:
        peer = link.peer
        self.connected[peer] = link
        self.current[peer].connection.settle()
        self._fence.inform(link)
        if self._observer is not None:
            self._observer.on_linked(link)
        self._callbacks.emit(PeerConnected(peer))
        self._callbacks.peers_changed(frozenset(self.connected))

    def _on_ended(self, link: Link, reason: LossReason, detail: str) -> None:
        peering = self.current.get(link.peer)
        if peering is not None and peering.link is link:
            self.drop(peering, reason, detail)

    def _remove(self, peering: Peering, reason: LossReason, detail: str) -> None:
        peer = peering.peer
        del self.current[peer]
        self._lost[peer] = peering.name
        if self.connected.pop(peer, None) is not None:
            if self._observer is not None:
                self._observer.on_unlinked(peering.link)
            self._callbacks.emit(PeerLost(peer, reason, detail))
            self._callbacks.peers_changed(frozenset(self.connected))
        else:
            self._callbacks.emit(ConnectionFailed(peer, reason, detail))


def _stats_of(link: Link) -> PeerStats:
    state = PeerState.CONNECTED if link.connected else PeerState.CONNECTING
    return PeerStats(state, link.buffered, link.round_trip)
