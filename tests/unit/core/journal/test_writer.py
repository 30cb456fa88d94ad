"""The records of a running member, as they reach its storage."""

from collections.abc import Callable

from wraft.core import Config
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import Checkpoint
from wraft.core._consensus.log import Restored, Snapshot
from wraft.core._journal.writer import JournalWriter
from wraft.core._wire.records import CheckpointRecord, Incarnation, Step, decode_record

Done = Callable[[Exception | None], None]

INCARNATION = Incarnation(2, False, 1)
SNAPSHOT = Snapshot(1, 1, 1, Configuration.of("a"), b"")


class Storage:
    """Lists what was stored: records with `sync`, and checkpoints."""

    def __init__(self) -> None:
        self.stored: list[tuple[bytes, bool | None]] = []

    def append(self, record: bytes, done: Done, *, sync: bool) -> None:
        self.stored.append((record, sync))
        done(None)

    def checkpoint(self, record: bytes, done: Done) -> None:
        self.stored.append((record, None))
        done(None)


def writer(storage: Storage) -> JournalWriter:
    return JournalWriter(Config(), Restored("a", sequence=6), storage)


def test_a_new_incarnation_is_synced() -> None:
    storage = Storage()
    writer(storage).write_incarnation(5, "b", INCARNATION)
    ((record, sync),) = storage.stored
    assert (decode_record(record), sync) == (Step(7, 5, "b", 0, (), 0, INCARNATION), True)


def test_a_new_term_is_synced_before_it_is_in_a_checkpoint() -> None:
    storage, done = Storage(), list[object]()
    journal = writer(storage)
    checkpoint = Checkpoint(1, 5, "b", SNAPSHOT, 1, 1, (), 1, INCARNATION, sync=True)
    journal.write(checkpoint, done.append)
    synced, replaced = storage.stored
    assert (decode_record(synced[0]), synced[1]) == (Step(7, 5, "b", 0, (), 0, INCARNATION), True)
    assert isinstance(decode_record(replaced[0]), CheckpointRecord)
    assert done == [None]
    assert journal.compaction.snapshot_index == 1
