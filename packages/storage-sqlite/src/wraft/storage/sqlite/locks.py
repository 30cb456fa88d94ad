"""Exclusive locks on files: for one process, and for one storage in it."""

import fcntl
import os
from pathlib import Path

from wraft.storage.sqlite.error_mapping import in_use

_held: "set[ProcessLock]" = set()


class ProcessLock:
    """Locks a file for this process and none of its children, until `release` or its end.

    `flock` locks an open file, and a forked child has all open files of its parent. A pool of
    worker processes would so keep the lock after its parent has ended. Therefore a child first
    closes them.

    :param create: create the file if it does not exist
    :raises BlockingIOError: another process has locked the file, or this one by another object
    :raises OSError: the file cannot be opened for writing
    """

    __slots__ = ("file",)

    def __init__(self, path: Path, *, create: bool = False) -> None:
        flags = os.O_RDWR | os.O_CLOEXEC | (os.O_CREAT if create else 0)
        self.file = os.open(path, flags, 0o600)
        """The file descriptor. To close it would release the lock."""
        try:
            fcntl.flock(self.file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BaseException:
            os.close(self.file)
            raise
        _held.add(self)

    @property
    def is_held(self) -> bool:
        """Whether this process has the lock: not after `release`, and not in a forked child."""
        return self in _held

    def release(self) -> None:
        """Release the lock. Has no effect if it is not held."""
        if self in _held:
            _held.remove(self)
            # Not only close: a child that is being started may still have the file open.
            fcntl.flock(self.file, fcntl.LOCK_UN)
            os.close(self.file)


def _close_in_child() -> None:
    while _held:
        os.close(_held.pop().file)


os.register_at_fork(after_in_child=_close_in_child)

_locked: set[tuple[int, int]] = set()
"""Device and inode of each file that this process has locked."""


class FileLock:
    """Locks a journal file for one storage, until `release` or until the process ends.

    SQLite's own lock is not enough. This package reads the file before SQLite opens it, and closing
    a file removes all POSIX locks that the process has on it (`fcntl`). So this lock is a
    `ProcessLock`, and a set of inodes for other storages in the same process.

    The lock belongs to the inode, so all links to the file are locked as well.

    :raises StorageInUse: another storage holds the lock
    :raises OSError: the file cannot be opened for writing
    """

    __slots__ = ("_lock", "_path", "inode")

    def __init__(self, path: Path) -> None:
        self._path = path
        self.inode = _inode(path)
        if self.inode in _locked:
            raise in_use(path)
        try:
            self._lock = ProcessLock(path)
        except BlockingIOError:
            raise in_use(path) from None
        _locked.add(self.inode)

    @property
    def file(self) -> int:
        """The file descriptor. To close it would release the lock."""
        return self._lock.file

    @property
    def is_held(self) -> bool:
        """See `ProcessLock`."""
        return self._lock.is_held

    def is_valid(self) -> bool:
        """Whether this process has the lock, and the path still leads to the locked file."""
        try:
            return self._lock.is_held and _inode(self._path) == self.inode
        except OSError:
            return False

    def release(self) -> None:
        """Release the lock. Call it once, after SQLite has closed the file."""
        _locked.discard(self.inode)
        self._lock.release()


def _inode(path: Path) -> tuple[int, int]:
    found = path.stat()
    return found.st_dev, found.st_ino
