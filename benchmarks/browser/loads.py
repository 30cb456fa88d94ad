"""The loads that are measured. Their names are stored in results."""

from typing import Final

from msgspec import Struct

from wraft.transport.common import Durability

COMMAND_BYTES: Final = 60
MANY: Final = 256
BATCH: Final = 128
"""Writes per message of the limit, when many are outstanding."""


class Load(Struct, frozen=True):
    """A closed loop in the window of the leader, or of a follower."""

    name: str
    outstanding: int
    follower: bool = False
    reads: float = 0.0
    """The share of operations that are reads, 0 to 1."""
    bulk: bool = False
    """Ours proposes each `batch` in one call."""
    durability: Durability = Durability.BROWSER

    @property
    def has_limit(self) -> bool:
        """Whether the limit can run it. The limit has no reads, and always sends in bulk."""
        return not self.reads and not self.bulk

    @property
    def batch(self) -> int:
        """Writes per message of the limit."""
        return min(self.outstanding, BATCH)


ONE: Final = Load("one, leader", 1)
ONE_FOLLOWER: Final = Load("one, follower", 1, follower=True)
ONE_MIXED: Final = Load("one, half reads", 1, reads=0.5)
MANY_WRITES: Final = Load("256, leader", MANY)
MANY_FOLLOWER: Final = Load("256, follower", MANY, follower=True)
MANY_MIXED: Final = Load("256, half reads", MANY, reads=0.5)
MANY_IN_BULK: Final = Load("256, propose_many", MANY, bulk=True)
ONE_DISK: Final = Load("one, IndexedDB", 1, durability=Durability.DISK)
MANY_DISK: Final = Load("256, IndexedDB", MANY, durability=Durability.DISK)

LOADS: Final = (ONE, ONE_FOLLOWER, ONE_MIXED, MANY_WRITES, MANY_IN_BULK, MANY_FOLLOWER, MANY_MIXED)
"""Those of a cluster that stores in localStorage."""
DISK_LOADS: Final = (ONE_DISK, MANY_DISK)
