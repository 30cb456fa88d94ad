import pytest

from tests.fakes.indexeddb import (
    FakeIndexedDb,
    FakeJsError,
    FakePage,
    FakeUint8Array,
    fake_browser,
)
from tests.unit.storage.indexeddb.support import SYNCED_NAME, Answers, settled
from wraft.core import StorageError
from wraft.core.errors import JournalDamaged, StorageFull
from wraft.storage.indexeddb import SyncedData, SyncedRecordStore
from wraft.storage.indexeddb._journal import Checkpoint, Records, encode_block


async def loaded(databases: FakeIndexedDb) -> SyncedData:
    """What a new store loads."""
    store = SyncedRecordStore(fake_browser(databases), SYNCED_NAME)
    try:
        return await store.load()
    finally:
        await store.close()


async def test_the_newest_record_and_the_last_incarnation_are_stored() -> None:
    databases = FakeIndexedDb()
    assert await loaded(databases) == SyncedData(0, None)
    for incarnation, votes in ((1, [b"a", b"b"]), (2, []), (3, [b"c"])):
        store = SyncedRecordStore(fake_browser(databases), SYNCED_NAME)
        await store.load()
        await store.start_incarnation(incarnation)
        answers: Answers = []
        for vote in votes:
            store.put(vote, answers.append)
        await store.close()
        assert answers == [None] * len(votes)
        assert await loaded(databases) == SyncedData(incarnation, b"c" if votes == [b"c"] else b"b")


async def test_an_acknowledged_record_survives_a_loss_of_power() -> None:
    databases = FakeIndexedDb()
    store = SyncedRecordStore(fake_browser(databases), SYNCED_NAME)
    await store.load()
    await store.start_incarnation(1)
    answers: Answers = []
    store.put(b"vote", answers.append)
    await settled(databases)
    assert answers == [None]
    databases.lose_power()
    assert await loaded(databases) == SyncedData(1, b"vote")


async def test_old_records_are_removed() -> None:
    databases = FakeIndexedDb()
    store = SyncedRecordStore(fake_browser(databases), SYNCED_NAME)
    await store.load()
    for number in range(20):
        store.put(b"vote %d" % number, lambda _: None)
        await settled(databases)
    # The head and the newest record.
    assert sorted(databases.stored[SYNCED_NAME].data) == [0, 20]


async def test_only_one_of_two_windows_can_start_an_incarnation() -> None:
    databases = FakeIndexedDb()
    one, other = (SyncedRecordStore(fake_browser(databases), SYNCED_NAME) for _ in range(2))
    await one.load()
    await other.load()
    await one.start_incarnation(1)
    answers: Answers = []
    one.put(b"vote", answers.append)
    with pytest.raises(StorageError):
        await other.start_incarnation(2)
    assert answers == [None]
    assert await loaded(databases) == SyncedData(1, b"vote")


async def test_an_error_fails_all_later_writes() -> None:
    databases = FakeIndexedDb()
    page = FakePage(databases)
    store = SyncedRecordStore(page.browser, SYNCED_NAME)
    await store.load()
    databases.fail_next = FakeJsError("QuotaExceededError")
    answers: Answers = []
    store.put(b"vote", answers.append)
    with pytest.raises(StorageFull):
        await store.start_incarnation(1)
    assert isinstance(answers[0], StorageFull)
    await store.close()
    assert page.proxies == set()


async def test_a_removed_database_is_reported() -> None:
    databases = FakeIndexedDb()
    losses: list[Exception] = []
    store = SyncedRecordStore(fake_browser(databases), SYNCED_NAME, on_lost=losses.append)
    await store.load()
    databases.evict(SYNCED_NAME)
    await settled(databases)
    assert len(losses) == 1


@pytest.mark.parametrize(
    "block, message",
    [
        (Records(1, [b"record"]), "it has records"),
        (Checkpoint(1, b"noise"), "its checkpoint cannot be read"),
    ],
)
async def test_a_database_with_other_contents_is_damaged(
    block: Records | Checkpoint, message: str
) -> None:
    databases = FakeIndexedDb()
    await loaded(databases)
    databases.stored[SYNCED_NAME].data[1] = FakeUint8Array(encode_block(block))
    with pytest.raises(JournalDamaged, match=message):
        await loaded(databases)
