from collections.abc import Callable
from random import Random

from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import Checkpoint
from wraft.core._consensus.log import Snapshot
from wraft.core._journal.records import checkpoint_record, first_record, restore
from wraft.core._types import COMMAND, Entry
from wraft.core._wire.records import Incarnation, Step, encode_record
from wraft.testing._simulation.schedule import Schedule
from wraft.testing._simulation.storage import SimulatedStorage


def record(number: int, *, truncate_from: int = 0, term: int = 1) -> bytes:
    """The record with this number. It has one entry."""
    entry = Entry(truncate_from or number - 1, term, COMMAND, b"x")
    return encode_record(Step(number, term, "a", truncate_from, (entry,)))


SNAPSHOT = Snapshot(2, 1, 1, Configuration.of("a"), b"")
CHECKPOINT = checkpoint_record(4, "a", Checkpoint(1, 1, "a", SNAPSHOT, 2, 1, (), 2))


def ignore(_: Exception | None) -> None:
    pass


def storage(
    *numbers: int,
    delay: float | None = None,
    may_tear: bool = False,
    seed: int = 0,
    done: Callable[[Exception | None], None] = ignore,
) -> SimulatedStorage:
    """A storage with its first record, and the records with these numbers."""
    made = SimulatedStorage("a", Schedule(), Random(seed), may_tear=may_tear)
    made.append(first_record("a"), ignore)
    if delay is not None:
        made.delay = lambda: delay
    for number in numbers:
        made.append(record(number), done)
    return made


# --- crashes --------------------------------------------------------------------------------------


def test_a_crash_keeps_some_first_pending_records_and_can_tear_the_next() -> None:
    answers: list[Exception | None] = []
    kept, torn = set(), 0
    for seed in range(40):
        made = storage(2, 3, 4, delay=1.0, may_tear=True, seed=seed, done=answers.append)
        made.crash()
        restored = restore(made.load(), "a")
        assert restored.torn == bool(made.torn)
        assert len(restored.entries) == made.durable.last_index
        if restored.torn:
            made.drop_last()
        assert not restore(made.load(), "a").torn
        kept.add(made.durable.last_index)
        torn += made.torn
    assert (answers, kept) == ([], {0, 1, 2, 3})
    assert torn


def synced(number: int) -> bytes:
    return encode_record(Step(number, 4, "b", 0, (), incarnation=Incarnation(1, False, 1)))


def test_a_lossy_storage_loses_a_tail_but_no_synced_record() -> None:
    lengths = set()
    for seed in range(60):
        made = storage(*range(2, 12), seed=seed)
        made.lossy = True
        made.append(synced(12), ignore, sync=True)
        made.crash(loses_records=True)
        journal = made.load()
        assert (journal.unclean_shutdown, journal.last_synced) == (True, synced(12))
        lengths.add(len(journal.records))
        restored, durable = restore(journal, "a"), made.durable
        assert (restored.term, restored.voted_for) == (durable.term, durable.voted_for) == (4, "b")
        assert restored.entries == durable.entries
        assert restored.incarnation == Incarnation(2, True, 1)
        assert durable.last_index_ever == 10
        assert all(durable.held(index, 1) for index in range(1, 11))
    assert (min(lengths), max(lengths)) == (1, 12), "the first record has the member's id"
    assert len(lengths) > 6


def test_a_lossy_storage_can_lose_a_checkpoint() -> None:
    kept = set()
    for seed in range(40):
        made = storage(2, 3, seed=seed)
        made.lossy = True
        made.checkpoint(CHECKPOINT, ignore)
        made.crash(loses_records=True)
        kept.add(made.load().checkpoint)
        assert restore(made.load(), "a").snapshot == made.durable.snapshot
        assert [made.durable.held(index, 1) for index in (1, 2, 3)] == [True, True, False]
    assert kept == {None, CHECKPOINT}
