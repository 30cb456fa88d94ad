"""Writes the journal of a running member, and decides when to compact it into a snapshot.

A snapshot takes time, because the whole state must be encoded and stored. But without snapshots,
the storage fills up and a restart has more entries to replay.
"""

from collections.abc import Callable
from math import ceil
from typing import Final, Protocol, TypeAlias, runtime_checkable
from zlib import crc32

from wraft.core._config import SNAPSHOT_BYTES, TRAILING_BYTES, Config
from wraft.core._consensus.effects import Checkpoint, Write
from wraft.core._consensus.log import Restored
from wraft.core._journal.records import checkpoint_record, synced_record, write_record
from wraft.core._state_machine import StateMachine
from wraft.core._types import Index, NodeId, Term, WriteId
from wraft.core._values import Digest
from wraft.core._wire.records import DigestRecord, Incarnation, encode_record
from wraft.core.errors import StorageFailed
from wraft.core.interfaces import BoundedStorage

Done: TypeAlias = Callable[[Exception | None], None]


class LoadedStorage(Protocol):
    """The part of a `Storage` that a running member uses."""

    def append(self, record: bytes, done: Done, *, sync: bool) -> None:
        """See `Storage.append`."""

    def checkpoint(self, record: bytes, done: Done) -> None:
        """See `Storage.checkpoint`."""


@runtime_checkable
class _StagingStorage(Protocol):
    def stage_checkpoint(self, content: bytes, done: Done) -> None:
        """See `SqliteStorage.stage_checkpoint`."""


class JournalWriter:
    """Numbers the records and passes them to the storage."""

    def __init__(self, config: Config, restored: Restored, storage: LoadedStorage) -> None:
        limited = storage if isinstance(storage, BoundedStorage) else None
        self.compaction = Compaction(config, restored, limited)
        self.durable_snapshot_index = self.compaction.snapshot_index
        """The last entry in the latest snapshot that the storage has confirmed."""
        self.unreported_write: WriteId = 0
        """A durable write that nothing is waiting for, which the next step will report."""
        self.digest_index: Index = 0 if restored.digest is None else restored.digest.index
        """The last entry that the latest digest covers."""
        self._node_id = restored.node_id
        self._sequence = restored.sequence
        self._storage = storage

    def write(self, write: Write | Checkpoint, done: Done) -> None:
        """Store a write; `done` is called as by `Storage.append`."""
        if isinstance(write, Checkpoint):
            self._replace(write, done)
            return
        self._sequence += 1
        record = write_record(self._sequence, write)
        self.compaction.on_record(len(record))
        self._append(record, done, sync=write.sync)

    def stage(self, data: bytes, done: Done) -> bool:
        """Let the storage store a snapshot ahead of its checkpoint. Return whether it can."""
        if not isinstance(self._storage, _StagingStorage):
            return False
        self._storage.stage_checkpoint(data, done)
        return True

    def write_incarnation(self, term: Term, voted_for: NodeId | None, new: Incarnation) -> None:
        """Store a new incarnation, term or vote, without waiting for the write."""
        self._sequence += 1
        record = synced_record(self._sequence, term, voted_for, new)
        self._append(record, lambda _: None, sync=True)

    def write_digest(self, index: Index, digest: Digest, done: Done) -> None:
        """Store the digest of the state after entry `index`."""
        self._sequence += 1
        self.digest_index = index
        parts = digest.recorded_parts()
        failed_count = digest.failed_count
        record = encode_record(
            DigestRecord(
                sequence=self._sequence, index=index, parts=parts, failed_count=failed_count
            )
        )
        self.compaction.on_record(len(record))
        self._append(record, done, sync=False)

    def _append(self, record: bytes, done: Done, *, sync: bool) -> None:
        try:
            self._storage.append(record, done, sync=sync)
        except Exception as error:
            raise write_raised("append", error) from error

    def _replace(self, checkpoint: Checkpoint, done: Done) -> None:
        if checkpoint.sync:
            # A storage may keep synced records in a safer place than checkpoints.
            self.write_incarnation(checkpoint.term, checkpoint.voted_for, checkpoint.incarnation)
        self._sequence += 1
        record = checkpoint_record(self._sequence, self._node_id, checkpoint)
        self.compaction.on_checkpoint(len(record), checkpoint.snapshot.index)
        try:
            self._storage.checkpoint(record, done)
        except Exception as error:
            raise write_raised("checkpoint", error) from error


def write_raised(method: str, error: Exception) -> StorageFailed:
    """Return the error for a storage whose `append` or `checkpoint` has raised."""
    return StorageFailed(f"the storage's {method} raised {error!r} instead of calling done(error)")


_CHECK_INTERVAL: Final = 32 * 1024
"""Check the storage's free space each time the journal has grown by this many bytes."""

ORDINARY_SECONDS: Final = 0.0001
"""The time that an ordinary command may take. The journal's size bounds the replay of these."""

_SLOW_SECONDS_PER_BYTE: Final = 0.1 / 2**20
"""Time beyond that triggers a snapshot at 0.1 s per MiB of the last one, with a minimum of 0.1 s.
Decoding a MiB can take that long, and the ratio limits how much slow commands cause to be
written."""

_SLOW_SNAPSHOT_SHARE: Final = 0.05
"""Such snapshots add at most this share to the time of the slow commands, which may already be
overloading the member. Refusals cannot simply be exempt, because a replay repeats them."""


def threshold_factor(node_id: NodeId) -> float:
    """Return the factor by which a member scales its snapshot thresholds, between 0.75 and 1.

    All members apply the same entries, so with equal thresholds they would all be busy taking
    snapshots at the same time.
    """
    return 1 - crc32(node_id.encode()) / 2**34


class SnapshotFailed(Exception):
    """A snapshot is impossible right now. The member continues, and keeps its log."""


class Compaction:
    """Tracks the journal's growth since its last checkpoint.

    :param storage: the member's storage, if its size is limited
    """

    def __init__(
        self, config: Config, restored: Restored, storage: BoundedStorage | None = None
    ) -> None:
        self.snapshot_index = 0 if restored.snapshot is None else restored.snapshot.index
        self.error: str | None = None
        """Why the latest attempt to take a snapshot failed, or None."""
        self._record_bytes = restored.record_bytes
        self._checkpoint_bytes = restored.checkpoint_bytes
        self._factor = threshold_factor(restored.node_id)
        self._max_entries = ceil(config.snapshot_entries * self._factor)
        self._max_bytes = max(SNAPSHOT_BYTES, self._checkpoint_bytes) * self._factor
        self._storage = storage
        self._is_short_of_space = False
        self._checked_at = 0
        self._postponed_at = 0
        """The journal's size at the latest attempt to take a snapshot, or 0."""
        self.is_requested = False
        """Whether an operator or the algorithm wants a snapshot, even if none is due."""
        self.is_slow = False
        """Whether the entries since the latest snapshot would make a replay too slow."""
        self.snapshot_seconds = 0.0
        """How long the latest snapshot took. The driver measures it."""
        self.keeper_limit = 0
        """The keepers' size limit, or 0. They have room for a log of half that size."""
        self._slow_seconds = 0.0

    def on_record(self, size: int) -> None:
        self._record_bytes += size

    def on_slow_entry(self, seconds: float, commands: int) -> None:
        """Note an entry that took longer than `ORDINARY_SECONDS`, as it would on replay."""
        self._slow_seconds += max(0.0, seconds - commands * ORDINARY_SECONDS)
        size = max(2**20, self._checkpoint_bytes) * self._factor
        limit = max(size * _SLOW_SECONDS_PER_BYTE, self.snapshot_seconds / _SLOW_SNAPSHOT_SHARE)
        self.is_slow = self._slow_seconds >= limit

    def on_checkpoint(self, size: int, snapshot_index: Index) -> None:
        self.snapshot_index = snapshot_index
        self.error = None
        self._record_bytes = 0
        self._checkpoint_bytes = size
        self._max_bytes = max(SNAPSHOT_BYTES, size) * self._factor
        self._checked_at = self._postponed_at = 0
        self._is_short_of_space = False
        self.is_slow = False
        self._slow_seconds = 0.0

    def is_due(self, applied_index: Index) -> bool:
        """Whether to take a snapshot of the state at `applied_index`."""
        grown = self._record_bytes - self._postponed_at
        if (
            (applied_index - self.snapshot_index >= self._max_entries and not self._postponed_at)
            or grown >= self._max_bytes
            or (self.keeper_limit and grown >= max(SNAPSHOT_BYTES, self.keeper_limit // 2))
            or self.is_slow
            or (self._storage is not None and self._needs_space(self._storage, grown))
        ):
            return applied_index > self.snapshot_index
        return False

    def resume(self) -> None:
        """Note that the result of `take_snapshot` was discarded, so that another one is due."""
        self._postponed_at = 0

    def take_snapshot(self, machine: StateMachine, data: bytes = b"") -> bytes:
        """Return the serialized state, which is `data` if that is given.

        Even if this fails, the next snapshot is due only once the journal has grown as much again.

        :raises SnapshotFailed: the state cannot be saved, or the storage has no space for it
        """
        self._postponed_at = self._record_bytes
        self.is_slow = False
        self._slow_seconds = 0.0
        try:
            data = data or machine.snapshot(with_evidence=True)
        except Exception as error:  # The user's code.
            reason = machine.unstorable or f"the state cannot be saved: {error!r}"
            raise SnapshotFailed(reason) from error
        # The checkpoint also contains the latest entries.
        size = len(data) + min(self._record_bytes, TRAILING_BYTES) + _CHECK_INTERVAL
        if self._storage is not None and not _ask(self._storage.can_store_checkpoint, size):
            raise SnapshotFailed(f"the storage has no space for a snapshot of {len(data)} bytes")
        return data

    def _needs_space(self, storage: BoundedStorage, grown: int) -> bool:
        """Whether space is running low. The next checkpoint must fit next to the old journal."""
        if self._record_bytes - self._checked_at >= _CHECK_INTERVAL:
            self._checked_at = self._record_bytes
            free = _ask(storage.free_space)
            needed = max(2 * self._checkpoint_bytes, SNAPSHOT_BYTES)
            self._is_short_of_space = free is not None and free < needed
        return self._is_short_of_space and grown >= max(
            _CHECK_INTERVAL, self._checkpoint_bytes // 4
        )


def _ask[T](method: Callable[..., T], *arguments: object) -> T:
    """Call a method of a `BoundedStorage`."""
    try:
        return method(*arguments)
    except Exception as error:
        raise StorageFailed(f"the storage cannot report its free space: {error!r}") from error
