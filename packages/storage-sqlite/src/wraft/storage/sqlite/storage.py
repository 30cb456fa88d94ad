"""The storage of a member that runs in a process: its journal in one SQLite file."""

import asyncio
import os
import shutil
import warnings
from pathlib import Path

from wraft.core import InvalidConfig, Journal, StorageError
from wraft.storage.sqlite.database import Database
from wraft.storage.sqlite.writer import Done, Job, Writer

_LONGEST_NAME = 200
_SPARE = 256 * 1024
"""Bytes for pages, their headers, and a record beside a checkpoint."""


class SqliteStorage:
    """A member's journal in the file `path`. Creates the file if there is none.

    The file is locked until `close`, so call `close` even if you do not load the storage. Call
    `load` once, before anything else. After an error, every later write fails with the same error:
    make a new object to continue.

    :param path: its directory must exist
    :param cluster_name: the cluster that the journal belongs to, 1 to 200 printable characters.
        Stored in the file in plain text: never use the cluster key
    :param node_id: the member's id, 1 to 200 printable characters. None: the stored id, or a random
        one in a new file
    :raises StorageInUse: the file is open already
    :raises WrongJournal: the file is no journal, or belongs to another cluster or member
    :raises UnsupportedVersion: another version of this package wrote it
    :raises JournalDamaged: data is missing or changed
    :raises StorageFull: the disk is too full to create the file
    :raises StorageError: the file cannot be opened, or its directory does not exist
    :raises InvalidConfig: `cluster_name` or `node_id` is too long, empty or not printable
    """

    _database: Database | None = None
    _writer: Writer | None = None

    def __init__(
        self, path: str | os.PathLike[str], *, cluster_name: str, node_id: str | None = None
    ) -> None:
        self._problem: StorageError | None = StorageError("The journal is not loaded yet.")
        _check_name("cluster_name", cluster_name)
        if node_id is not None:
            _check_name("node_id", node_id)
        # The write-ahead log lies beside the file itself, not beside a link to it.
        self.path = Path(path).resolve()
        self._database = Database(self.path, cluster_name, node_id)
        self.node_id = self._database.node_id
        """The id of the member, stored in the file."""

    async def load(self) -> Journal:
        """Read and check the whole journal, in a thread.

        :raises JournalDamaged: data is missing or changed
        :raises StorageError: the file cannot be read
        :raises RuntimeError: the storage was loaded or closed before
        """
        database = self._database
        if database is None or self._writer is not None:
            raise RuntimeError("a storage loads only once: make a new one")
        self._writer = Writer(database, asyncio.get_running_loop())
        self._database = None
        journal = await self._writer.loaded
        if self._writer.is_open:
            self._problem = None
        return journal

    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:  # noqa: ARG002  see `sync` below
        """Store a record after all others. Returns at once.

        `done` is called later, in the event loop: with None once the record is on the disk, or with
        an error. After an error nothing of the record is stored, and everything acknowledged before
        is intact.

        :param sync: has no effect, because every commit is durable
        :raises TypeError: `record` is not bytes. Nothing is stored, and `done` is not called
        """
        self._put(Job(record, done))

    def checkpoint(self, record: bytes, done: Done) -> None:
        """Replace everything stored before by one record. Calls `done` as `append` does."""
        self._put(Job(record, done, is_checkpoint=True))

    def free_space(self) -> int:
        """Return the free bytes of the disk.

        :raises OSError: the directory does not exist any more
        """
        return shutil.disk_usage(self.path.parent).free

    def can_store_checkpoint(self, size: int) -> bool:
        """Whether a checkpoint of `size` bytes fits on the disk now.

        SQLite writes it to the write-ahead log first, and then into the file, where it takes the
        place of the old data.
        """
        growth = max(size - self.path.stat().st_size, 0)
        return size + growth + size // 64 + _SPARE <= self.free_space()

    async def close(self) -> None:
        """Write everything that was appended, call each `done`, and close the file. Idempotent."""
        self._problem = StorageError("The journal is closed. Make a new storage and load it.")
        database, self._database = self._database, None
        if database is not None:
            database.close()
        elif self._writer is not None:
            await self._writer.stop()

    def __del__(self) -> None:
        owner = self._database or self._writer
        if owner is None or not owner.is_open:
            return
        warnings.warn(f"unclosed journal {self.path}", ResourceWarning, source=self, stacklevel=2)
        if self._database is not None:
            self._database.close()
        elif self._writer is not None:
            self._writer.request_stop()

    def _put(self, job: Job) -> None:
        if not isinstance(job.content, bytes):
            raise TypeError(f"record must be bytes, not {type(job.content).__name__}")
        if self._problem is None and self._writer is not None:
            self._writer.put(job)
        else:
            job.done(self._problem)


def _check_name(parameter: str, name: str) -> None:
    if not isinstance(name, str):
        raise TypeError(f"{parameter} must be a str, not {type(name).__name__}")
    if not 0 < len(name) <= _LONGEST_NAME or not name.isprintable():
        raise InvalidConfig(
            f"{parameter} must have 1 to {_LONGEST_NAME} printable characters, not {name!r}"
        )
