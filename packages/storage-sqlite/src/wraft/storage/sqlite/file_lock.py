"""An exclusive lock on the journal file, for one storage in one process.

SQLite's own lock is not enough. This package reads the file before SQLite opens it, and closing a
file removes all POSIX locks that the process has on it (`fcntl`). So this lock is a `ProcessLock`,
and a set of inodes for other storages in the same process.
"""

from pathlib import Path

from wraft.storage.sqlite.error_mapping import in_use
from wraft.storage.sqlite.process_lock import ProcessLock

_locked: set[tuple[int, int]] = set()
"""Device and inode of each file that this process has locked."""


class FileLock:
    """Holds the lock until `release`, or until the process ends.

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
