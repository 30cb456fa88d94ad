"""`LocalStorage` keeps synced records, and detects the loss of all others."""

from __future__ import annotations

import asyncio
from functools import partial

import pytest

from tests.fakes.indexeddb import FakeJsError
from tests.unit.storage.localstorage.browser import NAMES, FakeBrowser
from tests.waiting import eventually
from wraft.core import Journal, StorageError
from wraft.core.errors import StorageFull
from wraft.core.interfaces import BoundedStorage
from wraft.storage.indexeddb.unstable import SyncedRecordStore, synced_name
from wraft.storage.localstorage import LocalStorage
from wraft.testing.conformance._waiting import turns


class Member(FakeBrowser):
    """The pages in which a member runs, one after the other."""

    def __init__(self) -> None:
        super().__init__()
        self.losses: list[Exception] = []
        self.results: dict[bytes, Exception | None] = {}
        """The result of each record, in the order of the calls of `done`."""
        self.storage: LocalStorage

    async def load(self) -> Journal:
        self.storage = self.open_page(self.losses.append)
        return await self.storage.load()

    async def is_unclean(self) -> bool:
        """Whether the next page finds that records may be missing."""
        return (await self.load()).unclean_shutdown

    def append(self, *records: bytes, sync: bool = False) -> None:
        for record in records:
            self.storage.append(record, partial(self._done, record), sync=sync)

    def checkpoint(self, record: bytes) -> None:
        self.storage.checkpoint(record, partial(self._done, record))

    async def sync(self, record: bytes) -> None:
        """Append a synced record, and wait until it is stored."""
        self.append(record, sync=True)
        await turns()
        assert self.results[record] is None

    def _done(self, record: bytes, error: Exception | None) -> None:
        assert record not in self.results
        self.results[record] = error


@pytest.fixture
async def member() -> Member:
    """A member that has stored one synced record."""
    member = Member()
    assert await member.load() == Journal([], None, unclean_shutdown=False, last_synced=None)
    await member.sync(b"first")
    return member


# --- order and acknowledgement ------------------------------------------------------------------


async def test_a_synced_record_waits_for_the_disk_and_others_wait_for_it(member: Member) -> None:
    member.append(b"immediately")
    assert list(member.results) == [b"first", b"immediately"]
    member.append(b"vote", sync=True)
    member.append(b"behind it")
    member.checkpoint(b"checkpoint")
    member.append(b"next vote", sync=True)
    member.append(b"last")
    member.databases.held = True
    await turns()
    assert list(member.results) == [b"first", b"immediately"]
    member.databases.release()
    await turns()
    written = [b"vote", b"behind it", b"checkpoint", b"next vote", b"last"]
    assert list(member.results.items())[2:] == [(record, None) for record in written]
    await member.storage.close()
    assert await member.load() == Journal(
        [b"next vote", b"last"], b"checkpoint", unclean_shutdown=False, last_synced=b"next vote"
    )


async def test_a_synced_record_that_a_done_callback_appends_waits_for_the_disk(
    member: Member,
) -> None:
    def append_vote(_: Exception | None) -> None:
        member.databases.held = True
        member.append(b"vote", sync=True)

    member.storage.append(b"configuration", append_vote, sync=True)
    member.append(b"behind it")
    await turns()
    assert list(member.results) == [b"first", b"behind it"]
    member.databases.release()
    await turns()
    assert member.results[b"vote"] is None
    assert (await member.load()).last_synced == b"vote"


async def test_a_done_callback_that_raises_does_not_stop_the_others(member: Member) -> None:
    reports: list[dict[str, object]] = []
    asyncio.get_running_loop().set_exception_handler(lambda _, report: reports.append(report))

    def fail(_: Exception | None) -> None:
        raise ValueError

    member.storage.append(b"vote", fail, sync=True)
    member.storage.append(b"behind it", fail)
    member.append(b"next")
    await turns()
    assert member.results == {b"first": None, b"next": None}
    assert len(reports) == 2
    member.databases.fail_next = FakeJsError("QuotaExceededError")
    member.storage.append(b"refused", fail, sync=True)
    member.append(b"refused too")
    await member.storage.close()
    assert isinstance(member.results[b"refused too"], StorageFull)


# --- clean and unclean shutdowns ----------------------------------------------------------------


async def test_without_an_acknowledged_record_no_shutdown_is_unclean() -> None:
    member = Member()
    await member.load()
    member.databases.held = True
    member.append(b"first", sync=True)
    await turns()
    member.crash({})
    assert await member.load() == Journal([], None, unclean_shutdown=False, last_synced=None)


async def stop_during_load(member: Member, steps: int) -> None:
    """Close the page after some steps of the event loop. IndexedDB loses what it was writing."""
    loading = asyncio.ensure_future(member.load())
    for _ in range(steps):
        await asyncio.sleep(0)
    member.storage.stop()
    member.crash()
    left = dict(member.area.items)
    loading.cancel()
    await asyncio.gather(loading, return_exceptions=True)
    member.area.items = left  # a closed page does not handle the cancellation


@pytest.mark.parametrize("steps", range(1, 20))
async def test_a_page_that_is_closed_during_load_is_a_clean_shutdown(
    member: Member, steps: int
) -> None:
    member.storage.stop()
    await stop_during_load(member, steps)
    marker = dict(member.area.items)
    assert not await member.is_unclean()
    member.append(b"lost")
    member.crash(marker)
    assert await member.is_unclean(), "the marker is of the page before"


# --- refused writes -----------------------------------------------------------------------------


async def test_before_load_and_after_a_shutdown_writes_are_refused(member: Member) -> None:
    member.append(b"dropped", sync=True)
    member.append(b"dropped too")
    member.storage.stop()
    await turns()
    for storage in member.storage, member.open_page():
        errors: list[Exception | None] = []
        storage.append(b"record", errors.append)
        storage.append(b"vote", errors.append, sync=True)
        storage.checkpoint(b"checkpoint", errors.append)
        assert [type(error) for error in errors] == [StorageError] * 3
    assert member.results == {b"first": None}
    assert (await member.load()).records == [b"first"]


async def test_close_completes_all_writes(member: Member) -> None:
    member.append(b"vote", sync=True)
    member.append(b"behind it")
    await asyncio.gather(member.storage.close(), member.storage.close())
    assert member.results == {b"first": None, b"vote": None, b"behind it": None}
    loaded = await member.load()
    assert loaded.records == [b"first", b"vote", b"behind it"]
    assert not loaded.unclean_shutdown


@pytest.mark.parametrize("close", [False, True])
async def test_after_a_refused_synced_record_all_writes_are_refused(
    member: Member, close: bool
) -> None:
    member.databases.fail_next = FakeJsError("QuotaExceededError")
    member.append(b"vote", sync=True)
    member.append(b"behind it")
    if close:
        await member.storage.close()
    else:
        await turns()
        member.append(b"later")
        member.checkpoint(b"later too")
        member.storage.stop()
    assert member.results.pop(b"first") is None
    assert {type(error) for error in member.results.values()} == {StorageFull}
    loaded = await member.load()
    assert (loaded.records, loaded.unclean_shutdown) == ([b"first"], True)


async def test_if_local_storage_is_full_no_synced_record_is_written(member: Member) -> None:
    member.area.quota = member.area.used
    member.append(b"refused")
    member.append(b"vote", sync=True)
    await turns()
    assert isinstance(member.results[b"vote"], StorageFull)
    member.area.quota *= 10
    assert (await member.load()).last_synced == b"first"


async def test_a_full_database_leaves_the_journal_readable_and_clean(member: Member) -> None:
    member.storage.stop()
    member.databases.fail_next = FakeJsError("QuotaExceededError")
    assert (await member.load()).last_synced == b"first"
    member.append(b"second")
    assert isinstance(member.results[b"second"], StorageFull)
    assert not await member.is_unclean()


@pytest.mark.parametrize("during_load", [False, True])
async def test_if_the_browser_deletes_the_synced_records_the_member_must_stop(
    member: Member, monkeypatch: pytest.MonkeyPatch, during_load: bool
) -> None:
    start_incarnation = SyncedRecordStore.start_incarnation

    async def delete_after_start(store: SyncedRecordStore, number: int) -> None:
        await start_incarnation(store, number)
        member.databases.evict(synced_name(*NAMES))
        await eventually(lambda: member.losses)

    if during_load:
        member.storage.stop()
        await member.storage.close()
        monkeypatch.setattr(SyncedRecordStore, "start_incarnation", delete_after_start)
        with pytest.raises(StorageError, match="Reload the page"):
            await member.load()
    else:
        member.databases.evict(synced_name(*NAMES))
        await eventually(lambda: member.losses)
    assert len(member.losses) == 1
    member.append(b"too late")
    assert isinstance(member.results[b"too late"], StorageError)
    await member.storage.close()
    assert member.page.proxies == set()


async def test_its_free_space_is_that_of_local_storage(member: Member) -> None:
    assert isinstance(member.storage, BoundedStorage)
    assert 0 < member.storage.free_space() < member.storage.quota == member.area.quota
    assert member.storage.can_store_checkpoint(1_000_000)
    assert not member.storage.can_store_checkpoint(20_000_000)
    assert member.storage.used == member.area.used
