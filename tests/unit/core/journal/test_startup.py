"""What a member writes into its journal before it takes part."""

import pytest

from tests.unit.core.storages import LossyStorage
from wraft.core._consensus.log import Restored
from wraft.core._journal.records import bootstrap_record, first_record, restore, synced_record
from wraft.core._journal.startup import MAX_NONCES, open_journal, record_start
from wraft.core._wire.records import Incarnation
from wraft.core.errors import StorageFailed, WrongJournal
from wraft.core.interfaces import Journal
from wraft.core.memory import MemoryStorage

INCARNATION = Incarnation(2, True, 4, 5, nonces=("a",))


async def loaded(*, quota: int | None = None) -> MemoryStorage:
    storage = MemoryStorage(quota=quota)
    await storage.load()
    return storage


# --- open_journal -------------------------------------------------------------------------------


async def test_an_existing_journal_is_not_changed() -> None:
    storage = MemoryStorage()
    await open_journal(storage, "a", bootstrap=False, cluster="c1")
    records = list(storage.records)
    assert await open_journal(storage, "a", bootstrap=True, cluster="c1") == restore(
        Journal(records), "a"
    )
    assert storage.records == records


@pytest.mark.parametrize("bootstrap", [True, False])
async def test_a_bootstrap_that_a_crash_interrupted_is_completed(*, bootstrap: bool) -> None:
    storage = MemoryStorage()
    storage.records = [first_record("a", bootstraps=True)]
    await open_journal(storage, "a", bootstrap=bootstrap, cluster="c1")
    assert storage.records == [first_record("a", bootstraps=True), bootstrap_record("a", "c1")]


async def test_an_incomplete_last_record_is_removed() -> None:
    storage = MemoryStorage(may_tear=True)
    storage.records = [first_record("a"), b"incomplete"]
    await open_journal(storage, "a", bootstrap=False, cluster="c1")
    assert storage.records == [first_record("a")]


async def test_errors_leave_the_journal_as_it_is() -> None:
    with pytest.raises(StorageFailed, match="the storage refused a record: the storage is full"):
        await open_journal(MemoryStorage(quota=0), "a", bootstrap=True, cluster="c1")
    storage = MemoryStorage()
    storage.records = [first_record("b")]
    with pytest.raises(WrongJournal):
        await open_journal(storage, "a", bootstrap=True, cluster="c1")
    assert storage.records == [first_record("b")]


@pytest.mark.parametrize("vote", [None, "b"])
async def test_a_member_that_lost_all_records_but_the_synced_one_keeps_its_vote(
    vote: str | None,
) -> None:
    storage = LossyStorage()
    if vote:
        storage.last_synced = synced_record(2, 4, vote, Incarnation(2, False, 7))
    storage.unclean_shutdown = True
    restored = await open_journal(storage, "a", bootstrap=True, cluster="c1")
    assert (restored.term, restored.voted_for) == ((4, vote) if vote else (1, None))
    assert restored.incarnation.recovering
    assert (restored.sequence, len(restored.entries)) == (2, 1)
    assert storage.unclean_shutdown, "the new records are not synced"


# --- record_start -------------------------------------------------------------------------------


async def test_the_nonces_of_the_latest_starts_are_kept() -> None:
    storage, restored = await loaded(), Restored("a")
    for number in range(MAX_NONCES + 2):
        await record_start(storage, restored, str(number))
    assert restored.incarnation.nonces == tuple(str(number) for number in range(2, MAX_NONCES + 2))


async def test_a_start_that_cannot_be_recorded_returns_the_error() -> None:
    restored = Restored("a", 3, "b", [], 7, incarnation=INCARNATION)
    assert isinstance(await record_start(await loaded(quota=0), restored, "b"), StorageFailed)
    assert (restored.sequence, restored.incarnation.start) == (7, 5)
    assert not restored.incarnation.recovering, "it can show its state"
