import asyncio
from types import SimpleNamespace

import pytest
from msgspec.structs import replace

from tests.unit.storage.indexeddb.support import (
    APP,
    MEMBER,
    NAME,
    OTHER_MEMBER,
    OTHER_SESSION,
    SESSION,
    SYNCED_NAME,
    loaded,
    opened,
)
from wraft.storage.indexeddb import clear, find_member, journal_name, sessions, usage
from wraft.storage.indexeddb.errors import InvalidName, SeveralMembers, StorageInUse, StorageRefused
from wraft.storage.indexeddb.fake import FakeIndexedDb, FakeJsError, FakePage, StoredDatabase
from wraft.storage.indexeddb.journal import FORMAT, HEAD
from wraft.storage.indexeddb.names import SYNCED

OTHERS_NAME = journal_name(APP, OTHER_SESSION, OTHER_MEMBER)


async def test_a_member_is_found_by_its_session() -> None:
    databases = FakeIndexedDb()
    browser = FakePage(databases).browser
    assert await find_member(browser, APP, SESSION) is None
    for name in (NAME, OTHERS_NAME):
        await loaded(databases, name)
    databases.open("of another program", 1)
    assert await find_member(browser, APP, SESSION) == MEMBER
    assert await find_member(browser, APP, SESSION, SYNCED) is None
    assert await find_member(browser, "bench", SESSION) is None
    assert await sessions(browser, APP) == {SESSION: [MEMBER], OTHER_SESSION: [OTHER_MEMBER]}
    await loaded(databases, journal_name(APP, SESSION, OTHER_MEMBER))
    with pytest.raises(SeveralMembers, match=f"{MEMBER}, {OTHER_MEMBER}"):
        await find_member(browser, APP, SESSION)


async def test_a_wrong_name_is_refused() -> None:
    """It would seem to have no data, for example if it is the key of the session."""
    browser = FakePage(FakeIndexedDb()).browser
    for call in (find_member, clear):
        with pytest.raises(InvalidName, match="session must be"):
            await call(browser, APP, SESSION * 2)
        with pytest.raises(InvalidName, match="app must be"):
            await call(browser, "To do", SESSION)
    for list_all in (sessions, usage):
        with pytest.raises(InvalidName, match="app must be"):
            await list_all(browser, "To do")


async def test_usage_is_the_size_of_all_databases_of_a_session() -> None:
    databases = FakeIndexedDb()
    page = FakePage(databases)
    assert await usage(page.browser, APP) == {}
    for name, size in ((NAME, 1000), (OTHERS_NAME, 50)):
        running = await opened(databases, name)
        running.put(bytes(size))
        await running.storage.close()
    await loaded(databases, journal_name("bench", SESSION, MEMBER))
    copy = databases.stored[SYNCED_NAME] = StoredDatabase(SYNCED_NAME)
    copy.store_name = databases.stored[NAME].store_name
    copy.data = {**databases.stored[NAME].data, HEAD: f"{FORMAT} {SYNCED_NAME}"}
    assert await usage(page.browser, APP) == {SESSION: 2 * 1013, OTHER_SESSION: 62}
    databases.stored[NAME].data[HEAD] = "nonsense"
    assert await usage(page.browser, APP) == {SESSION: 1013, OTHER_SESSION: 62}
    assert page.proxies == set()


async def test_a_session_can_be_cleared_while_its_usage_is_measured() -> None:
    databases = FakeIndexedDb()
    page = FakePage(databases)
    for turns in range(4):
        await loaded(databases)
        measuring = asyncio.ensure_future(usage(page.browser, APP))
        for _ in range(turns):
            await asyncio.sleep(0)
        await clear(page.browser, APP, SESSION)
        assert await measuring in ({SESSION: 0}, {})
        assert databases.stored == {}, "the measurement has created it again"
    assert page.proxies == set()


async def test_clear_removes_a_session_and_stops_its_member() -> None:
    databases = FakeIndexedDb()
    for name in (NAME, OTHERS_NAME):
        await loaded(databases, name)
    databases.stored[SYNCED_NAME] = databases.stored[NAME]
    running = await opened(databases)
    page = FakePage(databases)
    await clear(page.browser, APP, SESSION)
    assert list(databases.stored) == [OTHERS_NAME]
    assert len(running.losses) == 1
    assert page.proxies == set()


async def test_clear_fails_if_another_tab_does_not_close_the_database() -> None:
    databases = FakeIndexedDb()
    running = await opened(databases)
    (connection,) = databases.stored[NAME].connections
    connection.onversionchange = None
    with pytest.raises(StorageInUse, match="close that tab"):
        await clear(FakePage(databases).browser, APP, SESSION)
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
        with pytest.raises(StorageRefused, match=message):
            await sessions(replace(page.browser, indexed_db=factory), APP)
