"""Decides when a member takes its next snapshot, which replaces its journal.

A snapshot costs the time to encode and store the whole state. Without one the storage fills up, and
a restart has more log to apply.
"""

from math import ceil
from typing import Any, Final
from zlib import crc32

from wraft.core.config import Config
from wraft.core.consensus.log import Restored
from wraft.core.interfaces import BoundedStorage
from wraft.core.state_machine.state_machine import StateMachine
from wraft.core.types import Index, NodeId

_CHECK_INTERVAL: Final = 32 * 1024
"""Check the storage's free space each time the journal has grown by this many bytes."""


def threshold_factor(node_id: NodeId) -> float:
    """The part of its thresholds that a member waits for: above 0.75, up to 1.

    All members apply the same entries. With equal thresholds they would all be busy with their
    snapshots at the same time.
    """
    return 1 - crc32(node_id.encode()) / 2**34


class Compaction:
    """Measures how the journal grows after its last checkpoint.

    :param restored: the contents of the journal at this start
    :param storage: the member's storage if its size is limited
    """

    def __init__(
        self, config: Config, restored: Restored, storage: BoundedStorage | None = None
    ) -> None:
        self.snapshot_index = 0 if restored.snapshot is None else restored.snapshot.index
        self._record_bytes = restored.record_bytes
        self._checkpoint_bytes = restored.checkpoint_bytes
        self._config = config
        self._factor = threshold_factor(restored.node_id)
        self._max_entries = ceil(config.snapshot_entries * self._factor)
        self._storage = storage
        self._is_short_of_space = False
        self._checked_at = 0
        self._postponed_at = 0
        """The size of the journal when the latest snapshot was taken or failed; 0 if none was."""

    def on_record(self, size: int) -> None:
        """A record of ``size`` bytes was added to the journal."""
        self._record_bytes += size

    def on_checkpoint(self, size: int, snapshot_index: Index) -> None:
        """A checkpoint of ``size`` bytes replaced the journal."""
        self.snapshot_index = snapshot_index
        self._record_bytes = 0
        self._checkpoint_bytes = size
        self._checked_at = self._postponed_at = 0
        self._is_short_of_space = False

    def is_due(self, applied_index: Index) -> bool:
        """Whether to take a snapshot of the state, which has applied all up to this index."""
        config = self._config
        entries = applied_index - self.snapshot_index
        if entries <= 0:
            return False
        grown = self._record_bytes - self._postponed_at
        return (
            (entries >= self._max_entries and not self._postponed_at)
            or grown >= max(config.snapshot_bytes, self._checkpoint_bytes) * self._factor
            or self._needs_space(grown)
        )

    def take_snapshot(self, machine: StateMachine[Any, Any]) -> bytes | str:
        """Return the state as bytes, or the reason why there can be no snapshot now.

        In both cases the next one is due when the journal has grown by as much again.
        """
        self._postponed_at = self._record_bytes
        try:
            data = machine.snapshot()
        except Exception as error:  # noqa: BLE001 - the user's code
            return f"the state cannot be saved: {type(error).__name__}: {error}"
        limit = self._config.max_snapshot_bytes
        if len(data) > limit:
            return f"a snapshot of {len(data)} bytes exceeds max_snapshot_bytes ({limit})"
        # The checkpoint also contains the latest entries.
        size = len(data) + min(self._record_bytes, self._config.trailing_bytes) + _CHECK_INTERVAL
        if self._storage is not None and not self._storage.can_store_checkpoint(size):
            return f"the storage has no space for a snapshot of {len(data)} bytes"
        return data

    def _needs_space(self, grown: int) -> bool:
        """Whether the storage runs out of space.

        It must have space for the next checkpoint beside the journal that this one replaces.
        """
        if self._storage is None:
            return False
        if self._record_bytes - self._checked_at >= _CHECK_INTERVAL:
            self._checked_at = self._record_bytes
            free = self._storage.free_space()
            needed = max(2 * self._checkpoint_bytes, self._config.snapshot_bytes)
            self._is_short_of_space = free is not None and free < needed
        return self._is_short_of_space and grown >= max(
            _CHECK_INTERVAL, self._checkpoint_bytes // 4
        )
