"""What a killed browser loses of local storage returns from the redo log, and nothing else."""

import asyncio
from types import SimpleNamespace
from unittest.mock import AsyncMock, Mock

import pytest

from tests.fakes.indexeddb import FakeIndexedDb, FakeJsError, fake_browser
from tests.fakes.localstorage import FakeArea
from wraft.core.errors import StorageInUse
from wraft.storage import localstorage
from wraft.transport.common import new_key
from wraft.web._shell.model.identity import load_profile
from wraft.web._shell.storage.catalogue import delete_cluster, last_bookmark, stored_clusters
from wraft.web._shell.storage.cluster_store import IDENTITY, ClusterStore, ViewLink
from wraft.web._shell.storage.durable_area import LOG_DELAY, REDO_LOG
from wraft.web._shell.storage.pending_changes import PendingChangeStore


class Device:
    """A browser with one cluster."""

    def __init__(self) -> None:
        self.area, self.databases, self.key = FakeArea(), FakeIndexedDb(), new_key()
        self._on_disk: dict[str, str] = {}
        self._open()

    def _open(self) -> None:
        self.store = ClusterStore(self.area, fake_browser(self.databases), "todo", self.key)
        self.changes = PendingChangeStore(self.store, FakeArea(), lambda _: None)

    async def write_to_disk(self) -> None:
        await asyncio.sleep(2 * LOG_DELAY)
        self._on_disk = dict(self.area.items)

    async def kill(self) -> None:
        """Kill it a moment after the last change, and open the app's address."""
        await asyncio.sleep(2 * LOG_DELAY)
        self.databases.lose_power()
        self.area.items = dict(self._on_disk)
        await self.reload()

    async def reload(self) -> None:
        self._open()
        await self.store.area.restore_all()

    @property
    def log(self) -> list[bytes]:
        data = self.databases.stored[REDO_LOG].data
        return [value.to_bytes() for key, value in data.items() if isinstance(key, str)]


@pytest.fixture
def device(monkeypatch: pytest.MonkeyPatch) -> Device:
    lock = AsyncMock(return_value=SimpleNamespace(release=Mock()))
    monkeypatch.setattr(localstorage, "lock_member", lock)
    return Device()


async def test_changes_links_and_secrets_survive(device: Device) -> None:
    device.changes[1] = b"\x00milk\xff"
    device.store.note_use(title="\N{CHEESE WEDGE}")
    device.store.save(IDENTITY, "secret")
    ViewLink("view").save(device.store.area, "todo")
    load_profile(device.store.area)
    before = dict(device.area.items)
    await device.kill()
    assert len(before) == 5
    assert before.items() <= device.area.items.items()


async def test_they_survive_a_second_kill_days_later(device: Device) -> None:
    device.changes[1] = b"milk"
    await asyncio.sleep(100_000)
    await device.kill()
    device.changes[2] = b"tea"
    await device.kill()
    assert dict(device.changes.items()) == {1: b"milk", 2: b"tea"}


async def test_a_change_that_has_ended_does_not_return(device: Device) -> None:
    device.changes[1] = b"milk"
    await device.write_to_disk()
    del device.changes[1]
    await device.kill()
    assert not device.changes.items()


async def test_the_log_does_not_undo_what_it_has_missed(device: Device) -> None:
    """A page may close before it has logged a change, and an earlier version logs none."""
    device.changes[1] = b"milk"
    await device.write_to_disk()
    (key,) = (key for key in device.area.items if "queue" in key)
    device.area.removeItem(key)
    await device.reload()
    assert not device.changes.items()


async def test_changes_of_an_earlier_version_become_durable(device: Device) -> None:
    device.area.setItem(f"raft-web-queue/todo/{device.store.name}/7", "milk")
    device.changes.log_all()
    await device.kill()
    assert dict(device.changes.items()) == {7: b"milk"}


async def test_a_deleted_list_does_not_return_and_leaves_nothing(device: Device) -> None:
    store = device.store
    store.note_use()
    device.changes[1] = b"milk"
    await device.write_to_disk()
    await delete_cluster(device.area, store.browser, "todo", store.name)
    assert not any(b"milk" in entry or store.key.encode() in entry for entry in device.log)
    await device.kill()
    assert await stored_clusters(device.area, store.browser, "todo") == []
    await asyncio.sleep(3600)
    await device.reload()
    assert (device.area.items, device.log) == ({}, [])


async def test_a_cluster_that_another_tab_runs_is_left_alone(
    device: Device, monkeypatch: pytest.MonkeyPatch
) -> None:
    device.store.note_use()
    monkeypatch.setattr(localstorage, "lock_member", AsyncMock(side_effect=StorageInUse))
    await device.kill()
    assert last_bookmark(device.area, "todo") is None
    await device.store.recover()
    assert last_bookmark(device.area, "todo") is not None


async def test_a_refused_entry_is_written_with_the_next(device: Device) -> None:
    device.databases.fail_next = FakeJsError("QuotaExceededError")
    device.changes[1] = b"milk"
    assert not await device.store.area.sync()
    device.changes[2] = b"tea"
    await device.kill()
    assert dict(device.changes.items()) == {1: b"milk", 2: b"tea"}


async def test_quick_changes_share_a_transaction_that_follows_them(device: Device) -> None:
    for number in range(10):
        device.changes[number] = b"milk"
        await asyncio.sleep(LOG_DELAY / 20)
        del device.changes[number]
    assert not device.databases.committed
    await device.write_to_disk()
    assert len(device.databases.committed) == 1


async def test_an_entry_has_only_what_is_new_and_expires(device: Device) -> None:
    for number in range(100):
        device.changes[number] = b"milk"
    await asyncio.sleep(3600)
    device.changes[100] = b"tea"
    await device.write_to_disk()
    (entry,) = device.log
    assert (b"tea" in entry, b"milk" in entry) == (True, False)
