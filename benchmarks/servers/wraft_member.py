"""A member of this project: `python -m benchmarks.servers.wraft_member SETUP`.

It uses what the README teaches: `@command` with rollback, `await node.propose` and plain asyncio.
"""

import asyncio
import time
from pathlib import Path
from typing import Any

from msgspec import Struct

from benchmarks.servers import wire
from benchmarks.servers.closed_loop import item, run_tasks
from benchmarks.servers.system import CONFIG, TIMEOUT
from benchmarks.shop import Shop, order
from wraft.core import Context, Node, Role, command
from wraft.core.memory import MemoryStorage
from wraft.node import Member


class Store(Shop, Struct):
    """Also maps strings to strings, as the other systems do."""

    items: dict[str, str] = {}

    @command
    def put(self, _context: Context, key: str, value: str) -> None:
        """Set `key` to `value`."""
        self.items[key] = value


def make_member(setup: wire.Setup) -> Member[Any]:
    """Make the member that the setup asks for."""
    return Member(
        Store(),
        setup.session,
        listen=None if setup.introducer else setup.addresses[setup.position],
        join=() if setup.introducer else setup.addresses,
        introducer=setup.introducer,
        data_directory=Path(setup.journal, f"member-{setup.position}") if setup.journal else None,
        storage=None if setup.journal else MemoryStorage(),
        config=CONFIG,
    )


def status(node: Node[Any]) -> wire.Status:
    """Return the member's status."""
    found = node.status()
    ready = (
        len(found.voters) == node.config.target_size
        and not found.configuration.outgoing
        and found.leader is not None
    )
    return wire.Status(ready, found.role is Role.LEADER, time.process_time())


async def run_load(node: Node[Store], load: wire.Load) -> wire.LoadResult | wire.Failed:
    """Run a closed loop with `Node.propose` or `Node.read`."""
    if load.orders:
        return await run_tasks(load, lambda n: node.propose(order(n), timeout=TIMEOUT))
    if load.reads:
        return await run_tasks(
            load, lambda n: node.read(lambda store: store.items.get(item(n)[0]), timeout=TIMEOUT)
        )
    return await run_tasks(load, lambda n: node.propose(Store.put(*item(n)), timeout=TIMEOUT))


async def main(setup: wire.Setup) -> None:
    """Run the member and handle requests until the coordinator stops it."""
    async with make_member(setup) as member:
        if setup.position == 0:
            await member.init()
        while True:
            match await asyncio.to_thread(wire.next_request):
                case wire.GetStatus():
                    wire.reply(status(member.node))
                case wire.Load() as load:
                    wire.reply(await run_load(member.node, load))
                case wire.Stop():
                    return


if __name__ == "__main__":
    asyncio.run(main(wire.read_setup()))
