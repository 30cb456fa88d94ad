import pytest

from tests.fakes.indexeddb import (
    FakeIndexedDb,
    FakeUint8Array,
    fake_browser,
)
from tests.unit.storage.indexeddb.support import SYNCED_NAME, Answers, settled
from wraft.core import StorageError
from wraft.core.errors import JournalDamaged
from wraft.storage.indexeddb._journal import Checkpoint, Records, encode_block
from wraft.storage.indexeddb._storage import SyncedData
from wraft.storage.indexeddb.unstable import SyncedRecordStore


async def loaded(databases: FakeIndexedDb) -> SyncedData:
    """What a new store loads."""
    store = SyncedRecordStore(fake_browser(databases), SYNCED_NAME)
    try:
        return await store.load()
    finally:
        await store.close()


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
