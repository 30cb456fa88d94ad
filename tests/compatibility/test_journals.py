"""Journals of members that ran: their next start finds everything, and they continue."""

import base64
import shutil
from collections.abc import Awaitable, Callable
from pathlib import Path

import msgspec
import pytest

from tests.compatibility.kept import FILES, kept
from tests.fakes.indexeddb import FakeIndexedDb, FakeUint8Array, StoredDatabase, fake_browser
from tests.fakes.localstorage import FakeArea
from tests.headless.processes import wraft
from tests.keyvalue import KeyValue
from wraft.core import Config, Node, Storage
from wraft.core._journal.records import restore
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core.memory import MemoryNetwork
from wraft.node import Member
from wraft.storage.sqlite import SqliteStorage
from wraft.testing.conformance._waiting import until
from wraft.web._shell.storage.catalogue import stored_clusters
from wraft.web._shell.storage.cluster_store import ClusterStore

KEY = "0123456789abcdef" * 2
MEMBER = "a2508bf7e9b423df"
SESSION = "5fbfda2a00fa583d"
QUICK = Config(heartbeat_interval=0.05, election_timeout=0.3)
BEFORE = {"first": "1", "second": "\u0621\u0710\u0621 \u0621\u0710\u0621 \U0001f600"}
"""Its bytes make halves of characters in local storage."""
INCARNATION = [198844642, True, 6, 1, False, ("bda20e0b1335f7d4",), ""]
ITEMS = {**BEFORE, "again": "later", "last": "3"}

Open = Callable[[], Awaitable[tuple[str, Storage]]]
"""Who has the journal, and a storage that is not loaded."""


def in_a_file(path: Path) -> Open:
    async def opened() -> tuple[str, Storage]:
        storage = SqliteStorage(path, cluster_name=SESSION)
        return storage.node_id, storage

    return opened


def in_a_window(name: str) -> Open:
    """As a page does it, which knows nothing but its app's name."""
    file = kept(name)
    area, databases = FakeArea(), FakeIndexedDb()
    area.items = file["local storage"]
    for title, database in file["indexed databases"].items():
        stored = databases.stored[title] = StoredDatabase(title)
        stored.store_name = database["store"]
        for value in database["values"]:
            data = base64.b64decode(value.get("base64", ""))
            stored.data[value["key"]] = value.get("text") or FakeUint8Array(data)

    async def opened() -> tuple[str, Storage]:
        browser = fake_browser(databases)
        (stored,) = await stored_clusters(area, browser, "todo")
        assert stored.bookmark is not None
        store = ClusterStore(area, browser, "todo", stored.bookmark.key)
        member = await store.find_member()
        assert member is not None
        return member, store.open(member)

    return opened


async def answers_to_what_was_proposed_before(network: MemoryNetwork, leader: str) -> list[int]:
    """Say once more what another member had said before the snapshot."""
    heard: list[bytes] = []
    peer = network.transport()
    await peer.start("peer", lambda _, payload: heard.append(payload), lambda _: None)
    peer.send(leader, bytes.fromhex(kept("proposed-again.json")["hex"]))

    def answers() -> list[int]:
        replies = [msgspec.msgpack.decode(payload[2 + payload[1] :]) for payload in heard]
        return [answer[1] for reply in replies if reply[0] == 6 for answer in reply[3]]

    await until(lambda: answers() != [], "no answer", 60)
    await peer.stop()
    return answers()


@pytest.mark.parametrize("place", ["member/journal.sqlite", "mode-disk.json", "mode-browser.json"])
async def test_a_member_continues(place: str, tmp_path: Path) -> None:
    if place.endswith(".json"):
        opened = in_a_window(place)
    else:
        opened = in_a_file(Path(shutil.copy(FILES / place, tmp_path)))
    member, storage = await opened()
    found = restore(await storage.load(), member)
    await storage.close()
    assert (found.term, found.voted_for, found.commit_index) == (4, member, 16)
    assert not found.incarnation.recovering
    assert found.snapshot is not None
    machine = StateMachine(KeyValue())
    machine.restore(found.snapshot.data)
    # msgspec silently skips a renamed field, and a session without it would apply a command twice.
    sessions = msgspec.msgpack.decode(machine.snapshot())[0]
    added = {"failed_count": 0, "unmeasured_levels": 0, "is_large_draft": False}
    assert sessions == {**added, **msgspec.msgpack.decode(found.snapshot.data)[0]}
    for items in (ITEMS, {**ITEMS, "new": "value"}):
        member, storage = await opened()
        network = MemoryNetwork()
        transport = network.transport()
        async with Node(
            KeyValue(), node_id=member, storage=storage, transport=transport, config=QUICK
        ) as node:
            assert await node.read(lambda state: dict(state.items)) == items
            assert node.status().voters == (member,)
            assert len(node.status().configuration.tombstones) == 2
            assert await answers_to_what_was_proposed_before(network, member) == [0]
            assert await node.propose(KeyValue.put("new", "value")) == items.get("new")
            assert node.state == KeyValue({**ITEMS, "new": "value"})


async def test_a_member_that_may_have_forgotten_still_knows_it(tmp_path: Path) -> None:
    opened = in_a_file(Path(shutil.copy(FILES / "doubtful.sqlite", tmp_path)))
    member, storage = await opened()
    incarnation = restore(await storage.load(), member).incarnation
    await storage.close()
    assert msgspec.to_builtins(incarnation) == INCARNATION
    _, storage = await opened()
    transport = MemoryNetwork().transport()
    async with Node(KeyValue(), node_id=member, storage=storage, transport=transport) as node:
        status = node.status()
        assert (status.recovering, status.term, len(status.voters)) == (True, 4, 3)
        assert node.state == KeyValue({**BEFORE, "again": "later"})


async def test_a_data_directory_is_still_its_members(tmp_path: Path) -> None:
    """It names the module and the class of its state: if they are renamed, both names must do."""
    folder = Path(shutil.copytree(FILES / "member", tmp_path / "member"))
    transport = MemoryNetwork().transport()
    async with Member(KeyValue(), KEY, transport=transport, data_directory=folder) as member:
        assert member.node_id == MEMBER
        assert await member.node.read(lambda state: dict(state.items)) == ITEMS


async def test_a_backup_is_restored(tmp_path: Path) -> None:
    file, directory = tmp_path / "backup", tmp_path / "member"
    file.write_bytes(base64.b64decode(kept("backup.json")["base64"]))
    state = "tests.keyvalue:KeyValue"
    assert wraft("restore", file, "--state", state, "--data", directory).code == 0
    transport = MemoryNetwork().transport()
    async with Member(KeyValue(), KEY, transport=transport, data_directory=directory) as member:
        assert await member.node.read(lambda state: state.items) == {"colour": "red"}
        assert member.node.admin.metadata == {"name": b"value"}
