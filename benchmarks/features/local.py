"""What an author's own process runs: a `Node` in memory, `Replica` and `StateConformance`."""

from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager, suppress
from functools import partial
from itertools import count
from pathlib import Path
from time import perf_counter, process_time
from typing import Final

from msgspec import Struct

from benchmarks.features.cases import Cases, Sizes, time_of
from wraft.core import Node, Refused, command, query
from wraft.testing import Replica, check_state

_CHECKED_SECONDS: Final = 1.0
"""A new draft checks every command for nondeterminism. It has stopped after this much CPU time."""


class Item(Struct):
    """A line of a todo list."""

    text: str
    done: bool = False


class Items(Struct):
    """A todo list."""

    items: dict[int, Item] = {}

    @command
    def put(self, number: int, text: str) -> None:
        """Add or replace an item."""
        if not text:
            raise Refused("The text is empty.")
        self.items[number] = Item(text)

    @command
    def fill(self, size: int) -> None:
        """Add this many items."""
        for number in range(size):
            self.items[number] = Item(f"item {number} of a long list")

    @query
    def text(self, number: int) -> str:
        """Return the text of an item."""
        return self.items[number].text

    @query
    def field(self, number: int, name: str) -> str:
        """Return any field of an item. `getattr` keeps this from being evidently read-only."""
        return str(getattr(self.items[number], name))


async def _on_a_node(
    action: Callable[[Node[Items], int], Awaitable[object]],
    size: int,
    seconds: float,
    *,
    draft: bool = False,
) -> float:
    numbers = count()
    async with Node(Items(), draft=draft) as node:
        await node.propose(Items.fill(size))
        checked_until = process_time() + _CHECKED_SECONDS
        while draft and process_time() < checked_until:
            await action(node, next(numbers))
        return await time_of(lambda: action(node, next(numbers)), seconds)


async def _write(node: Node[Items], number: int) -> None:
    await node.propose(Items.put(0, str(number)))


async def _refuse(node: Node[Items], _number: int) -> None:
    with suppress(Refused):
        await node.propose(Items.put(0, ""))


async def _read(node: Node[Items], _number: int) -> None:
    await node.read(Items.text(0))


async def _guarded_read(node: Node[Items], _number: int) -> None:
    await node.read(Items.field(0, "text"))


async def _replica_read(size: int, seconds: float) -> float:
    async def read() -> None:
        replica.read(Items.text(0))

    replica = Replica(Items())
    replica.propose(Items.fill(size))
    return await time_of(read, seconds)


async def _conformance(commands: int, _seconds: float) -> float:
    started = perf_counter()
    check_state(Items, *(Items.put(number, f"item {number}") for number in range(commands)))
    return perf_counter() - started


@asynccontextmanager
async def local(sizes: Sizes, _data: Path) -> AsyncIterator[Cases]:
    """Offer the cases, which need nothing that runs between them."""
    await _conformance(1, 0)  # The first one imports modules.
    yield {
        "draft": partial(_on_a_node, _write, sizes.items, draft=True),
        "released": partial(_on_a_node, _write, sizes.items),
        "draft-small": partial(_on_a_node, _write, 10, draft=True),
        "released-small": partial(_on_a_node, _write, 10),
        "refusal": partial(_on_a_node, _refuse, sizes.refused),
        "accepted": partial(_on_a_node, _write, sizes.refused),
        "replica-read": partial(_replica_read, sizes.items),
        "node-read": partial(_on_a_node, _read, sizes.items),
        "guarded-read-small": partial(_on_a_node, _guarded_read, 10),
        "guarded-read": partial(_on_a_node, _guarded_read, sizes.stored),
        "conformance-small": partial(_conformance, max(sizes.commands // 10, 1)),
        "conformance": partial(_conformance, sizes.commands),
    }
