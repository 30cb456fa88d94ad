"""LocalStorage passes the storage suite, with the quota of a browser."""

from wraft.core.interfaces import Storage
from wraft.storage.localstorage import QUOTA, LocalStorage, journal_prefix
from wraft.storage.localstorage.fake import FakeArea
from wraft.testing.conformance import StorageConformance

PREFIX = journal_prefix("todo", "0123456789abcdef", "00000000000000aa")


class TestLocalStorage(StorageConformance):
    def setup_method(self) -> None:
        self.area = FakeArea()

    async def open(self) -> Storage:
        return LocalStorage(self.area, PREFIX)

    async def refuse_writes(self) -> None:
        self.area.quota = self.area.used + len(PREFIX) + 100

    async def accept_writes(self) -> None:
        self.area.quota = QUOTA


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
