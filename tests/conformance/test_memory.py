"""MemoryStorage passes the storage suite, with and without torn records."""

from collections.abc import Sequence

from tests.conformance import broken_storages
from wraft.core.interfaces import Storage, Transport
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.testing.conformance import StorageConformance, TransportConformance


class TestMemoryStorage(StorageConformance):
    flushes = True
    may_tear = False

    def setup_method(self) -> None:
        self.storage = MemoryStorage(may_tear=self.may_tear)

    async def open(self) -> Storage:
        return self.storage

    async def refuse_writes(self) -> None:
        self.storage.quota = self.storage.size + 10

    async def accept_writes(self) -> None:
        self.storage.quota = None

    async def damage(self, record: bytes) -> None:
        broken_storages.damage(self.storage, record)


class TestTearingMemoryStorage(TestMemoryStorage):
    may_tear = True

    async def tear(self) -> None:
        self.storage.records[-1] = self.storage.records[-1][:-3]


# --- MemoryTransport passes the transport suite --------------------------------------------------


class TestMemoryTransport(TransportConformance):
    async def open(self, count: int) -> Sequence[Transport]:
        network = MemoryNetwork()
        return [network.transport() for _ in range(count)]
