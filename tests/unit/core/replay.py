"""Members that write a log with one program, and replay it with another."""

import asyncio
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from copy import deepcopy
from typing import Any, ClassVar

from msgspec import Struct

from tests.unit.core.cluster import QUICK
from tests.unit.core.kept_cluster import People
from tests.unit.core.releases import disguise
from wraft.core import Context, Node, Stopped, command
from wraft.core._journal.records import restore
from wraft.core._types import Entry
from wraft.core.memory import MemoryStorage
from wraft.core.status import CorruptState

RECORDED = 2 * QUICK.compare_interval
"""Seconds after which a change has its record."""


class Expense(Struct):
    title: str


class Expenses(Struct):
    app_name: ClassVar[str] = "expenses"
    items: dict[int, Expense] = {}
    count: int = 0

    @command
    def save(self, context: Context, title: str, year: int) -> None:
        self.add(title, year)

    @command
    def delete(self, context: Context, number: int) -> None:
        del self.items[number]

    def add(self, title: str, year: int) -> None:
        self.count += 1
        self.items[self.count] = Expense(title)


class Site(People):
    """Members with any program."""

    def __init__(self) -> None:
        super().__init__(QUICK)
        self.kept: list[CorruptState] = []
        self.log: Sequence[Entry] = ()
        """Set by `write`. From then on members take a snapshot when they stop."""

    @asynccontextmanager
    async def run(self, state: Any, name: str = "ann") -> AsyncIterator[Node[Any]]:
        disguise(type(state), Expenses)
        storage = self.storages.setdefault(name, MemoryStorage())
        async with Node(
            state,
            node_id=name,
            storage=storage,
            transport=self.network.transport(),
            config=self.config,
            bootstrap=name == "ann",
            keep_corrupt=self.kept.append,
            snapshot_on_exit=bool(self.log),
        ) as node:
            yield node

    async def write(self, *, keepers: int = 0, crashes: bool = True) -> None:
        async with self.run(Expenses()) as ann:
            if keepers:
                await self.keep(ann, keepers)
            await write(ann)
            if crashes:
                await asyncio.sleep(RECORDED)
                ann.host.halt(Stopped("killed"))
        self.log = (await self.stored()).entries

    async def stored(self, name: str = "ann") -> Any:
        return restore(await deepcopy(self.storages[name]).load(), name)


async def write(node: Node[Any]) -> None:
    for title, year in ("Typo", 26), ("Wrong", 2026), ("Hotel", 2026):
        await node.propose(Expenses.save(title, year))
    await node.propose(Expenses.delete(2))
