"""A member's journal in a browser's IndexedDB.

`IndexedDbStorage` stores a whole journal, and `SyncedRecordStore` only the newest synced record,
beside a journal elsewhere. `find_member`, `clusters`, `usage` and `clear` manage what is stored.
"""

from wraft.storage.indexeddb.browser import Browser, this_browser
from wraft.storage.indexeddb.callbacks import call_each
from wraft.storage.indexeddb.journal import Journal
from wraft.storage.indexeddb.names import journal_name, synced_name
from wraft.storage.indexeddb.storage import IndexedDbStorage
from wraft.storage.indexeddb.stored_clusters import clear, clusters, find_member, usage
from wraft.storage.indexeddb.synced_record import SyncedData, SyncedRecordStore

__all__ = [
    "Browser",
    "IndexedDbStorage",
    "Journal",
    "SyncedData",
    "SyncedRecordStore",
    "call_each",
    "clear",
    "clusters",
    "find_member",
    "journal_name",
    "synced_name",
    "this_browser",
    "usage",
]
