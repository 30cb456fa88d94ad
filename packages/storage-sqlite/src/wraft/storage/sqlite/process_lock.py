"""An exclusive lock on a file, which belongs to one process and none of its children.

`flock` locks an open file, and a forked child has all open files of its parent. A pool of worker
processes would so keep the lock after its parent has ended. Therefore a child first closes them.
"""

import fcntl
import os
from pathlib import Path

_held: "set[ProcessLock]" = set()


class ProcessLock:
    """Holds the lock until `release`, or until the process ends.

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
