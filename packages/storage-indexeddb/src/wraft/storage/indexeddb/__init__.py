"""A member's journal in a browser's IndexedDB.

`IndexedDbStorage` stores a whole journal, and `SyncedRecordStore` only the newest synced record,
beside a journal elsewhere. `find_member`, `sessions`, `usage` and `clear` manage what is stored.
"""

from wraft.storage.indexeddb.browser import Browser, this_browser
from wraft.storage.indexeddb.callbacks import call_each
from wraft.storage.indexeddb.errors import (
    IndexedDbError,
    InvalidName,
    SeveralMembers,
    StorageAltered,
    StorageClosed,
    StorageDamaged,
    StorageFull,
    StorageInUse,
    StorageRefused,
    StorageUnavailable,
    UnknownFormat,
    WrongJournal,
    WrongMember,
)
from wraft.storage.indexeddb.journal import Journal
from wraft.storage.indexeddb.names import journal_name, synced_name
from wraft.storage.indexeddb.storage import IndexedDbStorage
from wraft.storage.indexeddb.stored_sessions import clear, find_member, sessions, usage
from wraft.storage.indexeddb.synced_record import SyncedData, SyncedRecordStore

__all__ = [
    "Browser",
    "IndexedDbError",
    "IndexedDbStorage",
    "InvalidName",
    "Journal",
    "SeveralMembers",
    "StorageAltered",
    "StorageClosed",
    "StorageDamaged",
    "StorageFull",
    "StorageInUse",
    "StorageRefused",
    "StorageUnavailable",
    "SyncedData",
    "SyncedRecordStore",
    "UnknownFormat",
    "WrongJournal",
    "WrongMember",
    "call_each",
    "clear",
    "find_member",
    "journal_name",
    "sessions",
    "synced_name",
    "this_browser",
    "usage",
]
