"""Finding and opening the journal of a cluster, on fakes of both storages."""

from __future__ import annotations

import pytest

from tests.fakes.indexeddb import FakeIndexedDb, FakePage
from tests.fakes.localstorage import FakeArea
from tests.waiting import eventually
from wraft.core import Journal
from wraft.core.errors import JournalDamaged
from wraft.storage.indexeddb import IndexedDbStorage, journal_name
from wraft.storage.indexeddb.unstable import journal_prefix, synced_name
from wraft.storage.localstorage import LocalStorage
from wraft.testing.conformance._waiting import turns
from wraft.transport.common import Durability, new_key
from wraft.web._shell.storage.cluster_store import ClusterStore, MemberStorage

APP = "todo"
MEMBER = "00000000000000aa"
OTHER = "00000000000000bb"


class Browser:
    """The storages of a browser, and a cluster."""

    def __init__(self, durability: str = "browser") -> None:
        self.area = FakeArea()
        self.databases = FakeIndexedDb()
        self.key = new_key(Durability(durability))
        self.losses: list[Exception] = []

    def store(self) -> ClusterStore:
        """The store of a page that was just opened."""
        return ClusterStore(self.area, FakePage(self.databases).browser, APP, self.key)

    async def write(self, member: str = MEMBER) -> MemberStorage:
        """Store a synced record and another one."""
        storage = self.store().open(member, on_lost=self.losses.append)
        await storage.load()
        storage.append(b"identity", _succeeds, sync=True)
        storage.append(b"record", _succeeds)
        await turns()
        return storage

    @property
    def names(self) -> tuple[str, str]:
        return APP, self.store().name


def _succeeds(error: Exception | None) -> None:
    assert error is None


@pytest.mark.parametrize("durability", ["disk", "browser"])
async def test_a_member_is_found_with_its_journal(durability: str) -> None:
    browser = Browser(durability)
    assert await browser.store().find_member() is None
    await (await browser.write()).close()
    assert await browser.store().find_member() == MEMBER
    journal = await browser.store().open(MEMBER).load()
    assert journal.records == [b"identity", b"record"]
    browser.key = new_key(Durability.DISK)
    assert await browser.store().find_member() is None, "another cluster"


async def test_the_mode_decides_where_the_journal_is() -> None:
    browser = Browser("disk")
    assert isinstance(await browser.write(), IndexedDbStorage)
    assert browser.area.items == {}
    assert list(browser.databases.stored) == [journal_name(*browser.names, MEMBER)]
    browser = Browser("browser")
    assert isinstance(await browser.write(), LocalStorage)
    assert browser.area.items[f"{journal_prefix(*browser.names, MEMBER)}r000000000002"] == "record"
    assert list(browser.databases.stored) == [synced_name(*browser.names, MEMBER)]


@pytest.mark.parametrize("durability", ["disk", "browser"])
async def test_a_loss_is_reported(durability: str) -> None:
    browser = Browser(durability)
    await browser.write()
    for name in list(browser.databases.stored):
        browser.databases.evict(name)
    await eventually(lambda: browser.losses)
    (loss,) = browser.losses
    assert "deleted" in str(loss)


@pytest.mark.parametrize("synced", [True, False])
async def test_a_record_written_after_the_storage_was_cleared_is_removed(synced: bool) -> None:
    """A window learns a moment too late that its local storage was cleared."""
    browser = Browser()
    await browser.write()
    browser.area.clear()
    browser.area.setItem(journal_prefix(*browser.names, MEMBER) + "r000000000003", "record")
    if not synced:
        browser.databases.evict(synced_name(*browser.names, MEMBER))
    assert await browser.store().find_member() == (MEMBER if synced else None)
    loaded = await browser.store().open(MEMBER if synced else OTHER).load()
    assert isinstance(loaded, Journal)
    assert (loaded.records, loaded.unclean_shutdown) == ([], synced)
    assert not [key for key in browser.area.items if "/r0" in key]


async def test_a_journal_without_its_votes_is_refused_and_not_changed() -> None:
    browser = Browser()
    await browser.write()
    browser.databases.evict(synced_name(*browser.names, MEMBER))
    before = dict(browser.area.items)
    for _ in range(2):
        assert await browser.store().find_member() == MEMBER
        with pytest.raises(JournalDamaged, match="votes are missing"):
            await browser.store().open(MEMBER).load()
    assert browser.area.items == before


async def test_a_journal_with_the_votes_of_another_member_is_refused() -> None:
    browser = Browser()
    await browser.write()
    browser.databases.evict(synced_name(*browser.names, MEMBER))
    items = dict(browser.area.items)
    browser.area.clear()
    await browser.write(OTHER)
    browser.area.items = items
    with pytest.raises(JournalDamaged, match=f"2 members.*{MEMBER}, {OTHER}"):
        await browser.store().find_member()


async def test_a_journal_of_the_other_mode_is_refused() -> None:
    browser = Browser("disk")
    browser.area.setItem(journal_prefix(*browser.names, MEMBER) + "r000000000001", "record")
    with pytest.raises(JournalDamaged, match="on disk, but local storage has some"):
        await browser.store().find_member()


@pytest.mark.parametrize("durability", ["disk", "browser"])
async def test_two_members_of_one_cluster_are_refused(durability: str) -> None:
    browser = Browser(durability)
    for member in (MEMBER, OTHER):
        await browser.write(member)
        browser.area.clear()
    with pytest.raises(JournalDamaged, match="2 members"):
        await browser.store().find_member()
