"""A member's journal in one SQLite file: `SqliteStorage`. The rest is for sibling packages."""

from wraft.storage.sqlite.database import check_log, inode
from wraft.storage.sqlite.journal import DamageFound, sync_directory
from wraft.storage.sqlite.storage import SqliteStorage

__all__ = ["DamageFound", "SqliteStorage", "check_log", "inode", "sync_directory"]
