"""A closed cluster takes no command, and one of its members begins another one from its state."""

from contextlib import AsyncExitStack
from typing import Any

import msgspec
import pytest

from tests.unit.core.cluster import node_with
from tests.unit.core.kept_cluster import CONFIG
from tests.waiting import eventually
from wraft.core import Context, Environment, InvalidConfig, Node, NoLeader, OperationRefused
from wraft.core._types import CLOSED
from wraft.core.errors import StorageFailed
from wraft.core.memory import MemoryNetwork, MemoryStorage


class Notes(msgspec.Struct):
    notes: list[str] = []

    def apply(self, note: str, context: Context) -> None:
        self.notes.append(f"{context.sender}:{note}")
        if note == "later":
            context.call_at(context.now + 1000, str, "rings")


class World:
    def __init__(self, stack: AsyncExitStack) -> None:
        self.stack = stack
        self.network = MemoryNetwork()
        self.now = 0.0

    async def start(self, name: str, **options: Any) -> Node[Notes]:
        node: Node[Notes] = node_with(
            Notes(),
            name,
            self.network,
            config=CONFIG,
            environment=Environment(wall_clock=lambda: 1e9 + self.now),
            **options,
        )
        return await self.stack.enter_async_context(node)


async def prepare(node: Node[Notes], storage: MemoryStorage) -> None:
    await node.admin.prepare_successor(storage, cluster="next", metadata={})


async def test_no_command_follows_the_closing() -> None:
    async with AsyncExitStack() as stack:
        node = await World(stack).start("a", bootstrap=True)
        await node.propose("before")
        with pytest.raises(OperationRefused, match="close it first"):
            await prepare(node, MemoryStorage())
        await node.admin.set_metadata({CLOSED: b""})
        assert node.status().closed
        with pytest.raises(NoLeader, match="is closed"):
            await node.propose("after", timeout=0.05)
        assert node.state.notes == ["a:before"]


async def test_a_closed_cluster_cannot_be_reopened_but_its_successor_accepts_commands() -> None:
    storage = MemoryStorage()
    async with AsyncExitStack() as stack:
        node = await World(stack).start("a", bootstrap=True)
        await node.propose("before")
        await node.admin.set_metadata({CLOSED: b""})
        with pytest.raises(InvalidConfig, match="use prepare_successor"):
            await node.admin.set_metadata({CLOSED: None})
        assert node.status().closed
        with pytest.raises(InvalidConfig, match="cluster has 200 characters"):
            await node.admin.prepare_successor(storage, cluster="x" * 200, metadata={})
        await prepare(node, storage)
        successor = await World(stack).start("a", storage=storage)
        await successor.propose("after")
        assert successor.state.notes == ["a:before", "a:after"]


async def test_the_successor_has_the_timers_and_applies_each_queued_command_once() -> None:
    queue: dict[int, bytes] = {}
    storage = MemoryStorage()
    async with AsyncExitStack() as stack:
        old = World(stack)
        a, b = await old.start("a", bootstrap=True), await old.start("b", queue=queue)
        await a.propose("later")
        await eventually(lambda: b.state.notes)
        b.host.enqueue("applied")
        applied = dict(queue)
        await eventually(lambda: not queue)
        await a.admin.set_metadata({CLOSED: b""})
        b.host.enqueue("waits")
        queue.update(applied)  # as after a crash
        await eventually(lambda: b.status().closed)
        await prepare(a, storage)
    async with AsyncExitStack() as stack:
        new = World(stack)
        a = await new.start("a", storage=storage)
        assert a.state.notes == ["a:later", "b:applied"]
        b = await new.start("b", queue=queue)
        await eventually(lambda: "b:waits" in a.state.notes)
        new.now = 2000
        await b.propose("last")
        await eventually(lambda: "b:last" in b.state.notes)
        assert b.state.notes == ["a:later", "b:applied", "b:waits", ":rings", "b:last"]


async def test_an_interrupted_journal_is_completed_and_a_used_one_stays() -> None:
    async with AsyncExitStack() as stack:
        node = await World(stack).start("a", bootstrap=True)
        await node.propose("old")
        await node.admin.set_metadata({CLOSED: b""})
        storage = MemoryStorage()
        for storage.quota in 0, 30, 80:
            with pytest.raises(StorageFailed):
                await prepare(node, storage)
        storage.quota = None
        for count in 1, 2:
            await prepare(node, storage)
            async with AsyncExitStack() as inner:
                successor = await World(inner).start("a", storage=storage)
                await successor.propose("new")
                assert successor.state.notes == ["a:old", *["a:new"] * count]
