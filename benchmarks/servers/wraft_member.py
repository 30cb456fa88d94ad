"""A member of this project: `python -m benchmarks.servers.wraft_member SETUP`."""

import asyncio
import time
from pathlib import Path
from typing import Any

import uvloop
from msgspec.structs import replace

from benchmarks.cluster import CONFIG, IDS, TIMEOUT
from benchmarks.servers import wire
from benchmarks.servers.closed_loop import ClosedLoop, Done, item, stored_items
from wraft import coordination
from wraft.coordination._state.queries import GetEntries
from wraft.core import Config, Node, RaftError, Role, Transport
from wraft.core.interfaces import Storage
from wraft.core.keyvalue import KeyValue
from wraft.core.memory import MemoryStorage
from wraft.storage.sqlite import SqliteStorage
from wraft.transport.tcp import TcpTransport

QUOTA = 1024**3
"""The largest one: 500,000 keys are a little more than the default."""


def make_storage(setup: wire.Setup) -> Storage:
    """Make the storage that the setup asks for."""
    if not setup.journal:
        return MemoryStorage()
    path = Path(setup.journal) / f"member-{setup.position}.sqlite"
    return SqliteStorage(path, cluster_name="bench", node_id=IDS[setup.position])


def status(node: Node[Any]) -> wire.Status:
    """Return the member's status."""
    found = node.status()
    ready = (
        len(found.voters) == len(IDS)
        and not found.configuration.outgoing
        and found.leader is not None
    )
    return wire.Status(
        ready, found.role is Role.LEADER, time.process_time(), found.log.snapshot_index
    )


async def run_load(node: Node[Any], load: wire.Load) -> wire.LoadResult | wire.Failed:
    """Run a closed loop with `Node.submit` or `Node.submit_read`."""
    ended: asyncio.Future[wire.LoadResult | wire.Failed] = asyncio.Future()
    put = KeyValue.put if isinstance(node.state, KeyValue) else coordination.Put

    def write(number: int, done: Done) -> None:
        def answer(result: object) -> None:
            done(result if isinstance(result, RaftError) else None)

        node.submit(put(*item(number)), answer, timeout=TIMEOUT)

    def read(number: int, done: Done) -> None:
        key, _ = item(number)

        def answer(state: KeyValue | coordination.Coordination | RaftError) -> None:
            if isinstance(state, RaftError):
                done(state)
                return
            if isinstance(state, KeyValue):
                state.items.get(key)
            else:
                GetEntries(load.prefix).answer(state)
            done(None)

        node.submit_read(answer, timeout=TIMEOUT)

    ClosedLoop(load, read if load.reads else write, ended.set_result).start()
    return await ended


async def run_member(setup: wire.Setup, transport: Transport) -> None:
    """Run the member and handle requests until the coordinator stops it."""
    config = CONFIG if setup.patient else Config()
    state: Any = KeyValue()
    if setup.coordination:
        state, config = coordination.Coordination(), replace(config, quota_bytes=QUOTA)
    node: Node[Any]
    async with Node(
        state,
        node_id=IDS[setup.position],
        storage=make_storage(setup),
        transport=transport,
        config=config,
        bootstrap=setup.position == 0,
    ) as node:
        while True:
            match await asyncio.to_thread(wire.next_request):
                case wire.GetStatus():
                    wire.reply(status(node))
                case wire.Load() as load:
                    wire.reply(await run_load(node, load))
                case wire.Fill(numbers):
                    puts = (coordination.Put(*pair) for pair in stored_items(range(*numbers)))
                    await coordination.Cluster(node).transaction(*puts)
                    wire.reply(status(node))
                case wire.Stop():
                    return


async def main(setup: wire.Setup) -> None:
    """Run a member that connects over TCP."""
    address = setup.addresses[setup.position]
    await run_member(setup, TcpTransport(setup.session, listen=address, join=setup.addresses))


if __name__ == "__main__":
    uvloop.run(main(wire.read_setup()))
