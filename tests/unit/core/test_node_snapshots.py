"""A node whose journal is compacted."""

from dataclasses import dataclass, field

import anyio
import pytest
from msgspec.structs import replace

from tests.unit.core.cluster import QUICK, A, items, leader_of, member, three
from tests.waiting import eventually
from wraft.core import Context, Node
from wraft.core._journal.records import restore
from wraft.core.errors import Stopped
from wraft.core.interfaces import Journal
from wraft.core.keyvalue import KeyValue
from wraft.core.memory import MemoryNetwork, MemoryStorage

SMALL = replace(QUICK, snapshot_entries=20, trailing_entries=5)


async def test_a_member_that_always_writes_stays_within_its_quota() -> None:
    storage = MemoryStorage(quota=300_000)
    async with member(storage=storage, bootstrap=True) as node:
        for number in range(1000):
            await node.propose(KeyValue.put(str(number % 50), "x" * 1000))
        assert node.status().error is None
    async with member(storage=storage) as node:
        await eventually(lambda: len(items(node)) == 50)


async def test_a_restart_restores_the_snapshot_and_later_commands() -> None:
    storage = MemoryStorage()
    async with member(storage=storage, bootstrap=True, config=SMALL) as node:
        for number in range(50):
            await node.propose(KeyValue.put(str(number), "x"))
    restored = restore(Journal(storage.records, storage.stored_checkpoint), A)
    assert restored.snapshot is not None
    assert len(restored.entries) < 50
    async with member(storage=storage, config=SMALL) as node:
        await eventually(lambda: len(items(node)) == 50)


async def test_a_member_far_behind_catches_up_while_others_write() -> None:
    network = MemoryNetwork()
    async with three(network=network, config=SMALL) as members:
        away = next(one for one in members if one is not leader_of(members))
        here = [one for one in members if one is not away]
        for one in here:
            network.disconnect(away.node_id, one.node_id)
        for number in range(100):
            await leader_of(here).propose(KeyValue.put(str(number), "x"))
        behind = away.status().applied_index
        assert leader_of(here).status().log.first_index > behind + 1
        caught_up = anyio.Event()

        async def write() -> None:
            number = 100
            while not caught_up.is_set():
                await leader_of(here).propose(KeyValue.put(str(number), "y" * 100))
                number += 1

        async with anyio.create_task_group() as group:
            group.start_soon(write)
            for one in here:
                network.connect(away.node_id, one.node_id)
            await eventually(lambda: len(items(away)) > 100)
            assert away.status().log.snapshot_index > behind
            caught_up.set()
        await eventually(lambda: all(items(one) == items(away) for one in here))


async def test_take_snapshot_replaces_the_journal() -> None:
    storage = MemoryStorage()
    async with member(storage=storage, bootstrap=True) as node:
        await node.propose(KeyValue.put("k", "1"))
        node.admin.take_snapshot()
        assert storage.records == []
        assert node.status().log.snapshot_index == node.status().applied_index
    with pytest.raises(Stopped, match="cannot take a snapshot"):
        node.admin.take_snapshot()


async def test_a_storage_without_space_for_a_snapshot_does_not_stop_the_member() -> None:
    storage = MemoryStorage()
    async with member(storage=storage, bootstrap=True, config=SMALL) as node:
        await node.propose(KeyValue.put("k", "x" * 1000))
        storage.quota = storage.size + 5000
        for number in range(30):
            await node.propose(KeyValue.put(str(number), "x"))
        assert (node.status().error, storage.stored_checkpoint) == (None, None)


@dataclass
class Names:
    """A State that is a dataclass."""

    names: list[str] = field(default_factory=list)

    def apply(self, name: str, context: Context) -> int:
        self.names.append(name)
        return len(self.names)


async def test_a_dataclass_can_be_a_state() -> None:
    storage = MemoryStorage()

    def node(state: Names) -> Node[Names]:
        transport = MemoryNetwork().transport()
        return Node(state, node_id=A, storage=storage, transport=transport, bootstrap=True)

    async with node(Names()) as first:
        assert await first.propose("one") == 1
        first.admin.take_snapshot()
    state = Names()
    async with node(state) as second:
        assert await second.propose("two") == 2
    assert state.names == ["one", "two"]
