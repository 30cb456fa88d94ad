"""Databases that do not load."""

import pytest
from msgspec.structs import replace

from tests.fakes.indexeddb import FakeIndexedDb, FakeJsError, FakePage, FakeUint8Array
from tests.unit.storage.indexeddb.support import (
    NAME,
    OTHER_MEMBER,
    Page,
    loaded,
    opened,
    settled,
)
from wraft.core import StorageError
from wraft.core.errors import JournalDamaged, StorageFailed, UnsupportedVersion, WrongJournal
from wraft.storage.indexeddb import IndexedDbStorage
from wraft.storage.indexeddb._connection import PAGE
from wraft.storage.indexeddb._journal import Records, encode_block


async def test_a_journal_of_several_pages_loads() -> None:
    databases = FakeIndexedDb()
    page = await opened(databases)
    records = [b"record %d" % number for number in range(2 * PAGE + 1)]
    for record in records:
        page.put(record)
        await settled(databases)
    assert (await loaded(databases)).records == records


async def test_a_missing_record_is_damage_and_nothing_is_changed() -> None:
    databases = FakeIndexedDb()
    page = await opened(databases)
    for record in (b"1", b"2", b"3"):
        page.put(record)
        await settled(databases)
    data = databases.stored[NAME].data
    del data[2]
    before = dict(data)
    with pytest.raises(JournalDamaged, match="number 2 is missing"):
        await loaded(databases)
    assert databases.stored[NAME].data == before


@pytest.mark.parametrize(
    "key, value, error, message",
    [
        (0, None, JournalDamaged, "head is missing"),
        (0, f"1 {NAME}", UnsupportedVersion, "has format '1'"),
        (0, f"2 {NAME.replace('00000000000000aa', OTHER_MEMBER)}", WrongJournal, OTHER_MEMBER),
        (1, "text", JournalDamaged, "is not a Uint8Array"),
        (1, FakeUint8Array(b"noise"), JournalDamaged, "cannot be read"),
        (1, FakeUint8Array(encode_block(Records(1, []))), JournalDamaged, "has no records"),
    ],
)
async def test_a_database_with_other_contents_is_refused(
    key: int, value: object, error: type[Exception], message: str
) -> None:
    databases = FakeIndexedDb()
    await loaded(databases)
    databases.stored[NAME].data[key] = value
    with pytest.raises(error, match=message):
        await loaded(databases)


async def test_a_database_that_the_browser_does_not_open_is_refused() -> None:
    databases = FakeIndexedDb()
    await loaded(databases)
    databases.version = 2
    with pytest.raises(UnsupportedVersion, match="later version"):
        await loaded(databases)
    databases.fail_open = FakeJsError("UnknownError", "Internal error opening backing store")
    page = Page(databases)
    with pytest.raises(StorageError, match="backing store"):
        await page.storage.load()
    assert page.proxies == set()


async def test_a_browser_without_strict_durability_is_refused() -> None:
    page = FakePage(FakeIndexedDb())
    browser = replace(page.browser, strict=None)
    with pytest.raises(StorageFailed, match="no strict durability"):
        await IndexedDbStorage(browser, NAME).load()
    assert page.proxies == set()
