"""The fake behaves as real browsers do; `tests/browser/storage` tests those."""

import asyncio
from typing import Any

import pytest

from tests.unit.storage.indexeddb.support import settled
from wraft.storage.indexeddb.fake import (
    FakeDatabase,
    FakeIndexedDb,
    FakeJsError,
    FakeTransaction,
    FakeUint8Array,
)
from wraft.storage.indexeddb.journal import STORE


async def opened(databases: FakeIndexedDb, name: str = "a database") -> FakeDatabase:
    request = databases.open(name, 1)

    def make(event: Any) -> None:
        event.target.result.createObjectStore(STORE)

    request.onupgradeneeded = make
    await settled(databases)
    database = request.result
    assert isinstance(database, FakeDatabase)
    return database


def writing(database: FakeDatabase, key: int, *, size: int = 1) -> FakeTransaction:
    transaction = database.transaction(STORE, "readwrite", {"durability": "strict"})
    transaction.objectStore(STORE).add(FakeUint8Array(bytes(size)), key)
    return transaction


async def test_a_transaction_runs_in_a_later_turn() -> None:
    databases = FakeIndexedDb()
    database = await opened(databases)
    transaction = writing(database, 1)
    seen: list[str] = []
    transaction.oncomplete = lambda event: seen.append("complete")
    assert (seen, database.stored.data) == ([], {})
    await settled(databases)
    assert seen == ["complete"]
    assert list(database.stored.data) == [1]


@pytest.mark.parametrize("commits", [False, True])
async def test_a_transaction_accepts_no_request_after_its_turn_or_its_commit(commits: bool) -> None:
    databases = FakeIndexedDb()
    transaction = writing(await opened(databases), 1)
    store = transaction.objectStore(STORE)
    if commits:
        transaction.commit()
    else:
        await settled(databases)
    with pytest.raises(FakeJsError, match="not active"):
        store.add(FakeUint8Array(b""), 2)


async def test_a_transaction_that_reads_cannot_write() -> None:
    database = await opened(FakeIndexedDb())
    store = database.transaction(STORE, "readonly").objectStore(STORE)
    with pytest.raises(FakeJsError, match="read-only"):
        store.put(FakeUint8Array(b""), 1)


async def test_a_failed_transaction_changes_nothing_and_the_next_one_runs() -> None:
    databases = FakeIndexedDb()
    database = await opened(databases)
    aborts: list[Any] = []
    database.onabort = aborts.append
    writing(database, 1)
    writing(database, 1)
    writing(database, 2)
    await settled(databases)
    assert list(database.stored.data) == [1, 2]
    assert [abort.target.error.name for abort in aborts] == ["ConstraintError"]


async def test_the_quota_is_for_all_databases_together() -> None:
    databases = FakeIndexedDb(quota=1000)
    one, other = await opened(databases, "one"), await opened(databases, "other")
    aborts: list[Any] = []
    other.onabort = aborts.append
    writing(one, 1, size=800)
    writing(other, 1, size=300)
    await settled(databases)
    assert [abort.target.error.name for abort in aborts] == ["QuotaExceededError"]
    assert databases.used == 808


async def test_a_loss_of_power_keeps_only_strict_transactions() -> None:
    databases = FakeIndexedDb()
    database = await opened(databases)
    writing(database, 1)
    await settled(databases)
    store = database.transaction(STORE, "readwrite").objectStore(STORE)
    store.put(FakeUint8Array(b""), 2)
    await settled(databases)
    assert list(database.stored.data) == [1, 2]
    databases.lose_power()
    assert list(database.stored.data) == [1]


async def test_a_loss_of_power_stops_running_transactions_without_an_event() -> None:
    databases = FakeIndexedDb()
    database = await opened(databases)
    events: list[Any] = []
    transaction = writing(database, 1)
    transaction.oncomplete = transaction.onabort = events.append
    for _ in range(2):  # its request has run, but it has not committed
        await asyncio.sleep(0)
    databases.lose_power()
    await settled(databases)
    assert (database.stored.data, events) == ({}, [])


async def test_a_closed_database_finishes_its_transactions_and_starts_no_more() -> None:
    databases = FakeIndexedDb()
    database = await opened(databases)
    writing(database, 1)
    database.close()
    with pytest.raises(FakeJsError, match="closing"):
        database.transaction(STORE, "readwrite")
    removal = databases.deleteDatabase("a database")
    ended: list[Any] = []
    removal.onsuccess = ended.append
    await settled(databases)
    assert list(database.stored.data) == [1]
    assert len(ended) == 1


async def test_a_database_opens_after_its_removal() -> None:
    databases = FakeIndexedDb()
    database = await opened(databases)
    writing(database, 1)
    await settled(databases)
    databases.deleteDatabase("a database")
    opening = databases.open("a database", 1)
    events: list[Any] = []
    opening.onsuccess = events.append
    await settled(databases)
    assert events == []
    database.close()
    await settled(databases)
    assert [event.target.result.stored.data for event in events] == [{}]
