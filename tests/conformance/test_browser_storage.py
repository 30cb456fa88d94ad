"""BrowserStorage passes the suite for lossy storages."""

from wraft.core.interfaces import Storage
from wraft.storage.indexeddb import SyncedRecordStore, synced_name
from wraft.storage.indexeddb.fake import FakeIndexedDb, fake_browser
from wraft.storage.localstorage import QUOTA, LocalStorage, journal_prefix
from wraft.storage.localstorage.fake import FakeArea
from wraft.testing.conformance import LossyStorageConformance
from wraft.web.storage.browser_storage import BrowserStorage

NAMES = ("todo", "0123456789abcdef", "00000000000000aa")


class TestBrowserStorage(LossyStorageConformance):
    def setup_method(self) -> None:
        self.area = FakeArea()
        self.databases = FakeIndexedDb()

    async def open(self) -> Storage:
        return BrowserStorage(
            LocalStorage(self.area, journal_prefix(*NAMES)),
            lambda lost: SyncedRecordStore(
                fake_browser(self.databases), synced_name(*NAMES), on_lost=lost
            ),
        )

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
