"""A member's journal in a browser's IndexedDB.

`IndexedDbStorage` stores a whole journal, while `SyncedRecordStore` stores only the newest synced
record of a journal kept elsewhere. `find_member`, `usage` and `clear` manage the data.
"""

from wraft.storage.indexeddb._browser import Browser, storage_error, this_browser
from wraft.storage.indexeddb._journal import (
    BACKUP,
    JOURNAL,
    SYNCED,
    app_prefix,
    cluster_prefix,
    journal_name,
    journal_prefix,
    only_member,
    synced_name,
)
from wraft.storage.indexeddb._storage import (
    IndexedDbStorage,
    SyncedData,
    SyncedRecordStore,
    call_each,
)
from wraft.storage.indexeddb._stored_clusters import clear, find_member, usage

__all__ = [
    "BACKUP",
    "JOURNAL",
    "SYNCED",
    "Browser",
    "IndexedDbStorage",
    "SyncedData",
    "SyncedRecordStore",
    "app_prefix",
    "call_each",
    "clear",
    "cluster_prefix",
    "find_member",
    "journal_name",
    "journal_prefix",
    "only_member",
    "storage_error",
    "synced_name",
    "this_browser",
    "usage",
]
