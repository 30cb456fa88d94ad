"""Members in a simulated network, and what tests ask of them."""

import itertools
from collections import defaultdict
from collections.abc import Callable, Sequence
from random import Random
from typing import TypeVar

from tests.unit.transport.webrtc.simulated_introducer import SimulatedIntroducer, SimulatedSocket
from tests.unit.transport.webrtc.simulated_network import SimulatedConnection, SimulatedNetwork
from wraft.transport.common import ConnectionSettings, LossReason, PeerLost, SupersededBy
from wraft.transport.common.events import Callbacks
from wraft.transport.common.fencing import IncarnationHistory
from wraft.transport.webrtc import IceServer, TransportEvent
from wraft.transport.webrtc._mesh.mesh import Mesh
from wraft.transport.webrtc._mesh.peers import WebRTCSession
from wraft.transport.webrtc._signalling.frames import SocketOwner

KEY = "0" * 32
ONE, TWO, THREE = "1" * 16, "2" * 16, "3" * 16

EventT = TypeVar("EventT")


class SimulatedMember:
    """A mesh and its I/O.

    :param incarnation: its number; 0: the member does not count incarnations
    :param earlier_nonces: the nonces that its storage has recorded before
    """

    def __init__(
        self,
        network: SimulatedNetwork,
        member: str,
        *,
        key: str = KEY,
        incarnation: int = 0,
        earlier_nonces: tuple[str, ...] = (),
        ice_servers: Sequence[IceServer] = (),
        settings: ConnectionSettings | None = None,
    ) -> None:
        self.network = network
        self.member = member
        self.dead = False
        self.frozen = False
        self.makes_no_connections = False
        self.hint: str | None = None
        self.superseded = 0
        self.cloned = 0
        self.callbacks = 0
        self.stops_at_callback = 0
        self.events: list[TransportEvent] = []
        self.peers: frozenset[str] = frozenset()
        self.received: dict[str, list[bytes]] = defaultdict(list)
        self.used_ice_servers: Sequence[IceServer] = ()
        self.sockets: dict[SimulatedIntroducer, SimulatedSocket] = {}
        """The newest socket to each introducer."""
        self._postponed: list[Callable[[], None]] = []
        self._timer = 0
        self.history: IncarnationHistory | None = None
        if incarnation:
            nonces = (*earlier_nonces, f"{network.rng.getrandbits(64):016x}")
            self.history = IncarnationHistory(incarnation, nonces)
        callbacks = Callbacks(
            deliver=self._deliver,
            peers_changed=self._on_peers,
            on_event=self._on_event,
            superseded=self._on_superseded,
        )
        self.mesh = Mesh(
            member,
            key,
            list(network.introducers),
            callbacks,
            open_socket=self.open_socket,
            connect=self.connect,
            wake_at=self.wake_at,
            clock=network.clock.time,
            rng=Random(network.rng.getrandbits(64)),
            history=self.history,
            ice_servers=ice_servers,
            settings=settings or ConnectionSettings(),
        )

    def start(self) -> "SimulatedMember":
        self.mesh.start()
        return self

    def events_of(self, kind: type[EventT]) -> list[EventT]:
        return [event for event in self.events if isinstance(event, kind)]

    def losses(self) -> list[tuple[str, LossReason]]:
        return [(event.peer, event.reason) for event in self.events_of(PeerLost)]

    def session(self, peer: str) -> WebRTCSession:
        return self.mesh._table.current[peer]

    @property
    def socket(self) -> SimulatedSocket:
        """The newest socket to the first introducer."""
        return self.sockets[self.network.introducer]

    def kill(self) -> None:
        """Kill the process: its sockets close, its connections are silent."""
        self.dead = True
        self.lose_sockets()

    def lose_sockets(self) -> None:
        """Break the connections to the introducers, which notice it."""
        for introducer, socket in self.sockets.items():
            introducer.remove(socket, "lost")
            if self.dead:
                socket.is_open = False
            socket.break_off()

    def freeze(self) -> None:
        """Suspend the page: no timer fires, and what arrives waits."""
        self.frozen = True

    def postpone(self, arrival: Callable[[], None]) -> None:
        self._postponed.append(arrival)

    def thaw(self) -> None:
        """Resume the page in the worst order: first the timer, then what has arrived."""
        self.frozen = False
        self.mesh.tick()
        postponed, self._postponed = self._postponed, []
        for arrive in postponed:
            arrive()

    # -------------------------------------------------------------------------------- the callbacks

    def _on_event(self, event: TransportEvent) -> None:
        self.events.append(event)
        self._count()

    def _on_peers(self, peers: frozenset[str]) -> None:
        assert peers != self.peers, "nothing changed"
        self.peers = peers
        self._count()

    def _on_superseded(self) -> None:
        """Count apart whether the transport has stopped for a newer incarnation."""
        if self.events_of(SupersededBy):
            self.superseded += 1
        else:
            self.cloned += 1

    def _count(self) -> None:
        self.callbacks += 1
        if self.callbacks == self.stops_at_callback:
            self.mesh.stop()

    def _deliver(self, peer: str, payload: bytes) -> None:
        assert peer in self.peers, "a message of a peer that is not connected"
        self.received[peer].append(payload)

    # -------------------------------------------------------------------------------------- the I/O

    def open_socket(self, address: str, owner: SocketOwner) -> SimulatedSocket:
        introducer = self.network.introducers[address.partition("?")[0]]
        self.sockets[introducer] = SimulatedSocket(introducer, self, owner)
        return self.sockets[introducer]

    def connect(
        self, session: WebRTCSession, ice_servers: Sequence[IceServer]
    ) -> SimulatedConnection:
        if self.makes_no_connections:
            raise OSError("no connection today")
        self.used_ice_servers = ice_servers
        return SimulatedConnection(self, session, self.network)

    def wake_at(self, when: float) -> None:
        self._timer += 1
        timer = self._timer
        self.network.clock.at(when, lambda: self._wake(timer))

    def _wake(self, timer: int) -> None:
        if timer == self._timer and not self.dead and not self.frozen:
            self.mesh.tick()


def all_connected(members: Sequence[SimulatedMember]) -> bool:
    """Whether all members are connected, and both ends of each connection have one offer."""
    return all(
        member.peers == {other.member for other in members if other is not member}
        for member in members
    ) and all(
        first.session(two.member).offer == two.session(first.member).offer
        for first, two in itertools.combinations(members, 2)
    )


def connect(network: SimulatedNetwork, *names: str) -> list[SimulatedMember]:
    """Start members, and wait until all are connected."""
    members = [SimulatedMember(network, name).start() for name in names]
    network.clock.wait_for(lambda: all_connected(members), within=5)
    return members


def check_messages(*members: SimulatedMember) -> None:
    """Check that a message of each member arrives at each other one."""
    pairs = list(itertools.permutations(members, 2))
    before = [len(receiver.received[sender.member]) for sender, receiver in pairs]
    for sender, receiver in pairs:
        assert sender.mesh.connected[receiver.member].send(b"hello")
    members[0].network.clock.run_for(0.1)
    after = [len(receiver.received[sender.member]) for sender, receiver in pairs]
    assert after == [count + 1 for count in before]
