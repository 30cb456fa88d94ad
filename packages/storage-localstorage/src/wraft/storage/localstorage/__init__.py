"""A member's journal in a browser's localStorage.

`LocalStorage` stores the journal, and `lock_member` ensures that only one tab uses it.
`find_member`, `sessions`, `usage`, `free_space` and `clear` manage what is stored.
"""

from wraft.storage.localstorage.area import QUOTA, Area, local_area
from wraft.storage.localstorage.errors import (
    InvalidName,
    LocalStorageError,
    LocksUnavailable,
    MemberInUse,
    SeveralMembers,
    StorageAltered,
    StorageClosed,
    StorageDamaged,
    StorageFull,
    StorageRefused,
    StorageUnavailable,
)
from wraft.storage.localstorage.journal import Journal
from wraft.storage.localstorage.keys import journal_prefix, session_prefix
from wraft.storage.localstorage.member_lock import MemberLock, lock_member
from wraft.storage.localstorage.storage import LocalStorage
from wraft.storage.localstorage.stored_sessions import (
    clear,
    find_member,
    free_space,
    remove_remains,
    sessions,
    usage,
)

__all__ = [
    "QUOTA",
    "Area",
    "InvalidName",
    "Journal",
    "LocalStorage",
    "LocalStorageError",
    "LocksUnavailable",
    "MemberInUse",
    "MemberLock",
    "SeveralMembers",
    "StorageAltered",
    "StorageClosed",
    "StorageDamaged",
    "StorageFull",
    "StorageRefused",
    "StorageUnavailable",
    "clear",
    "find_member",
    "free_space",
    "journal_prefix",
    "local_area",
    "lock_member",
    "remove_remains",
    "session_prefix",
    "sessions",
    "usage",
]
