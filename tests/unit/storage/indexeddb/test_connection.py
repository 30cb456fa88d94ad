import asyncio

import pytest

from tests.fakes.indexeddb import FakeIndexedDb, FakePage, FakeRequest
from tests.unit.storage.indexeddb.support import NAME, settled, until_open
from wraft.core import StorageError
from wraft.storage.indexeddb._connection import DatabaseConnection, open_connection


async def connected(
    page: FakePage, losses: list[Exception], *, create: bool = True
) -> DatabaseConnection:
    return await open_connection(
        page.browser, NAME, on_lost=losses.append, on_aborted=lambda _: None, create=create
    )


async def test_a_missing_database_is_refused_if_it_must_not_be_created() -> None:
    databases = FakeIndexedDb()
    page = FakePage(databases)
    with pytest.raises(StorageError):
        await connected(page, [], create=False)
    assert databases.stored == {}
    assert page.proxies == set()
    (await connected(page, [])).close()
    (await connected(page, [], create=False)).close()


@pytest.mark.parametrize("is_open", [False, True])
async def test_a_cancelled_opening_leaves_nothing_open(is_open: bool) -> None:
    databases = FakeIndexedDb()
    page = FakePage(databases)
    opening = asyncio.ensure_future(connected(page, []))
    await (until_open(databases) if is_open else asyncio.sleep(0))
    opening.cancel()
    with pytest.raises(asyncio.CancelledError):
        await opening
    await settled(databases)
    assert databases.stored[NAME].connections == []
    assert not is_open or page.proxies == set()


async def test_a_cancelled_read_leaves_no_proxy() -> None:
    databases = FakeIndexedDb()
    page = FakePage(databases)
    connection = await connected(page, [])
    reading = asyncio.ensure_future(connection.read(NAME))
    await asyncio.sleep(0)
    reading.cancel()
    await settled(databases)
    connection.close()
    assert page.proxies == set()


async def test_a_removal_is_noticed_as_soon_as_the_database_is_open() -> None:
    """The task that waits for the connection continues some turns later."""
    databases = FakeIndexedDb()
    losses: list[Exception] = []
    opening = asyncio.ensure_future(connected(FakePage(databases), losses))
    await until_open(databases)
    assert not opening.done()
    databases.delete(FakeRequest(), NAME)
    databases.delete(FakeRequest(), NAME)
    assert [type(loss) for loss in losses] == [StorageError]
    assert NAME not in databases.stored
    assert (await opening).error is losses[0]


async def test_a_closed_database_cannot_be_used() -> None:
    databases = FakeIndexedDb()
    connection = await connected(FakePage(databases), [])
    databases.evict(NAME)
    with pytest.raises(StorageError):
        await connection.read(NAME)
