"""The errors of this package. Calls can also raise errors from wraft.core, such as `NoLeader`."""

from wraft.core import RaftError


class Conflict(RaftError):
    """The key has a different revision, so nothing was changed. Read it again and retry."""


class LockLost(RaftError):
    """The lock was lost before the end of the block, so another program may hold it.

    For a queue item, this is also raised if the cluster did not confirm the item's removal.

    :param claim: the `Lock` or `TakenItem` that was lost
    """

    def __init__(self, message: str, claim: object) -> None:
        super().__init__(message)
        self.claim = claim
