"""A fake browser for the tests of `LocalStorage`."""

from __future__ import annotations

from collections.abc import Callable

from tests.fakes.indexeddb import FakeIndexedDb, FakePage
from tests.fakes.localstorage import FakeArea
from wraft.core import StorageError
from wraft.storage.localstorage import LocalStorage

NAMES = ("todo", "0123456789abcdef", "00000000000000aa")


class FakeBrowser:
    """Local storage, which a crash can set back, and IndexedDB, which keeps all that is on disk."""

    def __init__(self) -> None:
        self.area = FakeArea()
        self.databases = FakeIndexedDb()
        self.page = FakePage(self.databases)

    def open_page(self, on_lost: Callable[[StorageError], None] | None = None) -> LocalStorage:
        """Return the storage of a new page. It is not loaded."""
        self.page = FakePage(self.databases)
        return LocalStorage(self.area, self.page.browser, *NAMES, on_lost=on_lost)

    def crash(self, area: dict[str, str] | None = None) -> None:
        """Stop all writes to IndexedDB that are not on disk.

        :param area: what is left in local storage. None: all of it
        """
        if area is not None:
            self.area.items = dict(area)
        self.databases.lose_power()
