"""SqliteStorage passes the storage suite."""

import shutil
import sqlite3
from pathlib import Path

import pytest

from wraft.core.interfaces import Storage
from wraft.storage.sqlite import SqliteStorage
from wraft.testing.conformance import StorageConformance

pytestmark = pytest.mark.real_clock

NO_LIMIT = 0xFFFFFFFE


class TestSqlite(StorageConformance):
    flushes = True

    @pytest.fixture(autouse=True)
    def _folder(self, tmp_path: Path) -> None:
        self.path = tmp_path / "first.db"
        self.crashes = 0

    async def open(self) -> Storage:
        self.storage = SqliteStorage(self.path, cluster_name="a session")
        return self.storage

    async def crash(self, storage: Storage) -> None:
        """Copy the files, and use the copy from now on. The storage's thread may still write.

        `tests/unit/storage/sqlite/test_crashes.py` kills real processes.
        """
        self.crashes += 1
        after = self.path.with_name(f"after-{self.crashes}.db")
        for ending in ("", "-wal"):
            shutil.copyfile(f"{self.path}{ending}", f"{after}{ending}")
        self.path = after

    async def refuse_writes(self) -> None:
        (pages,) = self.connection.execute("PRAGMA page_count").fetchone()
        self.connection.execute(f"PRAGMA max_page_count = {pages + 1}")

    async def accept_writes(self) -> None:
        self.connection.execute(f"PRAGMA max_page_count = {NO_LIMIT}")

    @property
    def connection(self) -> sqlite3.Connection:
        assert self.storage._writer is not None
        return self.storage._writer._database._connection
