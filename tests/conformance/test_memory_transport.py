"""MemoryTransport passes the transport suite."""

from collections.abc import Sequence

from wraft.core.interfaces import Transport
from wraft.core.memory import MemoryNetwork
from wraft.testing.conformance import TransportConformance


class TestMemoryTransport(TransportConformance):
    async def open(self, count: int) -> Sequence[Transport]:
        network = MemoryNetwork()
        return [network.transport() for _ in range(count)]


class TestSmallPayloads(TransportConformance):
    async def open(self, count: int) -> Sequence[Transport]:
        network = MemoryNetwork()
        return [network.transport(max_payload=1200) for _ in range(count)]
