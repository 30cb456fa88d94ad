"""Listing and clearing stored clusters, on fakes of both storages."""

import asyncio

import pytest

from tests.fakes.indexeddb import FakeIndexedDb, FakePage
from tests.fakes.localstorage import FakeArea
from wraft.testing.conformance._waiting import turns
from wraft.transport.common import Durability, cluster_name, new_key
from wraft.web._shell.storage.catalogue import StoredCluster, delete_cluster, stored_clusters
from wraft.web._shell.storage.cluster_store import Bookmark, ClusterStore
from wraft.web._shell.storage.durable_area import STAMP

KEY = new_key(Durability.BROWSER)
OTHER = new_key(Durability.DISK)
MEMBER = "00000000000000aa"


class Browser:
    """The storages of a browser."""

    def __init__(self) -> None:
        self.area = FakeArea()
        self.databases = FakeIndexedDb()

    def store(self, app: str, key: str) -> ClusterStore:
        return ClusterStore(self.area, FakePage(self.databases).browser, app, key)

    async def write(self, app: str, key: str, *, used: float | None = None) -> str:
        """Store two records, and a bookmark if `used` is given; the cluster name."""
        store = self.store(app, key)
        storage = store.open(MEMBER)
        await storage.load()
        for sync in (True, False):
            storage.append(b"record", lambda _: None, sync=sync)
            await turns()
        await storage.close()
        if used is not None:
            store.save_bookmark(used=used)
        return store.name

    async def clusters(self, app: str = "todo") -> list[StoredCluster]:
        page = FakePage(self.databases)
        found = await stored_clusters(self.area, page.browser, app)
        assert page.proxies == set()
        return found

    async def clear(self, cluster: str) -> None:
        page = FakePage(self.databases)
        await delete_cluster(self.area, page.browser, "todo", cluster)
        assert page.proxies == set()


@pytest.fixture
async def storages() -> Browser:
    storages = Browser()
    storages.area.setItem("other", "data")
    storages.databases.open("other data", 1)
    return storages


@pytest.mark.parametrize("key", [KEY, OTHER], ids=["browser", "disk"])
async def test_only_the_bookmark_has_the_cluster_key(storages: Browser, key: str) -> None:
    assert await storages.clusters() == []
    cluster = await storages.write("todo", key, used=1000.0)
    (found,) = await storages.clusters()
    assert (found.name, found.bookmark) == (cluster, Bookmark(key, 1000.0))
    assert not any(key in name for name in [*storages.area.items, *storages.databases.stored])


async def test_a_flush_restores_only_what_a_killed_browser_has_lost(storages: Browser) -> None:
    store, on_disk = storages.store("todo", KEY), dict(storages.area.items)
    await storages.write("todo", KEY, used=1.0)
    flushed = dict(storages.area.items)
    await store.flush()
    storages.databases.lose_power()
    storages.area.items = on_disk
    await store.recover()
    assert flushed.items() <= storages.area.items.items()
    store.save_bookmark(used=2.0)
    await asyncio.sleep(3600)
    await store.recover()
    assert store.find_bookmark() == Bookmark(KEY, 2.0)
    store.save_bookmark(used=3.0)  # The log does not have this yet.
    await store.recover()
    assert store.find_bookmark() == Bookmark(KEY, 3.0)


async def test_clusters_are_sorted_by_last_use_and_those_without_a_bookmark_are_last(
    storages: Browser,
) -> None:
    unmarked = await storages.write("todo", new_key(Durability.DISK))
    first = await storages.write("todo", KEY, used=1000.0)
    last = await storages.write("todo", OTHER, used=2000.0)
    assert [cluster.name for cluster in await storages.clusters()] == [last, first, unmarked]


async def test_votes_without_a_journal_are_listed_and_can_be_cleared(storages: Browser) -> None:
    cluster = await storages.write("todo", KEY)
    storages.area.clear()
    assert [cluster.name for cluster in await storages.clusters()] == [cluster]
    await storages.clear(cluster)
    assert await storages.clusters() == []


async def test_clearing_a_cluster_removes_nothing_else(storages: Browser) -> None:
    first, last = [await storages.write("todo", key, used=1.0) for key in (KEY, OTHER)]
    await storages.write("bench", KEY, used=1.0)
    storages.area.setItem(f"raft-web/todo/{first}/view", "{}")  # as last_view.js does
    await storages.clear(first)
    left = [name for name in storages.area.items if f"todo/{first}" in name]
    assert left == [f"{STAMP}todo/{first}"]
    assert [cluster.name for cluster in await storages.clusters()] == [last]
    await storages.clear(last)
    assert await storages.clusters() == []
    assert [cluster.name for cluster in await storages.clusters("bench")] == [cluster_name(KEY)]
    assert storages.area.getItem("other") == "data"


async def test_an_interrupted_clearing_can_be_completed(storages: Browser) -> None:
    cluster = await storages.write("todo", KEY, used=1.0)
    votes = len(storages.databases.stored)

    def before_change(_kind: str, _key: str) -> None:
        assert len(storages.databases.stored) == votes, "the journal goes before its votes"

    storages.area.before_change = before_change
    with pytest.raises(AssertionError, match="before its votes"):
        await storages.clear(cluster)  # the bookmark goes last, when the votes are gone
    storages.area.before_change = None
    assert len(await storages.clusters()) == 1
    await storages.clear(cluster)
    assert await storages.clusters() == []


@pytest.mark.parametrize(
    "text",
    [
        "",
        "{}",
        "half a character: \ud800",
        '{"key": 3, "used": 1}',
        '{"key": "no key", "used": 1}',
        '{"key": "0123456789abcdef0123456789abcdef", "used": 1}',
    ],
)
async def test_a_damaged_bookmark_is_ignored(storages: Browser, text: str) -> None:
    cluster = await storages.write("todo", KEY)
    storages.area.setItem(f"raft-web/todo/{cluster}", text)
    (found,) = await storages.clusters()
    assert found.bookmark is None
