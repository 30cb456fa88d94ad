"""The errors of this package. Calls also raise those of wraft.core: `NoLeader`, for example."""

from __future__ import annotations

from wraft.core import RaftError


class CoordinationError(Exception):
    """All errors of this package."""


class Conflict(CoordinationError):
    """The condition of a write was false, so nothing was changed. Read again, and repeat it."""


class PermissionDenied(CoordinationError, RaftError):
    """The token of this client lacks a right, so nothing was read or changed.

    The message names the right. Other calls of the client go on.
    """


class LeaseLost(CoordinationError):
    """A lease was not renewed in time, so what belonged to it is gone."""


class LockLost(LeaseLost):
    """The lock was lost before the end of the block: others may have it.

    For an item of a queue also: the cluster has not confirmed that the item is removed.

    :param claim: the `Lock` or `TakenItem` that was lost
    """

    def __init__(self, message: str, claim: object) -> None:
        super().__init__(message)
        self.claim = claim


class Compacted(CoordinationError):
    """A watch cannot go on without a gap. The message says why.

    The cluster keeps only the latest changes, or it has continued from a backup. Read the keys
    again with `Cluster.entries`, and start a watch after its revision.
    """


class MirrorStopped(CoordinationError):
    """A mirror cannot follow the changes, so its values may be wrong. The message says why."""
