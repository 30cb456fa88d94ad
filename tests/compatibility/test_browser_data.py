"""What a browser stores besides its journals: pending changes, identity, links and versions.

The samples are the local storage and IndexedDB of three origins in Chromium, after this story in
the todo app of commit e2967f2a, with a keeper:

1. Ann (`owner`) makes a list with three items, and Ben (`guest`) opens it and leaves.
2. Ann deletes "Tea" and makes a new link. When Ben opens that, his old version is set aside.
3. Ann's `tablet` opens the view-only link and then the owner link, and continues as Ann.
4. Ann and Ben both edit "Milk", and Ann's edit is refused.
5. The keeper freezes, and Ann makes three more changes. The first is proposed, and all are pending.
"""

import asyncio
import base64
import json
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from unittest.mock import Mock

import msgspec
import pytest

from tests.compatibility.kept import kept
from tests.fakes.indexeddb import FakeIndexedDb, FakeUint8Array, StoredDatabase, fake_browser
from tests.fakes.localstorage import FakeArea
from tests.unit.web.fake_page import FakePage, FakeRoot
from tests.unit.web.shell.browser import Transport
from tests.waiting import eventually
from todo.page import missing_items
from todo.state import CHANGED, Changed, Todo, TodoState
from wraft.core.memory import MemoryNetwork
from wraft.storage import indexeddb
from wraft.storage.indexeddb.unstable import BACKUP
from wraft.transport.common import Kind
from wraft.transport.keeper.native import NativeKeeperTransport
from wraft.web._shell.model import identity, link_rotation, ownership
from wraft.web._shell.model.daily_versions import DailyVersions, saved_at
from wraft.web._shell.model.earlier_versions import EarlierVersions
from wraft.web._shell.model.identity import Identity, Profile, load_profile
from wraft.web._shell.model.link_rotation import has_newer_link
from wraft.web._shell.model.ownership import Ownership
from wraft.web._shell.page.settings import Settings
from wraft.web._shell.session.room import MemberRoom
from wraft.web._shell.session.runner import MemberRunner
from wraft.web._shell.storage import cluster_store
from wraft.web._shell.storage.catalogue import StoredCluster, stored_clusters
from wraft.web._shell.storage.cluster_store import Bookmark, ClusterStore, MemberNames, ViewLink
from wraft.web._shell.storage.data_file import decode_file, kind_of_file
from wraft.web._shell.storage.people import Listing, people_in
from wraft.web._shell.ui import document
from wraft.web.app import PageOptions

DUMPED_AT = 1799136500.0
OLD_KEY, OLD_NAME = "60eeeb6c04ced802d686d8db5dcf36b7", "d745fb3b367c53c4"
KEY, NAME = "592314fc53e867c9db4a89c8afe3d5d6", "9d8eb4e3edd8db4a"
VIEW_KEY = "viewi47bezapcoplbmi3wehxtpeu3wo6gj2q5b6ycobbibhfodemy5lq4af2un2prfdlpeqyk2sqimgdodpx"
VIEW_NAME = "437c8b26e80a49de"
OLD_SECRET, SECRET = "15549d44e204564e3fb98a63", "5e4763066e7b42e4e2bc7464"

ANN = Profile("Ann Ström", 3, chosen=True, id="person:351adc1b7b2d8a49")
BEN = Profile("Ben", 6, chosen=True, id="person:2e2fae785b04bbf9")
UNNAMED = Profile("Kind Heron", 7, id="person:5eed2f48226bf850")

MILK, CHEESE, TEA = "5b98dcf136e8b79d", "833b64f5bd24ede8", "50a5b7a9b2219b19"
BREAD, APPLES = "8ea65abfaa4b5656", "7e3bf8698c1dd183"
WITHOUT_TEA = [(MILK, Todo("Milk")), (CHEESE, Todo("Käse 🧀", completed=True))]
WITH_TEA = [*WITHOUT_TEA, (TEA, Todo("Tea"))]


@pytest.fixture(autouse=True)
def _without_a_browser(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(document, "Root", FakeRoot)
    monkeypatch.setattr(time, "time", lambda: DUMPED_AT)  # Daily versions expire.


def store_of(device: str, key: str = KEY) -> ClusterStore:
    sample = kept(f"browser_data_{device}.json")
    area, databases = FakeArea(), FakeIndexedDb()
    area.items = sample["local storage"]
    for name, database in sample["indexed databases"].items():
        stored = databases.stored[name] = StoredDatabase(name)
        stored.store_name = database["store"]
        for value in database["values"]:
            data = base64.b64decode(value.get("base64", ""))
            stored.data[value["key"]] = value.get("text") or FakeUint8Array(data)
    return ClusterStore(area, fake_browser(databases), "todo", key)


@asynccontextmanager
async def offline_page(store: ClusterStore) -> AsyncIterator[MemberRoom]:
    """Open a list on a device that reaches nobody."""
    runner = MemberRunner(
        FakePage(Settings("todo", "todo.page:app", "todo")),
        Mock(make_state=TodoState, options=PageOptions(missing_items, keeps_refused=True)),
        store,
        "/",
        connect=lambda *_, **__: Transport(MemoryNetwork(), 1024 * 1024),
        connect_keepers=NativeKeeperTransport,
        evict=ClusterStore.lock,
    )
    async with asyncio.TaskGroup() as tasks:
        tasks.create_task(runner.run(bootstrap=False, entered=lambda: None))
        presenter = await eventually(lambda: runner.presenter)
        presenter.poll()
        yield presenter.room
        runner.stop()


def items_of(state: TodoState) -> list[tuple[str, Todo]]:
    assert state.name == ""
    return list(state.todos.items())


# --- pending changes ------------------------------------------------------------------------------


async def test_pending_and_refused_changes_are_shown_in_their_order() -> None:
    async with offline_page(store_of("owner")) as room:
        assert [change.command for change in room.changes] == [
            TodoState.retitle(MILK, "Goat milk", "Milk"),
            TodoState.add("Bread", BREAD),
            TodoState.add("Äpfel 🍎", APPLES),
            TodoState.set_completed(CHEESE, completed=False),
        ]
        refusal, *others = (change.error for change in room.changes)
        assert (type(refusal), str(refusal), others) == (Changed, CHANGED, [None] * 3)
        assert items_of(room.state) == [(MILK, Todo("Oat milk")), WITHOUT_TEA[1]]
        assert items_of(room.optimistic_state) == [
            (MILK, Todo("Oat milk")),
            (CHEESE, Todo("Käse 🧀")),
            (BREAD, Todo("Bread")),
            (APPLES, Todo("Äpfel 🍎")),
        ]


async def test_pending_changes_keep_their_sender_and_what_prevents_duplicates() -> None:
    async with offline_page(store_of("owner")) as room:
        records = [change.record for change in room.changes]
    assert [(record.client, record.sequence, record.proposed_at) for record in records] == [
        ("f7fd637028041763", 42095877773547, 5),
        ("3f25c9f505cfa52d", 8318874653553, 7),
        ("3f25c9f505cfa52d", 8318874653554, None),
        ("3f25c9f505cfa52d", 8318874653555, None),
    ]
    for record in records:
        assert (record.version, record.sender, record.is_owner) == (1, ANN.id, True)


# --- identity and links ---------------------------------------------------------------------------


@pytest.mark.parametrize(
    "device, own, person, secret",
    [("owner", ANN, ANN, SECRET), ("guest", BEN, BEN, ""), ("tablet", UNNAMED, ANN, SECRET)],
)
async def test_a_device_keeps_its_person_and_its_rights(device, own, person, secret) -> None:
    assert load_profile(store_of(device).area) == own
    async with offline_page(store_of(device)) as room:
        user = room.presence.identity
        assert (user.profile, user.has_arrived, user.can_rename) == (person, True, own == person)
        assert user.directory.profiles == {ANN.id: ANN, BEN.id: BEN}
        assert (room.is_owner, room.ownership.secret) == (bool(secret), secret)
        assert room.ownership.unpublished() == {}  # It has found the digest of its secret.


def test_the_old_link_keeps_its_own_secret_and_person() -> None:
    store = store_of("owner", OLD_KEY)
    rights = Ownership(store)
    assert (rights.secret, rights.should_keep_link) == (OLD_SECRET, True)
    assert Identity(store).profile == ANN


async def test_the_owners_secret_is_recovered_if_local_storage_was_lost() -> None:
    store = store_of("owner")
    store.area.plain.clear()
    await store.recover()
    assert Ownership(store).secret == SECRET


async def test_the_copy_of_an_earlier_version_moves_into_the_redo_log() -> None:
    store = store_of("owner")
    await store.recover()
    assert not await indexeddb.find_member(store.browser, "todo", NAME, BACKUP)
    store.area.plain.clear()
    async with offline_page(store) as room:
        assert (len(room.changes), room.ownership.secret) == (4, SECRET)


async def test_the_copy_of_an_earlier_version_does_not_replace_newer_items() -> None:
    store = store_of("owner")
    newer = store.item_key("raft-web-queue/{app}/{name}/99")
    store.area.plain.setItem(newer, "made after the copy")
    await store.recover()
    assert store.area.getItem(newer) == "made after the copy"


async def test_a_redo_log_restores_what_a_killed_browser_has_lost() -> None:
    store = store_of("killed")
    await store.recover()
    items = {key: text for key, text in store.area.plain.items.items() if "stamp" not in key}
    assert items == {"raft-person": "Zoë", f"raft-web-queue/todo/{NAME}/2": "\x00tea\xff\ud83e"}


@pytest.mark.parametrize(
    "device, key, member, name",
    [
        ("owner", KEY, "cb898357-d4003d8c", ANN.name),
        ("owner", OLD_KEY, "463b1d9d-501445b8", BEN.name),
        ("guest", OLD_KEY, "f5d93a4e-0b7dacd7", ANN.name),
        ("tablet", KEY, "f5d93a4e-0b7dacd7", ANN.name),
    ],
)
def test_absent_members_keep_their_names(device, key, member, name) -> None:
    assert MemberNames(store_of(device, key)).get(member) == name


LISTED = {
    "owner": [
        (NAME, Bookmark(KEY, 1799136478.9910002, "Goat milk, Käse 🧀, Bread", is_chosen=True)),
        (OLD_NAME, Bookmark(OLD_KEY, 0, "Milk, Käse 🧀", moved_to=KEY)),
    ],
    "guest": [
        (NAME, Bookmark(KEY, 1799136469.48, "Oat milk, Käse 🧀")),
        (OLD_NAME, Bookmark(OLD_KEY, 0, "Milk, Käse 🧀, Tea")),
    ],
    "tablet": [
        (VIEW_NAME, None, ViewLink(VIEW_KEY, "Milk, Käse 🧀")),
        (NAME, Bookmark(KEY, 0, "Milk, Käse 🧀")),
    ],
}


@pytest.mark.parametrize("device", LISTED)
async def test_the_overview_lists_every_link(device) -> None:
    store = store_of(device)
    found = await stored_clusters(store.area, store.browser, "todo")
    assert found == [StoredCluster(*cluster) for cluster in LISTED[device]]


@pytest.mark.parametrize("device", ["owner", "guest"])
def test_the_old_link_is_known_to_have_a_successor(device) -> None:
    assert has_newer_link(store_of(device, OLD_KEY))
    assert not has_newer_link(store_of(device))


async def test_the_new_links_metadata_proves_which_link_it_replaces() -> None:
    store = store_of("tablet")  # It never had the old link.
    store.area.removeItem(store.item_key(cluster_store.LINK_NOTES))
    assert not has_newer_link(store.with_key(OLD_KEY))
    async with offline_page(store):
        assert has_newer_link(store.with_key(OLD_KEY))


@pytest.mark.parametrize(
    "prefix, item, kind",
    [
        ("raft-web-person/", cluster_store.IDENTITY, identity._Notes),
        ("raft-web-ownership/", cluster_store.OWNERSHIP, ownership._Notes),
        ("raft-web-link/", cluster_store.LINK_NOTES, link_rotation._Notes),
    ],
    ids=["identity", "ownership", "link"],
)
def test_no_field_of_the_notes_is_dropped(prefix, item, kind) -> None:
    """A renamed field would be skipped silently, and get its default."""
    compared = 0
    for device in LISTED:
        for key, name in (KEY, NAME), (OLD_KEY, OLD_NAME):
            store = store_of(device, key)
            if text := store.area.getItem(f"{prefix}todo/{name}"):
                loaded = json.loads(msgspec.json.encode(store.load(item, kind)))
                assert loaded.items() >= json.loads(text).items()
                compared += 1
    assert compared >= 3


# --- earlier versions -----------------------------------------------------------------------------


def contents_of(text: str):
    """Return the items, the time and the people of a version."""
    state, timeline, metadata = decode_file(text, "todo", TodoState())
    assert (timeline.timers, timeline.next_timer) == ({}, 1)
    return items_of(state), timeline.now, people_in(metadata)


def listings(*people: Profile) -> dict[str, Listing]:
    return {person.id: Listing(person.name, person.colour) for person in people}


def test_a_version_that_was_set_aside_opens() -> None:
    (version,) = EarlierVersions(Mock(), store_of("guest"), TodoState, None, Mock()).set_aside()
    assert (version.reason, version.source) == ("replaced", "journal")
    assert kind_of_file(version.text) is Kind.KEPT
    assert contents_of(version.text) == (WITH_TEA, 1799136414.387, listings(ANN, BEN))


@pytest.mark.parametrize(
    "device, name, saved, contents",
    [
        ("owner", OLD_NAME, 1799136426, (WITH_TEA, 1799136414.387, listings(ANN, BEN))),
        ("guest", OLD_NAME, 1799136421, (WITH_TEA, 1799136414.387, listings(ANN))),
        ("guest", NAME, 1799136469, (WITHOUT_TEA, 1799136428.708999, listings(ANN, BEN))),
        ("tablet", NAME, 1799136455, (WITHOUT_TEA, 1799136428.708999, listings(ANN, BEN))),
        ("tablet", VIEW_NAME, 1799136446, (WITHOUT_TEA, 0, listings(ANN, BEN))),
    ],
)
def test_a_daily_version_opens(device, name, saved, contents) -> None:
    daily = DailyVersions(store_of(device).area, "todo", lambda: [name])
    daily.trim()
    (item,) = daily.items()
    assert (saved_at(item), contents_of(daily.read(item))) == (saved, contents)
