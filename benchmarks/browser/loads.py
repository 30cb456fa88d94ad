"""The loads that are measured. Their names are stored in results."""

from typing import Final

from msgspec import Struct

from wraft.transport.common import Durability, Kind

COMMAND_BYTES: Final = 60
MANY: Final = 256
BATCH: Final = 128
"""Writes per message of the limit, when many are outstanding."""


class Setup(Struct, frozen=True):
    """Where a cluster stores its data."""

    durability: Durability
    kind: Kind = Kind.DEVICES


LOCAL_STORAGE: Final = Setup(Durability.BROWSER)
INDEXED_DB: Final = Setup(Durability.DISK)
KEEPER: Final = Setup(Durability.DISK, Kind.KEPT)
SETUPS: Final = (LOCAL_STORAGE, INDEXED_DB, KEEPER)


class Load(Struct, frozen=True):
    """A closed loop in the window of the leader, or of a follower."""

    name: str
    outstanding: int
    follower: bool = False
    reads: float = 0.0
    """The share of operations that are reads, 0 to 1."""
    setup: Setup = LOCAL_STORAGE

    @property
    def has_limit(self) -> bool:
        """Whether the limit can run it. It has no reads or keeper."""
        return not self.reads and self.setup != KEEPER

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
ONE_DISK: Final = Load("one, IndexedDB", 1, setup=INDEXED_DB)
MANY_DISK: Final = Load("256, IndexedDB", MANY, setup=INDEXED_DB)
ONE_KEPT: Final = Load("one, keeper", 1, setup=KEEPER)
MANY_KEPT: Final = Load("256, keeper", MANY, setup=KEEPER)

LOADS: Final = (
    *(ONE, ONE_FOLLOWER, ONE_MIXED, ONE_DISK, ONE_KEPT),
    *(MANY_WRITES, MANY_FOLLOWER, MANY_MIXED, MANY_DISK, MANY_KEPT),
)
