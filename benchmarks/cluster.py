"""A cluster of three members in one process, with storage and network in memory, and its load."""

import asyncio
import time
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from functools import partial
from random import Random
from typing import TypeAlias

import anyio
import msgspec
from anyio.to_thread import run_sync

from wraft.core import Call, Config, Node, RaftError, Role
from wraft.core.keyvalue import KeyValue
from wraft.core.memory import MemoryNetwork, MemoryStorage

Member: TypeAlias = Node[KeyValue]

IDS = tuple(letter * 16 for letter in "abc")
TIMEOUT = 60.0

# A busy machine can stop a process for longer than a heartbeat; that must cause no election.
CONFIG = Config(heartbeat_interval=0.5, election_timeout=5.0)
THRIFTY = msgspec.structs.replace(CONFIG, thrifty_delay=0.005)


def command(number: int) -> Call[KeyValue, str | None]:
    """Return a command of 60 bytes, encoded, that writes one of 1000 keys."""
    return KeyValue.put(f"key {number % 1000:04}", f"value {number:024}")


@asynccontextmanager
async def leader_of_three(config: Config = CONFIG) -> AsyncIterator[Member]:
    """Run a cluster of three voters during the block; yield its leader."""
    async with three_members(config, time.monotonic) as members:
        yield members[0]


@asynccontextmanager
async def three_members(config: Config, clock: Callable[[], float]) -> AsyncIterator[list[Member]]:
    """Run a cluster of three voters during the block; yield them, the leader first."""
    network = MemoryNetwork()
    async with AsyncExitStack() as stack:
        members: list[Member] = [
            await stack.enter_async_context(
                Node(
                    KeyValue(),
                    node_id=name,
                    storage=MemoryStorage(),
                    transport=network.transport(),
                    config=config,
                    bootstrap=name == IDS[0],
                    rng=Random(position),
                    clock=clock,
                )
            )
            for position, name in enumerate(IDS)
        ]
        leader = members[0]
        with anyio.fail_after(TIMEOUT):
            while not _is_complete(leader):  # noqa: ASYNC110 - before the measurement
                await anyio.sleep(0.01)
        yield members


def _is_complete(leader: Member) -> bool:
    status = leader.status()
    return (
        status.role is Role.LEADER
        and len(status.voters) == len(IDS)
        and not status.configuration.outgoing
    )


async def propose_each(leader: Member, count: int) -> None:
    """Make `count` proposals, one after the other, with `propose`."""
    for number in range(count):
        await leader.propose(command(number), timeout=TIMEOUT)


async def read_each(leader: Member, count: int) -> None:
    """Make `count` linearizable reads, one after the other."""
    for _ in range(count):
        await leader.read(lambda _: None, timeout=TIMEOUT)


async def propose_in_tasks(leader: Member, count: int, outstanding: int) -> None:
    """Make `count` proposals in as many tasks as proposals are outstanding."""
    share = count // outstanding
    async with anyio.create_task_group() as tasks:
        for _ in range(outstanding):
            tasks.start_soon(propose_each, leader, share)


async def propose_in_batches(leader: Member, count: int, outstanding: int) -> None:
    """Make `count` proposals with `propose_many`, in two tasks."""
    size = outstanding // 2

    async def propose() -> None:
        for first in range(0, count // 2, size):
            await leader.propose_many(map(command, range(first, first + size)), timeout=TIMEOUT)

    await asyncio.gather(propose(), propose())


async def propose_from_threads(leader: Member, count: int, threads: int) -> None:
    """Make `count` proposals with `Node.blocking`, in threads that each make one at a time."""
    blocking, share = leader.blocking(), count // threads

    def propose() -> None:
        for number in range(share):
            blocking.propose(command(number), timeout=TIMEOUT)

    async with anyio.create_task_group() as tasks:
        for _ in range(threads):
            tasks.start_soon(partial(run_sync, propose, limiter=anyio.CapacityLimiter(1)))


async def submit_many(leader: Member, count: int, outstanding: int) -> None:
    """Make `count` proposals with `submit`; each answer submits the next one."""
    ended: asyncio.Future[None] = asyncio.get_running_loop().create_future()
    submitted = answered = 0

    def submit() -> None:
        nonlocal submitted
        submitted += 1
        leader.submit(command(submitted), done, timeout=TIMEOUT)

    def done(answer: str | RaftError | None) -> None:
        nonlocal answered
        answered += 1
        if isinstance(answer, RaftError):
            if not ended.done():
                ended.set_exception(answer)
        elif submitted < count:
            submit()
        elif answered == count:
            ended.set_result(None)

    for _ in range(min(outstanding, count)):
        submit()
    await ended
