"""A journal restores what the member knew at its last record. Damage is an error."""

from collections.abc import Sequence
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from tests.unit.core.support import entries, entry, sealed
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import Checkpoint, Write
from wraft.core._consensus.log import Restored, Snapshot
from wraft.core._journal.records import (
    checkpoint_record,
    first_record,
    restore,
    synced_record,
    write_record,
)
from wraft.core._types import Entry
from wraft.core._wire.records import (
    CheckpointRecord,
    IdentityRecord,
    Incarnation,
    Step,
    encode_record,
)
from wraft.core.errors import JournalDamaged, UnsupportedVersion, WrongJournal
from wraft.core.interfaces import Journal


class History:
    """The records of a member, and what it must remember after each of them."""

    def __init__(self) -> None:
        self.records = [first_record("a")]
        size = len(self.records[0])
        self.states = [Restored("a"), Restored("a", sequence=1, record_bytes=size)]

    def add(self, write: Write) -> None:
        log = self.states[-1].entries
        if write.truncate_from:
            log = log[: write.truncate_from - 1]
        self.records.append(write_record(write.id, write))
        size = sum(map(len, self.records))
        log = [*log, *write.entries]
        self.states.append(
            Restored("a", write.term, write.voted_for, log, write.id, record_bytes=size)
        )


@st.composite
def histories(draw: st.DrawFn) -> History:
    history = History()
    for sequence in range(2, draw(st.integers(2, 9))):
        state = history.states[-1]
        term = state.term + draw(st.integers(0, 2))
        truncate_from = draw(st.integers(0, len(state.entries)))
        kept = state.entries[: truncate_from - 1] if truncate_from else state.entries
        lowest = kept[-1].term if kept else 0
        new = draw(st.lists(st.integers(lowest, max(term, lowest)), max_size=3).map(sorted))
        vote = draw(st.sampled_from([None, "a", "b"]))
        added = entries(new, len(kept) + 1)
        history.add(Write(sequence, term, vote, truncate_from, added, sync=False))
    return history


def one_entry_each(count: int) -> list[bytes]:
    writes = (Write(n, 1, None, 0, [entry(n - 1, 1)], sync=False) for n in range(2, count + 1))
    return [first_record("a"), *(write_record(write.id, write) for write in writes)]


def damaged(records: Sequence[bytes], number: int) -> list[bytes]:
    """Change one byte of record `number`, counted from 1."""
    data = bytearray(records[number - 1])
    data[-1] ^= 1
    return [*records[: number - 1], bytes(data), *records[number:]]


def step(
    sequence: int, term: int, vote: str | None = None, incarnation: Incarnation | None = None
) -> bytes:
    return encode_record(Step(sequence, term, vote, 0, (), incarnation=incarnation))


# --- records ------------------------------------------------------------------------------------


@given(histories())
def test_each_part_of_a_journal_restores_the_state_of_its_time(history: History) -> None:
    for count, state in enumerate(history.states):
        assert restore(Journal(history.records[:count]), "a") == state


@given(histories(), st.data())
def test_an_incomplete_last_record_is_ignored_only_if_the_storage_can_tear(
    history: History, data: st.DataObject
) -> None:
    count = data.draw(st.integers(1, len(history.records)))
    *complete, last = history.records[:count]
    records = [*complete, last[: data.draw(st.integers(0, len(last) - 1))]]
    restored = restore(Journal(records, may_tear=True), "a")
    assert restored.torn
    restored.torn = False
    assert restored == history.states[count - 1]
    with pytest.raises(JournalDamaged, match=f"record {count} of {count} cannot be read"):
        restore(Journal(records), "a")


@given(histories(), st.data())
def test_any_other_damaged_record_is_an_error(history: History, data: st.DataObject) -> None:
    records = [*history.records, b"the last record"]
    number = data.draw(st.integers(1, len(records) - 1))
    with pytest.raises(JournalDamaged, match=f"record {number} of {len(records)} cannot be read"):
        restore(Journal(damaged(records, number), may_tear=True), "a")


@pytest.mark.parametrize(
    "order,error",
    [
        ([1, 2, 4], "record 3 of 3 has the number 4, but must have 3"),
        ([1, 2, 2, 3], "record 3 of 4 has the number 2"),
        ([2, 3, 4], "record 1 of 3 has the number 2"),
    ],
    ids=["missing", "repeated", "no first record"],
)
def test_a_missing_or_repeated_record_is_an_error(order: list[int], error: str) -> None:
    records = one_entry_each(4)
    with pytest.raises(JournalDamaged, match=error):
        restore(Journal([records[number - 1] for number in order], may_tear=True), "a")


@pytest.mark.parametrize(
    "records,error",
    [
        ([step(1, 1)], "record 1 does not name the member"),
        ([first_record("a"), encode_record(IdentityRecord(2, "a"))], "record 2 names the member"),
        ([first_record("a"), step(2, 5), step(3, 4)], "record 3 has term 4, after term 5"),
        (
            [first_record("a"), encode_record(Step(2, 1, None, 0, (Entry(2, 1, 1, b""),)))],
            "record 2 has non-consecutive entries",
        ),
        (
            [first_record("a"), encode_record(Step(2, 1, None, 0, (Entry(1, 1, 1, b""),), 2))],
            "record 2 commits entries that are missing",
        ),
        (
            [
                first_record("a"),
                encode_record(Step(2, 1, None, 0, (Entry(1, 1, 1, b""),), 1)),
                encode_record(Step(3, 2, None, 1, (Entry(1, 2, 1, b""),))),
            ],
            "record 3 removes committed entries",
        ),
    ],
)
def test_records_that_contradict_each_other_are_an_error(records: list[bytes], error: str) -> None:
    with pytest.raises(JournalDamaged, match=error):
        restore(Journal(records), "a")


def test_a_record_of_a_later_version_is_never_ignored() -> None:
    records = one_entry_each(3)
    records[2] = sealed(records[2][5:], version=2)
    with pytest.raises(UnsupportedVersion, match="record 3 of 3 cannot be read: it has version 2"):
        restore(Journal(records, may_tear=True), "a")


# --- checkpoints --------------------------------------------------------------------------------

SNAPSHOT = Snapshot(4, 2, 1, Configuration.of("abc"), b"the state")


def checkpoint(sequence: int = 7, node_id: str = "a", **changes: Any) -> bytes:
    """Encode a checkpoint with a snapshot up to entry 4, and entries 3 to 5."""
    kept = Checkpoint(0, 3, "b", SNAPSHOT, 2, 1, entries([2, 2, 3], 3), 4)
    return checkpoint_record(sequence, node_id, replace(kept, **changes))


def test_a_checkpoint_replaces_earlier_records() -> None:
    incarnation = Incarnation(2, True, 1)
    record = checkpoint(incarnation=incarnation)
    restored = restore(Journal([], record), "a")
    assert restored == Restored(
        "a",
        3,
        "b",
        entries([2, 2, 3], 3),
        7,
        commit_index=4,
        snapshot=SNAPSHOT,
        base_index=2,
        base_term=1,
        checkpoint_bytes=len(record),
        incarnation=incarnation,
    )


def test_records_follow_a_checkpoint() -> None:
    write = write_record(8, Write(1, 4, None, 5, entries([4, 4], 5), sync=True, commit_index=5))
    restored = restore(Journal([write], checkpoint()), "a")
    assert (restored.term, restored.voted_for, restored.sequence) == (4, None, 8)
    assert restored.entries == entries([2, 2, 4, 4], 3)
    assert (restored.snapshot, restored.commit_index) == (SNAPSHOT, 5)


@pytest.mark.parametrize(
    "record,error",
    [
        (checkpoint()[:-1], "the checkpoint cannot be read"),
        (step(7, 3), "the stored checkpoint is not a checkpoint record"),
        (checkpoint(base_index=3), "the entries in the checkpoint have a gap"),
        (checkpoint(commit_index=3), "the snapshot in the checkpoint does not match"),
        (checkpoint(commit_index=6), "the snapshot in the checkpoint does not match"),
        (checkpoint(snapshot=replace(SNAPSHOT, term=1)), "the snapshot in the checkpoint does not"),
    ],
)
def test_a_damaged_checkpoint_is_an_error(record: bytes, error: str) -> None:
    with pytest.raises(JournalDamaged, match=error):
        restore(Journal([], record, may_tear=True), "a")


def test_a_checkpoint_among_the_records_is_an_error() -> None:
    with pytest.raises(JournalDamaged, match="record 1 of 1 is a checkpoint"):
        restore(Journal([checkpoint(8)], checkpoint()), "a")


def test_a_snapshot_of_a_later_version_is_an_error() -> None:
    record = encode_record(CheckpointRecord(7, "a", 3, None, b"a later format", 2, 1, (), 4))
    with pytest.raises(UnsupportedVersion, match="has a newer format"):
        restore(Journal([], record), "a")


@pytest.mark.parametrize(
    "journal", [Journal([first_record("b")]), Journal([], checkpoint(node_id="b"))]
)
def test_the_journal_of_another_member_is_refused(journal: Journal) -> None:
    with pytest.raises(WrongJournal, match="belongs to member b, not to a"):
        restore(journal, "a")


# --- lossy storages -----------------------------------------------------------------------------


def restore_lossy(*records: bytes, synced: bytes | None, unclean: bool = True) -> Restored:
    journal = Journal([first_record("a"), *records], unclean_shutdown=unclean, last_synced=synced)
    return restore(journal, "a")


def test_after_a_clean_shutdown_the_memory_epoch_stays() -> None:
    incarnation = Incarnation(4, True, 1)
    record = step(2, 3, "b", incarnation)
    assert restore_lossy(record, synced=record, unclean=False).incarnation == incarnation


@pytest.mark.parametrize(
    "record,synced,restored",
    [
        ((3, None), (5, "c"), (5, "c")),
        ((3, None), (3, "c"), (3, "c")),
        ((3, "b"), (3, "b"), (3, "b")),
        ((3, "b"), (4, None), (4, None)),
    ],
)
def test_term_vote_and_incarnation_are_those_of_the_newest_synced_record(
    record: tuple[int, str | None],
    synced: tuple[int, str | None],
    restored: tuple[int, str | None],
) -> None:
    state = restore_lossy(
        step(2, *record), synced=synced_record(9, *synced, Incarnation(1, False, 7))
    )
    assert (state.term, state.voted_for) == restored
    assert (state.sequence, state.incarnation) == (2, Incarnation(2, True, 7))


def test_entries_of_the_newest_synced_record_are_ignored() -> None:
    restored = restore_lossy(synced=encode_record(Step(9, 3, None, 0, (entry(1, 3),))))
    assert (restored.term, restored.entries) == (3, [])


def test_the_newest_synced_record_may_be_the_first_one() -> None:
    restored = restore_lossy(step(2, 3, "b"), synced=first_record("a"))
    assert (restored.term, restored.voted_for) == (3, "b")


def test_a_synced_record_that_cannot_be_read_is_an_error() -> None:
    with pytest.raises(JournalDamaged, match="the newest synced record cannot be read"):
        restore_lossy(synced=b"nonsense")
