"""Storage for a member that runs in a process, with its journal in one SQLite file."""

import asyncio
import os
import shutil
import threading
import warnings
from collections import deque
from collections.abc import Callable
from pathlib import Path
from queue import SimpleQueue

from msgspec import Struct

from wraft.core import InvalidConfig, Journal, StorageError
from wraft.storage.sqlite._callbacks import call_each, resolve
from wraft.storage.sqlite._database import Database
from wraft.storage.sqlite._journal import storage_error

Done = Callable[[Exception | None], None]

_LONGEST_NAME = 200
_SPARE = 256 * 1024
"""Headroom for pages, their headers, and one record in addition to a checkpoint."""


class Job(Struct, frozen=True, gc=False):
    """A record to append, or a checkpoint that replaces everything before it."""

    content: bytes
    done: Done
    is_checkpoint: bool = False
    is_staged: bool = False
    """Whether it is neither, but only part of a later checkpoint."""


class SqliteStorage:
    """A member's journal in the SQLite file at `path`, which is created if necessary.

    The file is locked until `close`, so call `close` even if you do not load the storage. Call
    `load` once, before anything else. After an error, every later write fails with the same error;
    create a new object to continue.

    :param path: the file's path; its directory must exist
    :param cluster_name: the cluster that the journal belongs to, 1 to 200 printable characters.
        Stored in the file in plain text, so never pass the cluster key
    :param node_id: the member's id, 1 to 200 printable characters. Defaults to the stored id, or
        to a random one for a new file
    :raises StorageInUse: the file is already open
    :raises WrongJournal: the file is not a journal, or belongs to another cluster or member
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
        self._error: StorageError | None = StorageError("The journal is not loaded yet.")
        _check_name("cluster_name", cluster_name)
        if node_id is not None:
            _check_name("node_id", node_id)
        # The write-ahead log lives next to the file itself, not next to a symlink to it.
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
        if isinstance(journal, StorageError):
            raise journal
        if self._writer.is_open:
            self._error = None
        return journal

    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:  # noqa: ARG002  see `sync` below
        """Append a record. Returns immediately.

        `done` is called later, in the event loop: with None once the record is on disk, or with
        an error. After an error nothing of the record is stored, and everything acknowledged before
        is intact.

        :param sync: has no effect, because every commit is durable
        :raises TypeError: `record` is not bytes. Nothing is stored, and `done` is not called
        """
        self._put(Job(record, done))

    def checkpoint(self, record: bytes, done: Done) -> None:
        """Replace the whole journal with one record. Calls `done` as `append` does."""
        self._put(Job(record, done, is_checkpoint=True))

    def stage_checkpoint(self, content: bytes, done: Done) -> None:
        """Store bytes that the next checkpoint will contain, so that it delays appends less.

        The journal does not change, and later writes do not wait. `done` is called in the event
        loop when there is no reason to delay that checkpoint any longer, or with an error.
        """
        self._put(Job(content, done, is_staged=True))

    def free_space(self) -> int:
        """Return the free disk space in bytes.

        :raises OSError: the directory does not exist any more
        """
        return shutil.disk_usage(self.path.parent).free

    def can_store_checkpoint(self, size: int) -> bool:
        """Whether a checkpoint of `size` bytes fits on the disk now.

        SQLite writes it to the write-ahead log first, and then into the file, where it replaces
        the old data.
        """
        growth = max(size - self.path.stat().st_size, 0)
        return size + growth + size // 64 + _SPARE <= self.free_space()

    async def close(self) -> None:
        """Flush all pending writes, call their `done`, and close the file. Idempotent."""
        self._error = StorageError("The journal is closed. Make a new storage and load it.")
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
        if self._error is None and self._writer is not None:
            self._writer.put(job)
        else:
            job.done(self._error)


def _check_name(parameter: str, name: str) -> None:
    if not isinstance(name, str):
        raise TypeError(f"{parameter} must be a str, not {type(name).__name__}")
    if not 0 < len(name) <= _LONGEST_NAME or not name.isprintable():
        raise InvalidConfig(
            f"{parameter} must have 1 to {_LONGEST_NAME} printable characters, not {name!r}"
        )


# --- the thread that writes ----------------------------------------------------------------------


class Writer:
    """Writes jobs in the order of `put`, until `stop`.

    Any commit may take seconds, during which the event loop must keep sending heartbeats, so a
    thread owns the database. Everything appended during one commit goes into the next (group
    commit), and the event loop wakes once per commit.

    :param loop: the event loop that calls each `done`
    """

    def __init__(self, database: Database, loop: asyncio.AbstractEventLoop) -> None:
        self.loaded: asyncio.Future[Journal | StorageError] = loop.create_future()
        self.stopped: asyncio.Future[None] = loop.create_future()
        self._database = database
        self._loop = loop
        self._stopping = False
        self._error: StorageError | None = None
        """The first error. Every later job fails with it."""
        self._new: deque[Job] = deque()
        """Jobs that are not started yet."""
        self._staging: list[Done] = []
        """What to call when the database has no more steps to make."""
        self._queue: SimpleQueue[Job | None] = SimpleQueue()
        # A daemon thread, because exiting without `close` counts as a crash and must not hang.
        self._thread = threading.Thread(target=self._run, name="wraft-storage-sqlite", daemon=True)
        self._thread.start()

    def put(self, job: Job) -> None:
        """Write a job after all earlier ones.

        Writing starts in the next iteration of the event loop. Any earlier, the thread would
        compete with the caller for the GIL, and delay the messages that the caller is sending.
        """
        self._new.append(job)
        if len(self._new) == 1:
            self._loop.call_soon(self._hand_over)

    @property
    def is_open(self) -> bool:
        """Whether the file is open and `request_stop` was not called."""
        return not self._stopping and not self.stopped.done() and self._database.is_open

    def request_stop(self) -> None:
        """Write all earlier jobs and close the file, without waiting for it."""
        if not self._stopping:
            self._stopping = True
            self._hand_over()
            self._queue.put(None)

    async def stop(self) -> None:
        """Write all earlier jobs, call their `done`, and close the file."""
        self.request_stop()
        if asyncio.get_running_loop() is self._loop:
            await asyncio.shield(self.stopped)
        self._thread.join()

    # --- in the event loop ---------------------------------------------------------------------

    def _hand_over(self) -> None:
        while self._new:
            self._queue.put(self._new.popleft())

    # --- in the thread -------------------------------------------------------------------------

    def _run(self) -> None:
        try:
            journal = self._database.read()
        except Exception as error:  # noqa: BLE001  `load` raises it
            self._call_in_loop(resolve, self.stopped, None)
            self._call_in_loop(resolve, self.loaded, storage_error(error, self._database.path))
        else:
            self._call_in_loop(resolve, self.loaded, journal)
            self._serve()
            self._database.close()
            self._call_in_loop(resolve, self.stopped, None)

    def _serve(self) -> None:
        try:
            self._database.start_writing()
        except Exception as error:  # noqa: BLE001  each `done` receives it
            self._error = storage_error(error, self._database.path)
        while self._write_next():
            while self._step() and self._queue.empty():
                pass
        self._end_staging()

    def _step(self) -> bool:
        """Make one of the commits that can wait. Return whether there may be more."""
        try:
            if self._error is None and self._database.step():
                if self._database.is_wal_long:
                    self._database.merge_wal()
                return True
        except Exception as error:  # noqa: BLE001  each `done` receives it
            self._error = storage_error(error, self._database.path)
        self._end_staging()
        return False

    def _end_staging(self) -> None:
        if self._staging:
            dones, self._staging = self._staging, []
            self._call_in_loop(call_each, dones, self._error)

    def _write_next(self) -> bool:
        """Wait for jobs and write them in one commit. Return whether there may be more.

        While waiting, the thread must hold no reference to an earlier job, whose `done` could keep
        the storage from ever being garbage collected.
        """
        checkpoint: bytes | None = None
        records: list[bytes] = []
        dones: list[Done] = []
        while (job := self._queue.get()) is not None:
            if job.is_staged:
                break
            dones.append(job.done)
            if job.is_checkpoint:
                # It replaces the records before it, so they need not be written.
                checkpoint = job.content
                records = []
            else:
                records.append(job.content)
            if self._queue.empty():
                break
        if dones:
            if self._error is None:
                try:
                    self._database.write(checkpoint, records)
                except Exception as error:  # noqa: BLE001  each `done` receives it
                    self._error = storage_error(error, self._database.path)
            self._call_in_loop(call_each, dones, self._error)
            if self._database.is_wal_long:
                self._database.merge_wal()
        if job is not None and job.is_staged:
            self._staging.append(job.done)
            self._database.stage(job.content)
        return job is not None

    def _call_in_loop(self, callback: Callable[..., None], *arguments: object) -> None:
        try:
            self._loop.call_soon_threadsafe(callback, *arguments)
        except RuntimeError:
            return  # The event loop is closed, so no caller is left.
