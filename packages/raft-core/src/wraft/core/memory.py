"""An in-memory network and storage, for tests, examples and benchmarks in one process.

They never fail spontaneously; use `wraft.testing` to simulate faults.
"""

import asyncio
from collections import deque
from collections.abc import Callable, Iterable
from typing import Final, TypeAlias

from wraft.core._checks import check_flag, check_node_id, check_number
from wraft.core._types import NodeId
from wraft.core.interfaces import Journal

Deliver: TypeAlias = Callable[[NodeId, bytes], None]
PeersChanged: TypeAlias = Callable[[frozenset[NodeId]], None]
Done: TypeAlias = Callable[[Exception | None], None]

_BATCH: Final = 256
"""How many messages are delivered before other callbacks of the event loop run."""


class MemoryNetwork:
    """Connects members that run on one event loop (asyncio).

    Messages arrive once and in order. All started members are connected until `disconnect`.
    """

    def __init__(self) -> None:
        self._transports: dict[NodeId, MemoryTransport] = {}
        self._disconnected: set[frozenset[NodeId]] = set()
        self._messages: deque[tuple[NodeId, NodeId, bytes]] = deque()
        self._is_scheduled = False

    def transport(self, *, max_payload: int = 1024 * 1024) -> MemoryTransport:
        """Create the transport for one member.

        :param max_payload: see `Transport.max_payload`
        :raises InvalidConfig: it is not a positive integer
        """
        check_number("max_payload", max_payload, whole=True)
        return MemoryTransport(self, max_payload)

    def disconnect(self, first: NodeId, second: NodeId) -> None:
        """Disconnect two members. Messages in flight between them are lost.

        :raises InvalidConfig: `first` or `second` is not an id, but for example a `Node`
        """
        check_node_id(first, "first")
        check_node_id(second, "second")
        self._disconnected.add(frozenset((first, second)))
        self._notify((first, second))

    def connect(self, first: NodeId, second: NodeId) -> None:
        """Undo `disconnect`."""
        self._disconnected.discard(frozenset((first, second)))
        self._notify((first, second))

    def peers(self, node_id: NodeId) -> frozenset[NodeId]:
        if node_id not in self._transports:
            return frozenset()
        return frozenset(
            peer
            for peer in self._transports
            if peer != node_id and frozenset((peer, node_id)) not in self._disconnected
        )

    def _start(self, transport: MemoryTransport, node_id: NodeId) -> None:
        if node_id in self._transports:
            raise RuntimeError(f"member {node_id} is already on this network: stop it first")
        self._transports[node_id] = transport
        self._notify(self._transports)

    def _stop(self, node_id: NodeId) -> None:
        del self._transports[node_id]
        self._notify(self._transports)

    def _send(self, sender: NodeId, receiver: NodeId, payload: bytes) -> bool:
        if receiver not in self._transports or frozenset((sender, receiver)) in self._disconnected:
            return False
        self._messages.append((sender, receiver, payload))
        if not self._is_scheduled:
            self._is_scheduled = True
            asyncio.get_running_loop().call_soon(self._deliver_batch)
        return True

    def _deliver_batch(self) -> None:
        """Deliver the queued messages and the replies to them, to save event loop callbacks."""
        try:
            for _ in range(_BATCH):
                if not self._messages:
                    break
                sender, receiver, payload = self._messages.popleft()
                transport = self._transports.get(receiver)
                if (
                    transport is not None
                    and frozenset((sender, receiver)) not in self._disconnected
                ):
                    transport.deliver(sender, payload)
        finally:
            self._is_scheduled = bool(self._messages)
            if self._is_scheduled:
                asyncio.get_running_loop().call_soon(self._deliver_batch)

    def _notify(self, members: Iterable[NodeId]) -> None:
        loop = asyncio.get_running_loop()
        for node_id in members:
            transport = self._transports.get(node_id)
            if transport is not None:
                loop.call_soon(transport.notify)


class MemoryTransport:
    """The `Transport` of one member, created by `MemoryNetwork.transport`."""

    def __init__(self, network: MemoryNetwork, max_payload: int) -> None:
        self.max_payload = max_payload
        self._network = network
        self._node_id: NodeId | None = None
        self._deliver: Deliver | None = None
        self._peers_changed: PeersChanged | None = None
        self._peers: frozenset[NodeId] = frozenset()

    async def start(self, node_id: NodeId, deliver: Deliver, peers_changed: PeersChanged) -> None:
        """Join the network as this member.

        :raises RuntimeError: this transport, or another one of this member, is started
        """
        if self._node_id is not None:
            raise RuntimeError(f"this transport already serves member {self._node_id}")
        self._network._start(self, node_id)  # noqa: SLF001 - network and transports belong together
        self._node_id = node_id
        self._deliver = deliver
        self._peers_changed = peers_changed
        self._peers = frozenset()

    def send(self, peer: NodeId, payload: bytes) -> bool:
        """Queue a payload for a peer, and return whether it was accepted.

        :raises ValueError: the payload is larger than `max_payload`
        """
        if len(payload) > self.max_payload:
            raise ValueError(f"payload of {len(payload)} bytes, the limit is {self.max_payload}")
        if self._node_id is None or peer == self._node_id:
            return False
        return self._network._send(self._node_id, peer, payload)  # noqa: SLF001 - as above

    async def stop(self) -> None:
        """Disconnect. It may be started again."""
        if self._node_id is not None:
            node_id, self._node_id = self._node_id, None
            self._deliver = self._peers_changed = None
            self._network._stop(node_id)  # noqa: SLF001 - as above

    def deliver(self, sender: NodeId, payload: bytes) -> None:
        """Pass a message to the member. Called by the network."""
        if self._deliver is not None:
            self._deliver(sender, payload)

    def notify(self) -> None:
        """Pass the connected peers to the member if they have changed. Called by the network."""
        if self._node_id is None or self._peers_changed is None:
            return
        peers = self._network.peers(self._node_id)
        if peers != self._peers:
            self._peers = peers
            self._peers_changed(peers)


class MemoryStorage:
    """A `Storage` that keeps its journal as long as this object exists.

    To restart a member, pass the same object to the next node. It is also a `TearingStorage` and
    a `BoundedStorage`.

    :param may_tear: see `Journal.may_tear`
    :param quota: the capacity in bytes, or None for no limit. It can be changed at any time. After
        a write is rejected, all writes fail until the next `load`
    :raises InvalidConfig: an argument has a wrong type or value
    """

    is_volatile = True
    """The data ends with the process; see `Config.is_volatile`."""

    def __init__(self, *, may_tear: bool = False, quota: int | None = None) -> None:
        check_flag("may_tear", may_tear)
        if quota is not None:
            check_number("quota", quota, whole=True, may_be_zero=True)
        self.may_tear = may_tear
        self.quota = quota
        self.records: list[bytes] = []
        """The records after the checkpoint. Tests may change them."""
        self.stored_checkpoint: bytes | None = None
        self._error: Exception | None = _not_open()

    @property
    def size(self) -> int:
        """How many bytes are stored."""
        return sum(map(len, self.records)) + len(self.stored_checkpoint or b"")

    async def load(self) -> Journal:
        self._error = None
        return Journal(tuple(self.records), self.stored_checkpoint, self.may_tear)

    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:  # noqa: ARG002 - every record is synced
        if self._accepts(self.size + len(record) if self.quota is not None else 0):
            self.records.append(bytes(record))
        done(self._error)

    def checkpoint(self, record: bytes, done: Done) -> None:
        if self._accepts(len(record)):
            self.stored_checkpoint = bytes(record)
            self.records.clear()
        done(self._error)

    def free_space(self) -> int | None:
        return None if self.quota is None else self.quota - self.size

    def can_store_checkpoint(self, size: int) -> bool:
        return self.quota is None or size <= self.quota

    def drop_last(self) -> None:
        self.records.pop()

    async def close(self) -> None:
        """Reject writes until the next `load`."""
        self._error = _not_open()

    def _accepts(self, size: int) -> bool:
        if self._error is None and self.quota is not None and size > self.quota:
            self._error = OSError(f"the storage is full: {size} bytes over a quota of {self.quota}")
        return self._error is None


def _not_open() -> Exception:
    return RuntimeError("this storage is not open: await load() first")
