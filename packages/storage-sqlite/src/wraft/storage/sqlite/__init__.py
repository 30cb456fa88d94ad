"""A member's journal in one SQLite file: `SqliteStorage`."""

from wraft.storage.sqlite._storage import SqliteStorage

__all__ = ["SqliteStorage"]
