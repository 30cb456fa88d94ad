"""Writes the journal of a running member."""

from collections.abc import Callable
from typing import Any, Protocol, TypeAlias

from wraft.core.config import Config
from wraft.core.consensus.effects import Checkpoint, Write
from wraft.core.consensus.log import Restored
from wraft.core.interfaces import BoundedStorage
from wraft.core.journal.compaction import Compaction
from wraft.core.journal.records import checkpoint_record, synced_record, write_record
from wraft.core.types import NodeId, Term
from wraft.core.wire.records import Incarnation

Done: TypeAlias = Callable[[Exception | None], None]


class LoadedStorage(Protocol):
    """What a running member needs of a ``Storage``."""

    def append(self, record: bytes, done: Done, *, sync: bool) -> None:
        """See ``Storage.append``."""
        ...

    def checkpoint(self, record: bytes, done: Done) -> None:
        """See ``Storage.checkpoint``."""
        ...


class JournalWriter:
    """Numbers the records and hands them to the storage.

    :param restored: the contents of the journal at this start
    """

    def __init__(self, config: Config, restored: Restored, storage: LoadedStorage) -> None:
        limited = storage if isinstance(storage, BoundedStorage) else None
        self.compaction = Compaction(config, restored, limited)
        self._node_id = restored.node_id
        self._sequence = restored.sequence
        self._storage = storage

    def write(self, write: Write | Checkpoint, done: Done) -> None:
        """Store a write; ``done`` is called as by ``Storage.append``."""
        if isinstance(write, Checkpoint):
            self._replace(write, done)
            return
        self._sequence += 1
        record = write_record(self._sequence, write)
        self.compaction.on_record(len(record))
        self._storage.append(record, done, sync=write.sync)

    def write_incarnation(self, term: Term, voted_for: NodeId | None, new: Incarnation) -> None:
        """Store a new incarnation, or a new term or vote. Nothing waits for it."""
        self._sequence += 1
        record = synced_record(self._sequence, term, voted_for, new)
        self._storage.append(record, _ignore, sync=True)

    def _replace(self, checkpoint: Checkpoint, done: Done) -> None:
        if checkpoint.sync:
            # A storage may keep synced records in a safer place than checkpoints.
            self.write_incarnation(checkpoint.term, checkpoint.voted_for, checkpoint.incarnation)
        self._sequence += 1
        record = checkpoint_record(self._sequence, self._node_id, checkpoint)
        self.compaction.on_checkpoint(len(record), checkpoint.snapshot.index)
        self._storage.checkpoint(record, done)


def _ignore(_: Any) -> None:
    pass
