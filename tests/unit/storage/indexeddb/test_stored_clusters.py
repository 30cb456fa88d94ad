import asyncio
from types import SimpleNamespace

import pytest
from msgspec.structs import replace

from tests.fakes.indexeddb import FakeIndexedDb, FakeJsError, FakePage, StoredDatabase
from tests.unit.storage.indexeddb.support import (
    APP,
    CLUSTER,
    MEMBER,
    NAME,
    OTHER_CLUSTER,
    OTHER_MEMBER,
    SYNCED_NAME,
    loaded,
    opened,
)
from wraft.core import InvalidConfig, StorageError
from wraft.core.errors import JournalDamaged
from wraft.storage.indexeddb import clear, find_member, journal_name, usage
from wraft.storage.indexeddb._journal import FORMAT, HEAD
from wraft.storage.indexeddb.unstable import SYNCED

OTHERS_NAME = journal_name(APP, OTHER_CLUSTER, OTHER_MEMBER)


async def test_a_member_is_found_by_its_cluster() -> None:
    databases = FakeIndexedDb()
    browser = FakePage(databases).browser
    assert await find_member(browser, APP, CLUSTER) is None
    for name in (NAME, OTHERS_NAME):
        await loaded(databases, name)
    databases.open("of another program", 1)
    assert await find_member(browser, APP, CLUSTER) == MEMBER
    assert await find_member(browser, APP, CLUSTER, SYNCED) is None
    assert await find_member(browser, "bench", CLUSTER) is None
    assert await find_member(browser, APP, OTHER_CLUSTER) == OTHER_MEMBER
    assert (await usage(browser, APP)).keys() == {CLUSTER, OTHER_CLUSTER}
    await loaded(databases, journal_name(APP, CLUSTER, OTHER_MEMBER))
    with pytest.raises(JournalDamaged, match=f"{MEMBER}, {OTHER_MEMBER}"):
        await find_member(browser, APP, CLUSTER)


async def test_a_wrong_name_is_refused() -> None:
    """It would seem to have no data, for example if it is the key of the cluster."""
    browser = FakePage(FakeIndexedDb()).browser
    for call in (find_member, clear):
        with pytest.raises(InvalidConfig, match="cluster_name must be"):
            await call(browser, APP, CLUSTER * 2)
        with pytest.raises(InvalidConfig, match="app must be"):
            await call(browser, "To do", CLUSTER)
    with pytest.raises(InvalidConfig, match="app must be"):
        await usage(browser, "To do")


async def test_usage_is_the_size_of_all_databases_of_a_cluster() -> None:
    databases = FakeIndexedDb()
    page = FakePage(databases)
    assert await usage(page.browser, APP) == {}
    for name, size in ((NAME, 1000), (OTHERS_NAME, 50)):
        running = await opened(databases, name)
        running.put(bytes(size))
        await running.storage.close()
    await loaded(databases, journal_name("bench", CLUSTER, MEMBER))
    copy = databases.stored[SYNCED_NAME] = StoredDatabase(SYNCED_NAME)
    copy.store_name = databases.stored[NAME].store_name
    copy.data = {**databases.stored[NAME].data, HEAD: f"{FORMAT} {SYNCED_NAME}"}
    assert await usage(page.browser, APP) == {CLUSTER: 2 * 1007, OTHER_CLUSTER: 56}
    databases.stored[NAME].data[HEAD] = "nonsense"
    assert await usage(page.browser, APP) == {CLUSTER: 1007, OTHER_CLUSTER: 56}
    assert page.proxies == set()


async def test_a_cluster_can_be_cleared_while_its_usage_is_measured() -> None:
    databases = FakeIndexedDb()
    page = FakePage(databases)
    for turns in range(4):
        await loaded(databases)
        measuring = asyncio.ensure_future(usage(page.browser, APP))
        for _ in range(turns):
            await asyncio.sleep(0)
        await clear(page.browser, APP, CLUSTER)
        assert await measuring in ({CLUSTER: 0}, {})
        assert databases.stored == {}, "the measurement has created it again"
    assert page.proxies == set()


async def test_clear_removes_a_cluster_and_stops_its_member() -> None:
    databases = FakeIndexedDb()
    for name in (NAME, OTHERS_NAME):
        await loaded(databases, name)
    databases.stored[SYNCED_NAME] = databases.stored[NAME]
    running = await opened(databases)
    page = FakePage(databases)
    await clear(page.browser, APP, CLUSTER)
    assert list(databases.stored) == [OTHERS_NAME]
    assert len(running.losses) == 1
    assert page.proxies == set()


async def test_clear_fails_if_another_tab_does_not_close_the_database() -> None:
    databases = FakeIndexedDb()
    running = await opened(databases)
    (connection,) = databases.stored[NAME].connections
    connection.onversionchange = None
    with pytest.raises(StorageError, match="close that tab"):
        await clear(FakePage(databases).browser, APP, CLUSTER)
    await running.storage.close()
    assert databases.stored == {}, "it is removed when the other tab has closed it"


async def test_a_browser_that_does_not_list_its_databases_is_refused() -> None:
    def databases() -> None:
        raise FakeJsError("SecurityError", "a reason")

    page = FakePage(FakeIndexedDb())
    for factory, message in (
        (SimpleNamespace(), "Update the browser"),
        (SimpleNamespace(databases=databases), "a reason"),
    ):
        with pytest.raises(StorageError, match=message):
            await usage(replace(page.browser, indexed_db=factory), APP)
