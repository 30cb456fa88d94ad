"""LocalStorage passes the suite for lossy storages."""

from tests.conformance.outcomes import failure
from tests.fakes.indexeddb import FakeIndexedDb, fake_browser
from tests.fakes.localstorage import FakeArea
from wraft.core.interfaces import Storage
from wraft.storage.indexeddb.unstable import journal_prefix
from wraft.storage.localstorage import QUOTA, LocalStorage
from wraft.storage.localstorage._unsynced import Done, UnsyncedJournal
from wraft.testing.conformance import LossyStorageConformance, StorageConformance

NAMES = ("todo", "0123456789abcdef", "00000000000000aa")
PREFIX = journal_prefix(*NAMES)


class TestLocalStorage(LossyStorageConformance):
    timeout = 5  # The fake slows down as it fills, and one test writes for this long.

    def setup_method(self) -> None:
        self.area = FakeArea()
        self.databases = FakeIndexedDb()

    async def open(self) -> Storage:
        return LocalStorage(self.area, fake_browser(self.databases), *NAMES)

    async def crash(self, storage: Storage) -> None:
        """Crash the tab. The browser keeps what is in local storage."""
        self.databases.lose_power()

    async def refuse_writes(self) -> None:
        self.area.quota = self.area.used + 200

    async def accept_writes(self) -> None:
        self.area.quota = QUOTA

    async def save_fast_place(self) -> None:
        self.saved = dict(self.area.items)

    async def restore_fast_place(self) -> None:
        self.area.items = dict(self.saved)


class TestSharedLocalStorage(TestLocalStorage):
    """The area also has data of another member and of another app, which must not change."""

    def setup_method(self) -> None:
        super().setup_method()
        self.others = {
            "theme": "dark",
            PREFIX.replace("aa", "ab") + "record/0000000000000001": "another member's",
        }
        self.area.items.update(self.others)

    def teardown_method(self) -> None:
        assert self.others.items() <= self.area.items.items()


class WithoutIndexedDb(UnsyncedJournal):
    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        super().append(record, done)


async def test_even_the_basic_suite_rejects_local_storage_alone() -> None:
    class Suite(StorageConformance):
        def setup_method(self) -> None:
            self.area = FakeArea()

        async def open(self) -> Storage:
            return WithoutIndexedDb(self.area, PREFIX)

    error = await failure(Suite, "a_storage_that_does_not_flush_reports_a_crash")
    assert "lose acknowledged records unnoticed" in str(error)
