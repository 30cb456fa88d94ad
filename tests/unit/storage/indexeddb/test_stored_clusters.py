from types import SimpleNamespace

import pytest
from msgspec.structs import replace

from tests.fakes.indexeddb import FakeIndexedDb, FakeJsError, FakePage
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
from wraft.storage.indexeddb import clear, clusters, find_member, journal_name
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
    assert await clusters(browser, "bench") == set()
    assert await find_member(browser, APP, OTHER_CLUSTER) == OTHER_MEMBER
    assert await clusters(browser, APP) == {CLUSTER, OTHER_CLUSTER}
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
        await clusters(browser, "To do")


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
            await clusters(replace(page.browser, indexed_db=factory), APP)
