"""The errors of this package. Calls also raise those of wraft.core: `NoLeader`, for example."""

from __future__ import annotations


class CoordinationError(Exception):
    """All errors of this package."""


class Conflict(CoordinationError):
    """The condition of a write was false, so nothing was changed. Read again, and repeat it."""


class LeaseLost(CoordinationError):
    """A lease was not renewed in time, so what belonged to it is gone."""


class LockLost(LeaseLost):
    """The lock was lost before the end of the block: others may have it.

    :param claim: the `Lock` or `TakenItem` that was lost
    """

    def __init__(self, message: str, claim: object) -> None:
        super().__init__(message)
        self.claim = claim


class Compacted(CoordinationError):
    """The history no longer has all changes after the revision at which a watch should start.

    Read the keys again with `Cluster.entries`, and start a watch after its revision.
    """
