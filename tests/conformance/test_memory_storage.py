"""MemoryStorage passes the storage suite, with and without torn records."""

from wraft.core.interfaces import Storage
from wraft.core.memory import MemoryStorage
from wraft.testing.conformance import StorageConformance


class TestMemoryStorage(StorageConformance):
    may_tear = False

    def setup_method(self) -> None:
        self.storage = MemoryStorage(may_tear=self.may_tear)

    async def open(self) -> Storage:
        return self.storage

    async def refuse_writes(self) -> None:
        self.storage.quota = self.storage.size + 10

    async def accept_writes(self) -> None:
        self.storage.quota = None

    async def tear(self) -> None:
        self.storage.records[-1] = self.storage.records[-1][:5]


class TestTearingMemoryStorage(TestMemoryStorage):
    may_tear = True
