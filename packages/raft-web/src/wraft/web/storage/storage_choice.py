"""Finds and opens the journal of a session's member in this browser.

| mode | journal | beside it |
|---|---|---|
| disk | IndexedDB, `.../journal` | |
| browser | local storage | IndexedDB, `.../vital` |

The cluster key says which mode the cluster has. `docs/explanation/durability.md` explains them.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeAlias

from wraft.core import StorageError
from wraft.storage import indexeddb, localstorage
from wraft.storage.indexeddb import Browser, IndexedDbStorage, SyncedRecordStore
from wraft.storage.indexeddb.names import SYNCED
from wraft.storage.localstorage import Area, LocalStorage, journal_prefix
from wraft.transport.common.cluster_key import Durability, cluster_name, durability_of
from wraft.web.storage.browser_storage import BrowserStorage

MemberStorage: TypeAlias = BrowserStorage | IndexedDbStorage
"""A `wraft.core.Storage` that knows its size and quota."""


class StorageMismatch(Exception):
    """The parts that are stored for a session do not belong together. They were not changed."""


class SessionStore:
    """The stored data of one session.

    :param app: the app's name
    :param key: the cluster key
    :raises ValueError: `key` is no cluster key
    """

    def __init__(self, area: Area, browser: Browser, app: str, key: str) -> None:
        self.durability = durability_of(key)
        self.session = cluster_name(key)
        self.app = app
        self.area = area
        self.browser = browser

    async def find_member(self) -> str | None:
        """Return the id of the member that has its journal here, or None if there is none.

        :raises StorageMismatch: parts of the data are missing, or are of another member or mode
        :raises StorageError: there are several members, or the browser refuses
        """
        local = localstorage.find_member(self.area, self.app, self.session)
        if self.durability is Durability.DISK:
            if local is not None:
                raise _mismatch("the session stores its data on disk, but local storage has some")
            return await indexeddb.find_member(self.browser, self.app, self.session)
        synced = await indexeddb.find_member(self.browser, self.app, self.session, SYNCED)
        # The synced record is written first, so it may be there alone: then a crash has lost the
        # whole journal, and `BrowserStorage.load` reports that.
        if local is not None and synced is None:
            raise _mismatch("the votes are missing, which are stored beside the journal")
        if local not in {None, synced}:
            raise _mismatch(f"the journal is of member {local}, but the votes are of {synced}")
        return synced

    def open(
        self, member: str, *, on_lost: Callable[[StorageError], None] | None = None
    ) -> MemberStorage:
        """Return a new storage for this member. Use only one at a time.

        :param on_lost: called if the browser deletes the data. Then nothing more is written, and
            the member must stop
        """
        browser, names = self.browser, (self.app, self.session, member)
        if self.durability is Durability.DISK:
            return IndexedDbStorage(browser, indexeddb.journal_name(*names), on_lost=on_lost)
        localstorage.remove_remains(self.area, self.app, self.session)
        return BrowserStorage(
            LocalStorage(self.area, journal_prefix(*names)),
            lambda lost: SyncedRecordStore(browser, indexeddb.synced_name(*names), on_lost=lost),
            on_lost=on_lost,
        )


def _mismatch(what: str) -> StorageMismatch:
    return StorageMismatch(
        f"The data that this browser stored for this session does not belong together: {what}."
    )
