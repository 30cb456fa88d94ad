from collections.abc import Callable
from random import Random

import pytest

from wraft.core.consensus.configuration import Configuration
from wraft.core.consensus.effects import Checkpoint
from wraft.core.consensus.log import Snapshot
from wraft.core.journal.records import checkpoint_record, first_record, restore
from wraft.core.wire.entries import COMMAND, Entry
from wraft.core.wire.records import Incarnation, Step, encode_record
from wraft.testing.simulation.schedule import Schedule
from wraft.testing.simulation.storage import SimulatedStorage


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


def test_without_a_delay_a_record_is_durable_at_once() -> None:
    answers: list[Exception | None] = []
    durable = storage(2, done=answers.append).durable
    assert answers == [None]
    assert (durable.term, durable.voted_for, durable.last_index) == (1, "a", 1)


def test_with_a_delay_records_become_durable_in_order() -> None:
    answers: list[Exception | None] = []
    schedule = Schedule()
    made = SimulatedStorage("a", schedule, Random(0))
    delays = [0.5, 0.1]
    made.delay = lambda: delays.pop(0)
    made.append(first_record("a"), answers.append)
    made.append(record(2), answers.append)
    assert (made.pending, answers, made.records) == (2, [], [])
    for pending, last_index in ((1, 0), (0, 1)):
        schedule.run_next()
        assert (schedule.now, made.pending) == (0.5, pending)
        assert made.durable.last_index == last_index
    assert answers == [None, None]


def test_the_durable_state_is_what_a_restart_restores() -> None:
    made = storage(2, 3, 4)
    made.append(record(5, truncate_from=2, term=2), ignore)
    restored, durable = restore(made.load(), "a"), made.durable
    assert restored.entries == durable.entries
    assert (restored.term, restored.voted_for) == (durable.term, durable.voted_for) == (2, "a")
    assert [durable.term_at(index) for index in range(4)] == [0, 1, 2, None]


def test_a_full_storage_refuses_writes_until_the_next_load() -> None:
    answers: list[Exception | None] = []
    made = storage()
    made.full = True
    made.append(record(2), answers.append)
    assert isinstance(answers[0], OSError)
    assert len(made.records) == 1
    made.load()
    made.append(record(2), answers.append)
    assert answers[1] is None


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


def test_after_a_crash_no_earlier_write_completes() -> None:
    schedule, answers = Schedule(), list[Exception | None]()
    made = SimulatedStorage("a", schedule, Random(3))
    made.delay = lambda: 1.0
    made.append(first_record("a"), answers.append)
    made.crash()
    made.append(first_record("a"), answers.append)
    schedule.run_next()
    assert answers == []
    schedule.run_next()
    assert answers == [None]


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


def test_a_lossy_storage_reports_a_loss_until_the_next_synced_record() -> None:
    made = storage()
    made.lossy = True
    made.crash()
    assert (made.load().unclean_shutdown, made.load().last_synced) == (False, None)
    made.crash(loses_records=True)
    made.append(record(2), ignore)
    assert made.load().unclean_shutdown
    made.append(synced(3), ignore, sync=True)
    assert not made.load().unclean_shutdown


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


# --- images and flipped bits ----------------------------------------------------------------------


def test_a_storage_can_be_restored_from_an_image_again_and_again() -> None:
    made = storage(2, 3)
    image = made.image()
    before = restore(made.load(), "a")
    for _ in range(2):
        made.append(record(4), ignore)
        made.restore(image)
    made.checkpoint(CHECKPOINT, ignore)
    made.restore(image)
    again = restore(made.load(), "a")
    assert made.load().checkpoint is None
    assert (again.term, again.entries) == (before.term, before.entries)
    assert made.durable.entries == list(before.entries)
    assert made.durable.held(3, 1)
    assert not made.durable.holds(3, 1)


def test_one_record_has_a_flipped_bit_until_it_is_repaired() -> None:
    made = storage(2, 3, 4)
    before = list(made.records)
    made.flip_bit(Random(1))
    first = list(made.records)
    assert sum(one != other for one, other in zip(before, first, strict=True)) == 1
    made.flip_bit(Random(2))
    assert made.records == first
    made.repair()
    made.repair()
    assert made.records == before


@pytest.mark.parametrize("seed", range(20))
def test_a_bit_in_a_record_that_could_be_torn_is_not_flipped(seed: int) -> None:
    made = storage(2, 3, may_tear=True)
    made.flip_bit(Random(seed))
    assert made.flipped is not None
    assert made.flipped[0] < len(made.records) - 1
