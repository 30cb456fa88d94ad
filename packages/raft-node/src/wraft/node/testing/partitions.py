"""Network partitions between members in one process, and a transport that obeys them."""

from __future__ import annotations

from collections.abc import Callable, Iterable

from wraft.core import NodeId, SelectiveTransport, Transport
from wraft.node.member.network import parts_of
from wraft.node.service.client_server import Admit, Serve, ServingTransport

Deliver = Callable[[NodeId, bytes], None]
PeersChanged = Callable[[frozenset[NodeId]], None]


class Partitions:
    """Decides which messages are lost. The sender and the receiver do not notice a loss."""

    def __init__(self) -> None:
        self._groups: dict[NodeId, int] = {}
        self._running: dict[NodeId, PeersChanged] = {}
        self._killed: set[NodeId] = set()

    def split(self, groups: Iterable[Iterable[NodeId]]) -> None:
        """Lose messages between the groups. A member in no group can reach everyone."""
        self._groups = {member: number for number, group in enumerate(groups) for member in group}

    def heal(self) -> None:
        """Let all groups reach each other again."""
        self._groups = {}

    def kill(self, member: NodeId) -> None:
        """Lose all messages from and to a member until its transport starts again.

        The member sees that it lost all its peers, so it does not transfer leadership when it
        stops.
        """
        self._killed.add(member)
        self._running.pop(member)(frozenset())

    def is_killed(self, member: NodeId) -> bool:
        """Whether `kill` was called since the member's transport started."""
        return member in self._killed

    def start(self, member: NodeId, peers_changed: PeersChanged) -> None:
        """Register a member whose transport starts."""
        self._killed.discard(member)
        self._running[member] = peers_changed

    def allow(self, sender: NodeId, receiver: NodeId) -> bool:
        """Whether a message arrives."""
        if sender in self._killed or receiver in self._killed:
            return False
        groups = self._groups
        return sender not in groups or receiver not in groups or groups[sender] == groups[receiver]


class PartitionedTransport:
    """A transport that loses the messages which `partitions` does not allow."""

    def __init__(self, inner: Transport, partitions: Partitions) -> None:
        self.max_payload = inner.max_payload
        self._inner = inner
        self._partitions = partitions
        self._node_id: NodeId = ""
        self._deliver: Deliver
        self._peers_changed: PeersChanged

    async def start(self, node_id: NodeId, deliver: Deliver, peers_changed: PeersChanged) -> None:
        """Start the inner transport."""
        self._node_id = node_id
        self._deliver = deliver
        self._peers_changed = peers_changed
        self._partitions.start(node_id, peers_changed)
        await self._inner.start(node_id, self._on_message, self._on_peers)

    def choose_peers(self, needed: frozenset[NodeId] | None, *, accept_others: bool) -> None:
        """Let the inner transport connect to these peers only, if it can."""
        if isinstance(self._inner, SelectiveTransport):
            self._inner.choose_peers(needed, accept_others=accept_others)

    def serve_clients(self, serve: Serve, admit: Admit, /) -> None:
        """Let the inner transport serve clients, if it can. No partition cuts them off."""
        for part in parts_of(self._inner):
            if isinstance(part, ServingTransport):
                part.serve_clients(serve, admit)

    def send(self, peer: NodeId, payload: bytes) -> bool:
        """Send a message. Returns True for one that a partition loses."""
        if self._partitions.allow(self._node_id, peer):
            return self._inner.send(peer, payload)
        return True

    async def stop(self) -> None:
        """Stop the inner transport."""
        await self._inner.stop()

    def _on_message(self, sender: NodeId, payload: bytes) -> None:
        # Checked again here: the partition may be newer than the message.
        if self._partitions.allow(sender, self._node_id):
            self._deliver(sender, payload)

    def _on_peers(self, peers: frozenset[NodeId]) -> None:
        if not self._partitions.is_killed(self._node_id):
            self._peers_changed(peers)
