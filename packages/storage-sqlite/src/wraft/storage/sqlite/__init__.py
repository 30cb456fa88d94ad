"""A member's journal in one SQLite file: `SqliteStorage`."""

from wraft.storage.sqlite.locks import ProcessLock
from wraft.storage.sqlite.storage import SqliteStorage

__all__ = ["ProcessLock", "SqliteStorage"]
