"""How refusals in the log slow down a start: `python -m benchmarks.replay`.

The first member stops without a snapshot, as if it was killed. All times are processor time, also
those that the members measure, so other load on the machine does not matter.
"""

import asyncio
from copy import deepcopy
from datetime import date
from time import process_time
from typing import Any

from msgspec import Struct

from wraft.core import Config, Context, Node, Refused, command
from wraft.core.memory import MemoryNetwork, MemoryStorage

ITEMS = 10_000
REFUSALS = 200
LAST = 25
"""The worst start is reported, of those after each of the last so many refusals."""


class Expense(Struct):
    """A row of a list."""

    text: str
    day: date
    cents: int = 0


class Expenses(Struct):
    """A shared list."""

    rows: dict[int, Expense] = {}

    @command
    def add(self, context: Context, text: str) -> None:  # noqa: ARG002 - every command takes it
        """Add a row."""
        if not text:
            raise Refused("Say what it was for.")
        self.rows[len(self.rows)] = Expense(text, date(2026, 1, 1))


class Members:
    """Makes members whose clock counts only the processor time, and the time that they wait."""

    def __init__(self) -> None:
        self._waited = 0.0

    def node(self, name: str, storage: MemoryStorage, network: MemoryNetwork) -> Node[Any]:
        """Return a member. The one called "first" begins the cluster."""
        return Node(
            Expenses(),
            node_id=name,
            storage=storage,
            transport=network.transport(),
            config=Config(propose_timeout=600, election_timeout=60, compare_interval=float("inf")),
            bootstrap=name == "first",
            clock=lambda: process_time() + self._waited,
        )

    async def starts(self, storage: MemoryStorage) -> tuple[float, float]:
        """Return the seconds of a restart from this storage, and then of a newcomer's start."""
        network, storage = MemoryNetwork(), deepcopy(storage)
        started = process_time()
        async with self.node("first", storage, network) as first:
            await first.read(lambda _: None)
            restarted = process_time()
            async with self.node("new", MemoryStorage(), network) as new:
                while new.status().applied_index < first.status().applied_index:
                    self._waited += 0.01
                    await asyncio.sleep(0.01)
                return restarted - started, process_time() - restarted


async def main() -> None:
    """Print a line for refusals that are proposed one by one, and one for a single entry."""
    members, filled = Members(), MemoryStorage()
    async with members.node("first", filled, MemoryNetwork()) as node:
        for start in range(0, ITEMS, 10):
            await node.propose_many([Expenses.add(f"lunch {start + n}") for n in range(10)])
    plain = await members.starts(filled)
    print(f"no refusals: restart {plain[0]:.3f} s, newcomer {plain[1]:.3f} s")
    for size in 1, REFUSALS:
        storage, crashed, checkpoints = deepcopy(filled), [], {filled.stored_checkpoint}
        async with members.node("first", storage, MemoryNetwork()) as node:
            await node.read(lambda _: None)
            seconds = 0.0
            for left in reversed(range(REFUSALS // size)):
                started = process_time()
                await node.propose_many([Expenses.add("")] * size)
                seconds += process_time() - started
                checkpoints.add(storage.stored_checkpoint)
                if left < LAST:
                    crashed.append(deepcopy(storage))
        starts = [await members.starts(one) for one in crashed]
        restart, newcomer = map(max, zip(*starts, strict=True))
        print(
            f"{REFUSALS} refusals, {size} in an entry: {seconds / REFUSALS * 1e3:.1f} ms each, "
            f"{len(checkpoints) - 1} snapshots, restart {restart:.3f} s ({restart / plain[0]:.1f} "
            f"times), newcomer {newcomer:.3f} s ({newcomer / plain[1]:.1f} times)"
        )


if __name__ == "__main__":
    asyncio.run(main())
