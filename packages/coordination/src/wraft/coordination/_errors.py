"""The errors of this package. Calls can also raise errors from wraft.core, such as `NoLeader`."""

from wraft.core import RaftError


class CoordinationError(Exception):
    """The base class of this package's errors."""


class Conflict(CoordinationError):
    """A write's condition was false, so nothing was changed. Read the key again and retry."""


class PermissionDenied(CoordinationError, RaftError):
    """The client's token lacks a required right, so nothing was read or changed.

    The message names the missing right. The client remains usable.
    """


class LeaseLost(CoordinationError):
    """A lease was not renewed in time, so everything attached to it is gone."""


class LockLost(LeaseLost):
    """The lock was lost before the end of the block, so another program may hold it.

    For a queue item, this is also raised if the cluster did not confirm the item's removal.

    :param claim: the `Lock` or `TakenItem` that was lost
    """

    def __init__(self, message: str, claim: object) -> None:
        super().__init__(message)
        self.claim = claim


class Compacted(CoordinationError):
    """A watch cannot continue without missing changes.

    Either the changes were compacted away, or the cluster was restored from a backup; the message
    says which. Read the keys again with `Cluster.entries`, and start a new watch after that
    revision.
    """
