"""A simulated storage. Records become durable in order after a delay, and a crash can lose some."""

from collections import deque
from collections.abc import Callable, Iterable
from random import Random
from typing import NamedTuple

from wraft.core import NodeId
from wraft.core._wire.records import (
    CheckpointRecord,
    DigestRecord,
    IdentityRecord,
    Step,
    decode_record,
)
from wraft.core.interfaces import Journal
from wraft.testing._invariants.base import Durable
from wraft.testing._simulation.schedule import Schedule

Done = Callable[[Exception | None], None]

_CHECKPOINT = -1
"""The position of the checkpoint among the records."""


class StorageImage(NamedTuple):
    """A copy of a storage's contents at one moment, including its synced record."""

    records: tuple[bytes, ...]
    checkpoint: bytes | None
    before_checkpoint: tuple[bytes | None, tuple[bytes, ...]] | None
    synced: bytes | None
    unclean_shutdown: bool
    durable: Durable


class SimulatedStorage:
    """One member's journal across all its restarts, with the write methods of a `Storage`.

    :param rng: decides what survives a crash
    """

    def __init__(
        self,
        node_id: NodeId,
        schedule: Schedule,
        rng: Random,
        *,
        may_tear: bool = False,
    ) -> None:
        self.records: list[bytes] = []
        self.durable = Durable(node_id)
        """The state that `records` describe."""
        self.delay: Callable[[], float] | None = None
        """Returns the seconds until a record is durable. If None, records are durable before
        `append` returns, as in localStorage."""
        self.may_tear = may_tear
        self.lossy = False
        """A crash can lose the newest durable records, but no synced record."""
        self.slow = False
        self.stalled = False
        self.full = False
        """Every write fails until the next `load`."""
        self.flipped: tuple[int, bytes] | None = None
        """The position and original content of the record with a flipped bit."""
        self.unclean_shutdown = False
        """A crash may have lost durable records, and no synced record was stored since."""
        self.synced: bytes | None = None
        """The newest synced record."""
        self.checkpoints = 0
        """How many checkpoints became durable."""
        self.torn = 0
        """How many crashes left an incomplete record."""
        self.lost_writes = 0
        """How many records were lost before they were durable."""
        self._schedule = schedule
        self._rng = rng
        self._checkpoint: bytes | None = None
        self._before_checkpoint: tuple[bytes | None, list[bytes]] | None = None
        """The checkpoint and records that the current checkpoint replaced."""
        self._pending: deque[tuple[bytes, Done, bool, bool]] = deque()
        self._last_due = 0.0
        self._crashes = 0

    # --- reading and writing ----------------------------------------------------------------------

    def load(self) -> Journal:
        """Return the journal for a new start. Writes are accepted again."""
        self.full = False
        synced = self.synced if self.lossy else None
        return Journal(
            tuple(self.records), self._checkpoint, self.may_tear, self.unclean_shutdown, synced
        )

    def append(self, record: bytes, done: Done, *, sync: bool = False) -> None:
        self._take(record, done, sync=sync)

    def checkpoint(self, record: bytes, done: Done) -> None:
        self._take(record, done, replaces=True)

    def store(self, record: bytes) -> None:
        """Store a synced record immediately. The member must be stopped."""
        self._store(record, sync=True)

    def drop_last(self) -> None:
        self.records.pop()

    @property
    def pending(self) -> int:
        """How many records are not durable yet."""
        return len(self._pending)

    def _take(
        self, record: bytes, done: Done, *, replaces: bool = False, sync: bool = False
    ) -> None:
        if self.full:
            done(OSError("the simulated storage is full"))
        elif self.delay is None:
            self._store(record, replaces=replaces, sync=sync)
            done(None)
        else:
            self._pending.append((record, done, replaces, sync))
            self._last_due = max(self._last_due, self._schedule.now + self.delay())
            self._schedule.at(self._last_due, self._complete, self._crashes)

    def _complete(self, crashes: int) -> None:
        """Make the oldest pending record durable, unless a crash has dropped it."""
        if crashes == self._crashes:
            record, done, replaces, sync = self._pending.popleft()
            self._store(record, replaces=replaces, sync=sync)
            done(None)

    def _store(self, record: bytes, *, replaces: bool = False, sync: bool = False) -> None:
        decoded = decode_record(record)
        if sync:
            self.synced = record
            self.unclean_shutdown = False
        if replaces:
            assert isinstance(decoded, CheckpointRecord)
            self._before_checkpoint = (self._checkpoint, self.records)
            self.records = []
            self._checkpoint = record
            self.checkpoints += 1
            self.durable.replace(decoded)
            return
        self.records.append(record)
        if isinstance(decoded, Step):
            self.durable.add(decoded)
        else:
            assert isinstance(decoded, IdentityRecord | DigestRecord)

    # --- crashes ----------------------------------------------------------------------------------

    def crash(self, *, loses_records: bool = False) -> None:
        """Drop the pending records, except for a random prefix, which silently becomes durable.

        :param loses_records: also lose some durable records, and report it at the next `load`
        """
        self._crashes += 1
        self._drop_pending()
        if loses_records:
            self._lose_records()

    def _drop_pending(self) -> None:
        for _ in range(self._rng.randint(0, len(self._pending))):
            record, _, replaces, sync = self._pending.popleft()
            self._store(record, replaces=replaces, sync=sync)
        self.lost_writes += len(self._pending)
        if self._pending and self.may_tear and self._rng.random() < 0.7:
            record, _, replaces, _ = self._pending[0]
            if not replaces:  # Checkpoints are atomic.
                self.records.append(record[: self._rng.randrange(len(record))])
                self.torn += 1
        self._pending.clear()

    def _lose_records(self) -> None:
        """Lose a random tail, possibly including the checkpoint, but keep the member's identity."""
        rng = self._rng
        self.unclean_shutdown = True
        if self._before_checkpoint is not None and rng.random() < 0.3:
            self._checkpoint, self.records = self._before_checkpoint
            self._before_checkpoint = None
        first = 1 if self._checkpoint is None else 0
        some = int(rng.expovariate(1 / 5))
        left = len(self.records) - some if rng.random() < 0.6 else rng.randint(0, len(self.records))
        del self.records[max(left, first) :]
        self.durable.lose(self._checkpoint, self.records)

    # --- images -----------------------------------------------------------------------------------

    def image(self) -> StorageImage:
        """Copy everything that is durable now."""
        before = self._before_checkpoint
        return StorageImage(
            tuple(self.records),
            self._checkpoint,
            None if before is None else (before[0], tuple(before[1])),
            self.synced,
            self.unclean_shutdown,
            self.durable.image(),
        )

    def restore(self, image: StorageImage) -> None:
        """Roll the storage back to an image. The member must be stopped."""
        before = image.before_checkpoint
        self.records = list(image.records)
        self._checkpoint = image.checkpoint
        self._before_checkpoint = None if before is None else (before[0], list(before[1]))
        self.synced = image.synced
        self.unclean_shutdown = image.unclean_shutdown
        self.durable.restore(image.durable)

    # --- bit flips --------------------------------------------------------------------------------

    def flip_bit(self, rng: Random) -> None:
        """Flip a random bit in a record; the member must be stopped.

        The last record of a storage that can tear is exempt: damage there looks like a torn write,
        so the member could not tell whether the record was acknowledged.
        """
        records = self.records[:-1] if self.may_tear else self.records
        positions = list(range(len(records)))
        if self._checkpoint is not None:
            positions.append(_CHECKPOINT)
        if self.flipped is not None or not positions:
            return
        position = rng.choice(positions)
        record = self.records[position] if position != _CHECKPOINT else self._checkpoint
        assert record is not None
        damaged = bytearray(record)
        damaged[rng.randrange(len(record))] ^= 1 << rng.randrange(8)
        self.flipped = (position, record)
        self._put(position, bytes(damaged))

    @property
    def flipped_name(self) -> str:
        """The name by which an error message must refer to the damaged record."""
        assert self.flipped is not None
        position = self.flipped[0]
        return "the checkpoint" if position == _CHECKPOINT else f"record {position + 1} "

    def repair(self) -> None:
        """Undo `flip_bit`."""
        if self.flipped is not None:
            self._put(*self.flipped)
            self.flipped = None

    def _put(self, position: int, record: bytes) -> None:
        if position == _CHECKPOINT:
            self._checkpoint = record
        else:
            self.records[position] = record


class SimulatedQueueStorage:
    """A `QueueStorage` in memory, which outlives its member."""

    def __init__(self) -> None:
        self.lossy = False
        self._records: dict[int, bytes] = {}
        self._changes: list[tuple[int, bytes | None]] = []
        """An undo log, with the number and the previous record for each change."""

    def items(self) -> Iterable[tuple[int, bytes]]:
        return self._records.items()

    def __setitem__(self, number: int, record: bytes) -> None:
        self._changes.append((number, self._records.get(number)))
        self._records[number] = record

    def __delitem__(self, number: int) -> None:
        self._changes.append((number, self._records.pop(number)))

    def take_back(self, count: int) -> list[int]:
        """Undo the last `count` changes, and return the numbers of the records that are lost."""
        lost = []
        for number, record in reversed(self._changes[len(self._changes) - count :]):
            if record is None:
                del self._records[number]
                lost.append(number)
            else:
                self._records[number] = record
        self._changes.clear()
        return lost
