"""The lock that gives a journal file to one storage at a time."""

from pathlib import Path

import filelock

from wraft.storage.sqlite.error_mapping import in_use

_locked: set[tuple[int, int]] = set()
"""Device and inode of each journal that this process has locked."""


class JournalLock:
    """Locks a journal for one storage, until `release` or until the process ends.

    SQLite's own lock is not enough, because this package reads the file before SQLite opens it. So
    a file beside the journal is locked, whose name ends with `-lock`. A forked child does not hold
    that lock.

    Closing a file removes all POSIX locks that the process has on it, also those of SQLite. So no
    other storage of this process may read the journal, not even through a hard link.

    :raises StorageInUse: another storage holds the lock
    :raises OSError: the journal does not exist, or the lock file cannot be written
    """

    __slots__ = ("_inode", "_lock", "_path")

    def __init__(self, path: Path) -> None:
        self._path = path
        self._inode = _inode(path)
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
            return self._lock.is_locked and _inode(self._path) == self._inode
        except OSError:
            return False

    def release(self) -> None:
        """Release the lock. Call it once, after SQLite has closed the file."""
        _locked.discard(self._inode)
        self._lock.release()


def _inode(path: Path) -> tuple[int, int]:
    found = path.stat()
    return found.st_dev, found.st_ino
