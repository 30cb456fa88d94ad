"""A cluster of three members in one process, with storage and network in memory."""

from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from random import Random
from typing import TypeAlias

import anyio

from tests.keyvalue import KeyValue
from wraft.core import Call, Config, Environment, Node, Role
from wraft.core.memory import MemoryNetwork, MemoryStorage

Member: TypeAlias = Node[KeyValue]

IDS = tuple(letter * 16 for letter in "abc")
TIMEOUT = 60.0

# A busy machine can stop a process for longer than a heartbeat; that must cause no election.
CONFIG = Config(heartbeat_interval=0.5, election_timeout=5.0)


def command(number: int) -> Call[KeyValue, str | None]:
    """Return a command of 60 bytes, encoded, that writes one of 1000 keys."""
    return KeyValue.put(f"key {number % 1000:04}", f"value {number:024}")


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
                    environment=Environment(rng=Random(position), clock=clock),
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
