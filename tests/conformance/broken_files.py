"""Storages whose bugs show only if their process is killed, or their disk is full or damaged."""

import asyncio
import sqlite3
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from examples.own_storage.file_storage import FileStorage
from wraft.core.interfaces import Journal, Storage
from wraft.testing.conformance import StorageConformance

Done = Callable[[Exception | None], None]


class Database:
    """Correct: writes from a thread, and locks its file."""

    def __init__(self, path: Path) -> None:
        self.error: Exception | None = None
        self.thread = ThreadPoolExecutor(1)
        self.sql = sqlite3.connect(path, isolation_level=None, check_same_thread=False)
        self.sql.executescript(
            "PRAGMA locking_mode = EXCLUSIVE;"
            "CREATE TABLE IF NOT EXISTS records (data);"
            "CREATE TABLE IF NOT EXISTS checkpoint (key PRIMARY KEY, data);"
        )

    async def load(self) -> Journal:
        self.loop = asyncio.get_running_loop()
        records = [data for (data,) in self.sql.execute("SELECT data FROM records ORDER BY rowid")]
        return Journal(records, *self.sql.execute("SELECT data FROM checkpoint").fetchone() or ())

    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        self.thread.submit(self.write, self.insert, record, done)

    def checkpoint(self, record: bytes, done: Done) -> None:
        self.thread.submit(self.write, self.replace, record, done)

    async def close(self) -> None:
        await asyncio.to_thread(self.thread.shutdown)
        self.sql.close()

    def write(self, operation: Callable[[bytes], None], record: bytes, done: Done) -> None:
        try:
            if self.error is None:
                operation(record)
        except sqlite3.Error as error:
            self.error = error
        self.loop.call_soon_threadsafe(done, self.error)

    def insert(self, record: bytes) -> None:
        self.sql.execute("INSERT INTO records VALUES (?)", [record])

    def replace(self, record: bytes) -> None:
        self.sql.execute("BEGIN")
        self.sql.execute("REPLACE INTO checkpoint VALUES (0, ?)", [record])
        self.sql.execute("DELETE FROM records")
        self.sql.execute("COMMIT")


class DeletesInSecondTransaction(Database):
    def replace(self, record: bytes) -> None:
        self.sql.execute("REPLACE INTO checkpoint VALUES (0, ?)", [record])
        self.sql.execute("DELETE FROM records")


class DeletesInFirstTransaction(Database):
    def replace(self, record: bytes) -> None:
        self.sql.execute("DELETE FROM records")
        self.sql.execute("REPLACE INTO checkpoint VALUES (0, ?)", [record])


class HasTwoTransactionsInOneCall(Database):
    def replace(self, record: bytes) -> None:
        self.sql.executescript(
            f"DELETE FROM records; REPLACE INTO checkpoint VALUES (0, x'{record.hex()}')"
        )


class CallsDoneBeforeCommit(Database):
    def write(self, operation: Callable[[bytes], None], record: bytes, done: Done) -> None:
        self.loop.call_soon_threadsafe(done, None)
        operation(record)


class ForgetsError(Database):
    def write(self, operation: Callable[[bytes], None], record: bytes, done: Done) -> None:
        self.error = None
        super().write(operation, record, done)


class OverwritesFile(FileStorage):
    def _replace(self, data: bytes) -> None:
        self._path.write_bytes(data)


class TrustsLengths(FileStorage):
    async def load(self) -> Journal:
        self._file.seek(0)
        records = []
        while head := self._file.read(9):
            records.append(self._file.read(int.from_bytes(head[1:5], "big")))
        return Journal(records, may_tear=True)


Kind = Callable[[Path], Storage]


class FileSuite(StorageConformance):
    flushes = True
    kind: Kind
    path: Path

    async def open(self) -> Storage:
        return self.kind(self.path)
