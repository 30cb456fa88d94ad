"""Backups of local storage and moves to a new link, in a browser that is killed or full."""

from unittest.mock import patch

import pytest

from tests.fakes.indexeddb import FakeIndexedDb, fake_browser
from tests.fakes.localstorage import FakeArea
from wraft.core.errors import StorageFull
from wraft.transport.common import new_key
from wraft.web._shell.storage.catalogue import delete_cluster, stored_clusters
from wraft.web._shell.storage.cluster_store import OLD_VERSIONS, ClusterStore
from wraft.web._shell.storage.pending_changes import PendingChangeStore


@pytest.fixture
def area() -> FakeArea:
    return FakeArea()


@pytest.fixture
def store(area: FakeArea) -> ClusterStore:
    return ClusterStore(area, fake_browser(FakeIndexedDb()), "todo", new_key())


def changes(store: ClusterStore) -> PendingChangeStore:
    return PendingChangeStore(store, FakeArea(), lambda _: None)


def records(store: ClusterStore) -> list[bytes]:
    return [record for _, record in sorted(changes(store).items())]


async def listed(store: ClusterStore) -> set[str]:
    return {cluster.name for cluster in await stored_clusters(store.area, store.browser, store.app)}


async def test_a_flush_is_restored_even_if_the_clock_was_set_back(
    store: ClusterStore, area: FakeArea
) -> None:
    await store.flush()
    written = dict(area.items)
    changes(store)[1] = b"milk"
    with patch("time.time", return_value=1000.0):
        await store.flush()
    area.items = written
    await store.recover()
    assert records(store) == [b"milk"]


async def test_a_flush_without_space_does_not_undo_later_changes(
    store: ClusterStore, area: FakeArea
) -> None:
    area.quota = 0
    await store.flush()
    area.quota = 1000
    changes(store)[1] = b"milk"
    await store.recover()
    assert records(store) == [b"milk"]


async def test_a_recovery_that_does_not_fit_fails_and_is_repeated(
    store: ClusterStore, area: FakeArea
) -> None:
    changes(store)[1] = b"milk" * 100
    await store.flush()
    area.items, area.quota = {}, 200
    with pytest.raises(StorageFull):
        await store.recover()
    area.quota = 1000
    await store.recover()
    assert records(store) == [b"milk" * 100]


async def test_a_change_that_was_removed_before_a_flush_does_not_return(
    store: ClusterStore, area: FakeArea
) -> None:
    changes(store)[1] = b"milk"
    written = dict(area.items)
    del changes(store)[1]
    await store.flush()
    area.items = written
    await store.recover()
    assert records(store) == []


async def test_a_backup_outlasts_a_reload(store: ClusterStore, area: FakeArea) -> None:
    changes(store)[1] = b"milk"
    await store.flush()
    await store.recover()
    area.clear()
    await store.recover()
    assert records(store) == [b"milk"]


def test_changes_move_behind_those_of_the_new_link_each_once_and_as_far_as_they_fit(
    store: ClusterStore, area: FakeArea
) -> None:
    new = store.with_key(new_key())
    changes(new)[1], changes(new)[2] = b"own", b"moved"
    changes(store)[1], changes(store)[2] = b"moved", b"milk"
    area.quota = 0
    changes(store).move_to(changes(new))
    assert (records(store), records(new)) == ([b"milk"], [b"own", b"moved"])
    area.quota = 1000
    changes(store).move_to(changes(new))
    assert (records(store), records(new)) == ([], [b"own", b"moved", b"milk"])


async def test_a_list_is_not_hidden_behind_a_link_whose_bookmark_does_not_fit(
    store: ClusterStore, area: FakeArea
) -> None:
    store.note_use()
    area.quota = area.used + 70  # enough to mark it as moved
    with pytest.raises(StorageFull):
        store.move_to(store.with_key(new_key()), hide=True)
    assert await listed(store) == {store.name}


async def test_an_old_link_stays_replaced_when_it_is_used(store: ClusterStore) -> None:
    store.move_to(store.with_key(new_key()))
    before = store.find_bookmark()
    store.note_use()
    assert store.find_bookmark() == before


@pytest.mark.parametrize("hide", [False, True])
async def test_an_old_link_with_a_version_set_aside_is_not_deleted_with_the_new_one(
    store: ClusterStore, area: FakeArea, *, hide: bool
) -> None:
    new = store.with_key(new_key())
    area.setItem(f"{store.item_key(OLD_VERSIONS)}000001/replaced", "{}")
    store.move_to(new, hide=hide)
    await delete_cluster(area, store.browser, store.app, new.name)
    assert await listed(store) == {store.name}
