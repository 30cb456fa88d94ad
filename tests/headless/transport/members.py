"""Members in this process that record what their `NativeTransport` reports."""

import asyncio
import hashlib
import itertools
from collections import defaultdict
from collections.abc import Callable

from tests.waiting import eventually
from wraft.transport.common import ConnectionSettings, PeerLost
from wraft.transport.webrtc import TransportEvent
from wraft.transport.webrtc._mesh.negotiation import SendBody
from wraft.transport.webrtc._mesh.peers import WebRTCSession
from wraft.transport.webrtc._native.connection import NativeConnection
from wraft.transport.webrtc._signalling.signals import Body
from wraft.transport.webrtc.native import NativeTransport

TIMEOUT = 30
"""Seconds until a test that waits in vain fails."""


def payload_of(size: int) -> bytes:
    """Make a payload in which a swapped or lost part is noticed."""
    return b"".join(index.to_bytes(4, "big") for index in range(size // 4 + 1))[:size]


def digest(payload: bytes) -> tuple[int, str]:
    """Return what members record of a payload: its size and hash."""
    return len(payload), hashlib.sha256(payload).hexdigest()


class Member:
    """One member of the mesh."""

    def __init__(
        self, node_id: str, introducer: str, key: str, settings: ConnectionSettings | None = None
    ) -> None:
        self.node_id = node_id
        self.events: list[TransportEvent] = []
        self.peers: frozenset[str] = frozenset()
        self.received: dict[str, list[tuple[int, str]]] = defaultdict(list)
        """The digests of all messages, by their senders."""
        self.callbacks = 0
        self.on_message: Callable[[str, bytes], object] | None = None
        self.transport = NativeTransport(
            introducer, key, on_event=self._on_event, settings=settings
        )

    async def start(self) -> None:
        await self.transport.start(self.node_id, self._deliver, self._on_peers)

    @property
    def lost(self) -> list[tuple[str, str]]:
        return [(event.peer, event.reason) for event in self.events if isinstance(event, PeerLost)]

    def session(self, peer: "Member") -> WebRTCSession:
        mesh = self.transport._mesh
        assert mesh is not None
        return mesh._table.current[peer.node_id]

    def connection(self, peer: "Member") -> NativeConnection:
        connection = self.session(peer).connection
        assert isinstance(connection, NativeConnection)
        return connection

    def signal(self, peer: "Member", body: Body) -> None:
        """Send a signal with a valid MAC."""
        assert self.transport._mesh is not None
        self.transport._mesh._execute([SendBody(peer.node_id, body)])

    def filter_packets(self, peer: "Member", passes: Callable[[bytes], bool]) -> Callable[[], None]:
        """Lose SCTP packets to a peer. Returns a function that ends this."""
        dtls = self.connection(peer)._association.transport
        send_data = dtls._send_data

        async def send_some(data: bytes) -> None:
            if passes(data):
                await send_data(data)

        def end() -> None:
            dtls._send_data = send_data  # type: ignore[method-assign]

        dtls._send_data = send_some  # type: ignore[method-assign]
        return end

    async def send_all(self, peer: "Member", sizes: list[int]) -> int:
        """Send messages of these sizes. Returns how often `send` returned False."""
        rejected = 0
        for size in sizes:
            payload = payload_of(size)
            while not self.transport.send(peer.node_id, payload):
                rejected += 1
                await asyncio.sleep(0.002)
        return rejected

    async def wait_for_peers(self, peers: set[str]) -> None:
        """Wait until exactly these are connected."""
        await eventually(lambda: self.peers == peers, f"{self.node_id} has the peers {peers}")

    async def wait_for_introducer(self, state: str) -> None:
        """Wait for this state of the connection to the introducer."""
        await eventually(
            lambda: self.transport.introducer_state == state, f"{self.node_id} is {state}"
        )

    def _on_event(self, event: TransportEvent) -> None:
        self.callbacks += 1
        self.events.append(event)

    def _on_peers(self, peers: frozenset[str]) -> None:
        self.callbacks += 1
        self.peers = peers

    def _deliver(self, peer: str, payload: bytes) -> None:
        assert peer in self.peers, "a message of a peer that is not connected"
        self.callbacks += 1
        self.received[peer].append(digest(payload))
        if self.on_message is not None:
            self.on_message(peer, payload)


async def connected(*members: Member) -> None:
    """Wait until each member is connected to exactly the others.

    All at one time: a member may not have noticed yet that its old link has ended.
    """
    everyone = {member.node_id for member in members}
    await eventually(
        lambda: all(member.peers == everyone - {member.node_id} for member in members),
        f"{sorted(everyone)} are connected",
    )


async def check_messages(*members: Member) -> None:
    """Check that a message of each member arrives at each other one."""
    for sender, receiver in itertools.permutations(members, 2):
        received = receiver.received[sender.node_id]
        before = len(received)
        assert sender.transport.send(receiver.node_id, b"hello")
        await eventually(
            lambda received=received, before=before: len(received) > before,  # type: ignore[misc]
            f"a message from {sender.node_id} to {receiver.node_id}",
        )
