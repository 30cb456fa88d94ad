"""IndexedDbStorage passes the storage suite, with a simulated database.

`tests/browser/storage` runs the suite in real browsers.
"""

from tests.fakes.indexeddb import QUOTA, FakeIndexedDb, fake_browser
from wraft.core import StorageError
from wraft.core.interfaces import Storage
from wraft.storage.indexeddb import IndexedDbStorage, journal_name
from wraft.testing.conformance import StorageConformance

NAME = journal_name("todo", "0123456789abcdef", "00000000000000aa")


class TestIndexedDbStorage(StorageConformance):
    flushes = True
    timeout = 5  # The fake slows down as it fills, and one test writes for this long.

    def setup_method(self) -> None:
        self.databases = FakeIndexedDb()

    async def open(self) -> Storage:
        return IndexedDbStorage(fake_browser(self.databases), NAME)

    async def crash(self, storage: Storage) -> None:
        self.databases.lose_power()
        assert isinstance(storage, IndexedDbStorage)
        storage._fail(StorageError("The page has crashed."))

    async def refuse_writes(self) -> None:
        self.databases.quota = self.databases.used + 10

    async def accept_writes(self) -> None:
        self.databases.quota = QUOTA
