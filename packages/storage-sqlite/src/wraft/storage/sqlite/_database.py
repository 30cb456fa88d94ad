"""An open journal file: read once, then written in commits.

All calls block. Only one thread at a time may use a `Database`.
"""

import atexit
import ctypes
import os
import secrets
import sqlite3
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path

import filelock

from wraft.core import Journal, StorageError
from wraft.storage.sqlite._journal import (
    ROWS,
    check_header,
    create_journal,
    in_use,
    insert_records,
    read_journal,
    read_member,
    translated,
    write_checkpoint,
)
from wraft.storage.sqlite._staging import (
    StagedCheckpoint,
    clear_spare_tables,
    drop_spare_tables,
    spare_tables,
)
from wraft.storage.sqlite.integrity import DamageFound, check_wal, inode

_WAL_LIMIT = 4 * 1024 * 1024
"""SQLite truncates a longer write-ahead log (WAL) to this many bytes."""

LONG_WAL = 3 * 1024 * 1024
"""The write-ahead log is merged into the file after about this many bytes.

This is below `_WAL_LIMIT` so that the WAL is rarely truncated, because a commit that extends the
WAL takes twice as long as one that overwrites part of it.
"""

_FRAME = 4096 + 24
"""The minimum that a commit adds to the WAL: one page and its header."""


_connections: set[sqlite3.Connection] = set()
"""All open connections in this process."""


class Database:
    """The journal in the file `path`, locked for this object. Creates the file if there is none.

    :param node_id: the member's id, or None for the stored one (a random one in a new file)
    :raises StorageError: the file cannot be used. Nothing was changed
    """

    def __init__(self, path: Path, cluster_name: str, node_id: str | None) -> None:
        self.path = path
        self._wal = path.with_name(f"{path.name}-wal")
        self._wal_path = str(self._wal)  # Converting a Path would add two calls to each commit.
        self._last = 0
        """The number of the newest record."""
        self._wal_size = 0
        """About how many bytes the WAL has grown since it was last merged."""
        self._staged: StagedCheckpoint | None = None
        self._steps: Iterator[int] | None = None
        """The remaining commits of `step`."""
        with translated(path):
            if not path.exists():
                create_journal(path, cluster_name, node_id or secrets.token_hex(8))
            self._lock = JournalLock(path)
        try:
            with translated(path):
                check_header(path)
                self._needs_wal = self._wal.exists()
                """Whether the WAL may hold commits that are not in the file."""
                check_wal(self._wal)
                self._connection = _connect(path)
        except BaseException:
            self._lock.release()
            raise
        try:
            with translated(path):
                self.node_id = read_member(self._connection, path, cluster_name, node_id)
                self._check_wal_exists()
        except BaseException:
            self._release()
            raise

    def read(self) -> Journal:
        """Read and check the whole journal. After an error, the file is closed.

        :raises JournalDamaged: data is missing or changed
        :raises StorageError: the file cannot be read
        """
        try:
            with translated(self.path):
                journal, self._last = read_journal(self._connection)
        except BaseException:
            self._release()
            raise
        return journal

    def start_writing(self) -> None:
        """Mark the member as running, after which a missing write-ahead log is an error.

        Also empties the WAL, so that no stale frames follow the new ones.

        :raises sqlite3.Error: the file cannot be written
        """
        self._needs_wal = True
        self._connection.execute("UPDATE life SET running = 1 WHERE NOT running")
        self._connection.execute("PRAGMA wal_checkpoint(TRUNCATE)").fetchall()
        if spare_tables(self._connection):
            self._steps = clear_spare_tables(self._connection)

    def write(self, checkpoint: bytes | None, records: Sequence[bytes]) -> None:
        """Write a checkpoint, if given, and then records, in one durable commit.

        :raises StorageError, sqlite3.Error: nothing of it is stored
        """
        self._require_files()
        if checkpoint is None and len(records) <= ROWS:
            # One statement is its own transaction, without BEGIN and COMMIT.
            insert_records(self._connection, self._last + 1, records)
        else:
            self._write_transaction(checkpoint, records)
        self._last += len(records)
        self._wal_size += _FRAME + sum(map(len, records))

    def stage(self, content: bytes) -> None:
        """Let `step` store bytes that the next checkpoint will probably contain."""
        self._staged = StagedCheckpoint(self._connection, self._last, content)
        self._steps = self._staged.store()

    def step(self) -> bool:
        """Make a short commit that leaves the journal as it is. Return False if none is left.

        :raises StorageError, sqlite3.Error: the file cannot be written
        """
        if self._steps is None:
            return False
        self._require_files()
        if (size := next(self._steps, None)) is None:
            self._steps = None
            return False
        self._wal_size += _FRAME + size
        return True

    def _require_files(self) -> None:
        # Use `access` rather than `stat` for the WAL. Since Linux 6.13, reading a file's times
        # makes its next write store a precise timestamp, which costs some file systems an extra
        # write per commit.
        if not self._lock.is_valid() or not os.access(self._wal_path, os.F_OK):
            raise StorageError(
                f"The journal {self.path} or its -wal was removed or replaced, so this member "
                "has stopped writing. Put the files back, or start again as a new member."
            )

    @property
    def is_open(self) -> bool:
        """Whether the file is open here: not after `close`, and not in a forked child."""
        return self._lock.is_held

    @property
    def is_wal_long(self) -> bool:
        """Whether `merge_wal` is due."""
        return self._wal_size >= LONG_WAL

    def merge_wal(self) -> None:
        """Copy the write-ahead log into the file, so that the next commit overwrites the WAL.

        This takes several fsyncs. An error loses nothing: the WAL grows until the
        next attempt, or until a commit finds the disk full.
        """
        with suppress(sqlite3.Error):
            rows = self._connection.execute("PRAGMA wal_checkpoint(PASSIVE)").fetchall()
            for is_busy, frames, merged_frames in rows:
                if not is_busy and merged_frames == frames:
                    self._wal_size = 0

    def close(self) -> None:
        """Mark the member as stopped, and close the file."""
        with suppress(sqlite3.Error):
            if self._lock.is_valid():
                self._connection.execute("UPDATE life SET running = 0 WHERE running")
                self._needs_wal = False
        self._release()

    def _release(self) -> None:
        if not self.is_open:
            return
        try:
            with suppress(sqlite3.Error):
                # SQLite merges the WAL into the file and removes it.
                self._connection.close()
            _connections.discard(self._connection)
            if self._needs_wal and self._lock.is_valid():
                with suppress(OSError):
                    # The file still says that a WAL is needed. An empty one satisfies that.
                    self._wal.touch(0o600)
        finally:
            self._lock.release()

    def _write_transaction(self, checkpoint: bytes | None, records: Sequence[bytes]) -> None:
        connection = self._connection
        connection.execute("BEGIN IMMEDIATE")
        try:
            last = self._last if checkpoint is None else self._write_checkpoint(checkpoint)
            insert_records(connection, last + 1, records)
            connection.execute("COMMIT")
        except BaseException:
            if connection.in_transaction:
                connection.execute("ROLLBACK")
            raise
        self._last = last

    def _write_checkpoint(self, checkpoint: bytes) -> int:
        """Return the number after which the following records begin."""
        staged, self._staged, self._steps = self._staged, None, None
        if staged is None or (offset := staged.find_in(checkpoint)) is None:
            drop_spare_tables(self._connection)
            write_checkpoint(self._connection, self._last, checkpoint)
            self._wal_size += len(checkpoint)
            return self._last
        staged.complete(checkpoint, offset)
        self._steps = clear_spare_tables(self._connection)
        return staged.covers

    def _check_wal_exists(self) -> None:
        rows = self._connection.execute("SELECT running FROM life").fetchall()
        if rows not in ([(0,)], [(1,)]):
            raise DamageFound("it does not say whether its member runs")
        if rows == [(1,)] and not self._needs_wal:
            raise DamageFound(
                f"{self._wal.name} is missing. It has the newest records, because the member was "
                "killed. Put it back beside the file. If another program has opened the file since "
                "then, it has merged them: see the README"
            )


def _connect(path: Path) -> sqlite3.Connection:
    connection = sqlite3.connect(
        path, timeout=0, isolation_level=None, check_same_thread=False, cached_statements=256
    )
    try:
        # Exclusive before the first access: then SQLite needs no shared memory file.
        connection.execute("PRAGMA locking_mode = EXCLUSIVE")
        (mode,) = connection.execute("PRAGMA journal_mode = WAL").fetchone()
        if mode != "wal":
            raise DamageFound(f"SQLite uses journal mode {mode}, not wal")
        connection.execute("PRAGMA synchronous = FULL")
        # On macOS, `fsync` leaves the data in the drive's cache. Other systems ignore this.
        connection.execute("PRAGMA fullfsync = ON")
        connection.execute(f"PRAGMA journal_size_limit = {_WAL_LIMIT}")
        # Otherwise SQLite would merge the WAL in the middle of some commit.
        connection.execute("PRAGMA wal_autocheckpoint = 0")
        # Some builds would overwrite everything that a checkpoint replaces, doubling its time.
        connection.execute("PRAGMA secure_delete = FAST")
        connection.execute("PRAGMA trusted_schema = OFF")
        connection.execute("BEGIN IMMEDIATE")
        connection.execute("ROLLBACK")
    except BaseException:
        connection.close()
        raise
    _connections.add(connection)
    return connection


def _leave_open() -> None:
    """Keep Python from closing the connections when it exits, by leaking a reference to each.

    Closing one removes its WAL. In a forked child, the parent is still writing that. Otherwise the
    file may still say that it needs one, and would count as damaged.
    """
    while _connections:
        ctypes.pythonapi.Py_IncRef(ctypes.py_object(_connections.pop()))


atexit.register(_leave_open)
if hasattr(os, "register_at_fork"):  # not on Windows
    os.register_at_fork(after_in_child=_leave_open)


# --- the lock that gives a file to one storage at a time -----------------------------------------

_locked: set[tuple[int, int]] = set()
"""Device and inode of each journal that this process has locked."""


class JournalLock:
    """Locks a journal for one storage, until `release` or until the process ends.

    SQLite's own lock is not enough, because this package reads the file before SQLite opens it. We
    therefore lock a separate `-lock` file next to the journal. A forked child does not hold it.

    Closing a file releases all of the process's POSIX locks on it, including SQLite's, so no
    other storage in this process may read the journal, not even through a hard link.

    :raises StorageInUse: another storage holds the lock
    :raises OSError: the journal does not exist, or the lock file cannot be written
    """

    def __init__(self, path: Path) -> None:
        self._path = str(path)
        self._inode = inode(self._path)
        if self._inode in _locked:
            raise in_use(path)
        # Another thread releases it. A soft lock would outlast a killed process.
        self._lock = filelock.FileLock(
            f"{path}-lock", mode=0o600, thread_local=False, fallback_to_soft=False
        )
        try:
            self._lock.acquire(blocking=False)
        except filelock.Timeout:
            raise in_use(path) from None
        _locked.add(self._inode)

    @property
    def is_held(self) -> bool:
        """Whether this process has the lock: not after `release`, and not in a forked child."""
        return self._lock.is_locked

    def is_valid(self) -> bool:
        """Whether this process has the lock, and the path still leads to the same journal."""
        try:
            return self._lock.is_locked and inode(self._path) == self._inode
        except OSError:
            return False

    def release(self) -> None:
        """Release the lock. Call it once, after SQLite has closed the file."""
        _locked.discard(self._inode)
        self._lock.release()
