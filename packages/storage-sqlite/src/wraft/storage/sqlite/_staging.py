"""Stores most of a large checkpoint ahead of time, in short commits between the appends.

The bytes go to the table `staged`, as all but the first and the last part of a checkpoint. A single
commit later adds those two and renames the table, so the checkpoint is as atomic as any other.
Readers ignore `staged` and `replaced`, which therefore are not part of the format.
"""

import sqlite3
from collections.abc import Iterator

from wraft.storage.sqlite import _journal
from wraft.storage.sqlite._journal import PART_COLUMNS, insert_part

_SPARE_TABLES = ("staged", "replaced")
_MAX_OFFSET = 2**20
_PREFIX = 4096


class StagedCheckpoint:
    """Bytes that the next checkpoint is expected to contain.

    :param covers: the number after which the records that follow that checkpoint begin. Any number
        will do, because it replaces all earlier records
    """

    def __init__(self, connection: sqlite3.Connection, covers: int, content: bytes) -> None:
        self.covers = covers
        self._connection = connection
        self._content = content
        self._size = _journal.PART
        self._starts = range(0, len(content), self._size)
        self._parts = len(self._starts) + 2
        self._is_stored = False

    def store(self) -> Iterator[int]:
        """Make one commit per iteration, and yield roughly how many bytes it has written."""
        yield from clear_spare_tables(self._connection)
        self._connection.execute(f"CREATE TABLE staged {PART_COLUMNS}")
        for part, start in enumerate(self._starts, 1):
            self._insert(part, self._piece(start))
            yield self._size
        self._is_stored = True

    def find_in(self, checkpoint: bytes) -> int | None:
        """Return where the checkpoint contains these bytes, if it does and all are stored."""
        offset = checkpoint.find(self._content[:_PREFIX], 0, _MAX_OFFSET)
        if not self._is_stored or offset < 0:
            return None
        # In pieces, so that other threads can run.
        is_equal = all(
            checkpoint.startswith(self._piece(start), offset + start) for start in self._starts
        )
        return offset if is_equal else None

    def complete(self, checkpoint: bytes, offset: int) -> None:
        """Replace the whole journal with the checkpoint. Call this within a transaction."""
        self._insert(0, checkpoint[:offset])
        self._insert(self._parts - 1, checkpoint[offset + len(self._content) :])
        self._connection.execute("DELETE FROM journal")
        self._connection.execute("ALTER TABLE checkpoint RENAME TO replaced")
        self._connection.execute("ALTER TABLE staged RENAME TO checkpoint")

    def _piece(self, start: int) -> memoryview:
        return memoryview(self._content)[start : start + self._size]

    def _insert(self, part: int, content: bytes | memoryview) -> None:
        insert_part(self._connection, "staged", (part, self._parts, self.covers), content)


def spare_tables(connection: sqlite3.Connection) -> list[str]:
    """Return the tables that staging has left in the file."""
    rows = connection.execute("SELECT name FROM sqlite_master").fetchall()
    return [name for (name,) in rows if name in _SPARE_TABLES]


def clear_spare_tables(connection: sqlite3.Connection) -> Iterator[int]:
    """Remove the tables that no reader uses, in steps like those of `StagedCheckpoint.store`."""
    for table in spare_tables(connection):
        some = f"SELECT part FROM {table} LIMIT 4"  # noqa: S608  our own names
        while connection.execute(f"DELETE FROM {table} WHERE part IN ({some})").rowcount:  # noqa: S608  likewise
            yield 0
        connection.execute(f"DROP TABLE {table}")
        yield 0


def drop_spare_tables(connection: sqlite3.Connection) -> None:
    """Free their space immediately."""
    for table in spare_tables(connection):
        connection.execute(f"DROP TABLE {table}")
