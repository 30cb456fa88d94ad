"""A member's table of connections, one per peer.

The table reports each connection that starts or ends. Each transport adds the logic for opening and
choosing connections.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Generic, TypeVar

from wraft.transport.common.events import (
    Callbacks,
    ConnectionFailed,
    LossReason,
    PeerConnected,
    PeerLost,
    PeerState,
    PeerStats,
    SupersededBy,
)
from wraft.transport.common.fencing import Fence, PeerSession
from wraft.transport.common.framing import Incarnation, Yielded
from wraft.transport.common.peer_protocol import LEAVING, Channel, PeerProtocol
from wraft.transport.common.settings import ConnectionSettings

NEWER_RUNS = "a newer incarnation of the peer is running"
"""Why the connection to an older one ends."""

SessionT = TypeVar("SessionT", bound=PeerSession)


@dataclass(eq=False, repr=False, kw_only=True)
class PeerTable(Generic[SessionT]):
    """The connections of `member`. A subclass adds each one that it uses to `current`."""

    member: str
    fence: Fence
    callbacks: Callbacks[PeerConnected | PeerLost | ConnectionFailed | SupersededBy]
    clock: Callable[[], float]
    settings: ConnectionSettings
    connected: dict[str, PeerProtocol] = field(default_factory=dict)
    """The connections that are ready for messages."""
    current: dict[str, SessionT] = field(default_factory=dict)
    """The connections in use, including those that are still in their handshake."""

    def stats(self) -> dict[str, PeerStats]:
        """Return statistics about all connections in use."""
        return {peer: _stats_of(session.protocol) for peer, session in sorted(self.current.items())}

    def drop(self, session: SessionT, reason: LossReason, detail: str) -> None:
        """Close a connection in use, and report that it ended."""
        session.protocol.close(f"{reason}: {detail}")
        session.connection.close()
        self._remove(session, reason, detail)

    def drop_older(self, session: SessionT) -> None:
        """Close a connection in use to an older incarnation of the peer, which is told why."""
        self._supersede(session)
        self._remove(session, LossReason.RESTARTED, NEWER_RUNS)

    def yield_to(self, own: Incarnation, newer: Incarnation, stop: Callable[[], None]) -> None:
        """Tell the peers and the user that a newer incarnation of this member runs, and `stop`."""
        if self.callbacks.stopped:
            return
        for protocol in self.connected.values():
            protocol.send_ahead(Yielded(self.member, own))
        self.callbacks.emit(SupersededBy(newer.number))
        stop()
        self.callbacks.superseded()

    def close(self) -> None:
        """Close all connections, also those to older incarnations, and report nothing."""
        self.connected.clear()
        for session in self.current.values():
            session.protocol.close(LEAVING)
            session.connection.close()
        self.current.clear()
        self.fence.stop()

    def _make_protocol(self, peer: str, channel: Channel) -> PeerProtocol:
        return PeerProtocol(
            self.member,
            peer,
            channel,
            settings=self.settings,
            clock=self.clock,
            deliver=self.callbacks.deliver,
            on_connected=self._on_connected,
            on_ended=self._on_ended,
            on_incarnation_frame=self.fence.on_frame,
            incarnation=self.fence.own,
        )

    def _on_connected(self, protocol: PeerProtocol) -> None:
        self.connected[protocol.peer] = protocol
        self.fence.inform(protocol)
        self.callbacks.emit(PeerConnected(protocol.peer))
        self.callbacks.peers_changed(frozenset(self.connected))

    def _on_ended(self, protocol: PeerProtocol, reason: LossReason, detail: str) -> None:
        session = self.current.get(protocol.peer)
        if session is not None and session.protocol is protocol:
            self.drop(session, reason, detail)

    def _remove(self, session: SessionT, reason: LossReason, detail: str) -> None:
        peer = session.protocol.peer
        del self.current[peer]
        if self.connected.pop(peer, None) is None:
            self.callbacks.emit(ConnectionFailed(peer, reason, detail))
            return
        self.callbacks.emit(PeerLost(peer, reason, detail))
        self.callbacks.peers_changed(frozenset(self.connected))

    def _supersede(self, older: SessionT) -> None:
        """Tell an older incarnation of a peer that a newer one runs, and close its connection."""
        peer = older.protocol.peer

        def on_yielded() -> None:
            if (protocol := self.connected.get(peer)) is not None:
                self.fence.inform(protocol)

        if (newest := self.fence.seen.newest(peer)) is not None:
            self.fence.close_superseded(self.clock(), older, newest, on_yielded)


def _stats_of(protocol: PeerProtocol) -> PeerStats:
    state = PeerState.CONNECTED if protocol.connected else PeerState.CONNECTING
    return PeerStats(state, protocol.buffered, protocol.round_trip)
