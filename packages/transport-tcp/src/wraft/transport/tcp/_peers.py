"""The TCP connections to all peers.

Two members may dial each other at the same time. The one with the smaller id, the *chooser*,
selects a connection by sending the first protocol frame on it, and the other follows.

The chooser keeps its current connection unless the peer has restarted or reports having lost it, so
it never abandons a good connection for one that was started earlier.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from typing import Final

from wraft.transport.common import (
    AddressFailed,
    ConnectionFailed,
    LossReason,
    OlderIncarnationSeen,
    PeerConnected,
    PeerLost,
    SupersededBy,
)
from wraft.transport.common.fencing import Recency
from wraft.transport.common.framing import SUPERSEDED, Superseded, decode
from wraft.transport.common.peer_protocol import PeerProtocol
from wraft.transport.common.peer_table import PeerTable
from wraft.transport.tcp._connection import TlsConnection
from wraft.transport.tcp._control_frames import PeerIdentity, PeerInfo

TcpEvent = (
    PeerConnected
    | PeerLost
    | ConnectionFailed
    | SupersededBy
    | OlderIncarnationSeen
    | AddressFailed
)
"""The events of a TCP transport."""

_SUPERSEDED: Final = bytes([SUPERSEDED])


@dataclass(eq=False)
class TcpSession:
    """A connection to a peer."""

    connection: TlsConnection
    identity: PeerIdentity
    """The peer's."""
    name: str
    """The connection's, which the server has chosen."""
    protocol: PeerProtocol
    info: PeerInfo | None = None
    """What the peer said last."""

    @property
    def peer(self) -> str:
        """The member at the other end."""
        return self.identity.member

    @property
    def receive(self) -> Callable[[bytes], None]:
        """Called with each frame of the peer protocol."""
        return self.connection.receive

    @receive.setter
    def receive(self, receive: Callable[[bytes], None]) -> None:
        self.connection.receive = receive


# mypy checks the bound before it knows the types of the properties of `TcpSession`.
@dataclass(eq=False, repr=False, kw_only=True)
class TcpPeers(PeerTable[TcpSession]):  # type: ignore[type-var]
    """Chooses one TCP connection to each peer."""

    wants: Callable[[TcpSession], bool]
    """Whether a connection is allowed, and needed by this member or by the peer."""
    _lost: dict[str, str] = field(default_factory=dict)
    """The name of the latest connection to each peer that this member has lost."""

    def last_lost(self, peer: str) -> str:
        return self._lost.get(peer, "")

    # --------------------------------------------------------------------------------- a connection

    def add(
        self, connection: TlsConnection, identity: PeerIdentity, name: str
    ) -> TcpSession | None:
        """Add an authenticated connection. Returns None if it leads to an older incarnation."""
        peer = identity.member
        session = TcpSession(connection, identity, name, self._make_protocol(peer, connection))
        recency = self.fence.seen.add(peer, identity.incarnation)
        if recency is Recency.OLDER:
            self._supersede(session)
            return None
        if recency is Recency.NEWER and peer in self.current:
            self.drop_older(self.current[peer])
        session.receive = partial(self._on_first_frame, session)
        return session

    def choose(self, session: TcpSession, info: PeerInfo) -> None:
        """Handle the peer's first `PeerInfo`. The chooser then uses the connection or closes it."""
        session.info = info
        if self.member > session.peer:
            return
        current = self.current.get(session.peer)
        if not self.wants(session) or (
            current is not None
            and current.identity.process == session.identity.process
            and current.name != info.lost
        ):
            session.connection.close()
        else:
            self._use(session)
            session.protocol.on_opened()

    def _on_first_frame(self, session: TcpSession, frame: bytes) -> None:
        """The peer has chosen this connection. Or it says that a newer incarnation of us runs."""
        if frame[:1] == _SUPERSEDED:
            superseded = decode(frame)
            if isinstance(superseded, Superseded):
                self.fence.on_frame(session.protocol, superseded)
            return
        self._use(session)
        session.protocol.receive(frame)

    def _use(self, session: TcpSession) -> None:
        current = self.current.get(session.peer)
        if current is not None:
            self.drop(current, LossReason.RESTARTED, "the peer has connected again")
        self.current[session.peer] = session
        session.receive = session.protocol.receive  # Directly, because this is the hot path.
        session.connection.on_drained = session.protocol.on_drained

    # --------------------------------------------------------------------------------- what happens

    def tick(self, now: float) -> None:
        """Run the periodic checks of all connections."""
        for session in list(self.current.values()):
            if self.wants(session):
                session.protocol.tick(now)
            else:
                self.drop(session, LossReason.UNNEEDED, "neither member needs the connection")

    def _on_connected(self, protocol: PeerProtocol) -> None:
        self.current[protocol.peer].connection.settle()
        super()._on_connected(protocol)

    def _remove(self, session: TcpSession, reason: LossReason, detail: str) -> None:
        self._lost[session.peer] = session.name
        super()._remove(session, reason, detail)
