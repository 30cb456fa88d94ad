"""A member's journal in one SQLite file: `SqliteStorage`."""

from wraft.storage.sqlite.errors import (
    InvalidName,
    NotAJournal,
    SqliteStorageError,
    StorageAltered,
    StorageClosed,
    StorageDamaged,
    StorageFull,
    StorageInUse,
    StorageRefused,
    UnknownFormat,
    WrongJournal,
    WrongMember,
    WrongSession,
)
from wraft.storage.sqlite.journal import Journal
from wraft.storage.sqlite.storage import SqliteStorage

__all__ = [
    "InvalidName",
    "Journal",
    "NotAJournal",
    "SqliteStorage",
    "SqliteStorageError",
    "StorageAltered",
    "StorageClosed",
    "StorageDamaged",
    "StorageFull",
    "StorageInUse",
    "StorageRefused",
    "UnknownFormat",
    "WrongJournal",
    "WrongMember",
    "WrongSession",
]
