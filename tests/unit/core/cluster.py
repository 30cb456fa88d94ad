"""Nodes on the event loop, connected by a `MemoryNetwork`."""

from collections.abc import AsyncIterator, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from typing import Any, TypeAlias

from tests.keyvalue import KeyValue
from tests.waiting import eventually
from wraft.core import Config, Node, NodeId, Role
from wraft.core.memory import MemoryNetwork, MemoryStorage

Member: TypeAlias = Node[KeyValue]

A, B, C = (letter * 16 for letter in "abc")
QUICK = Config(heartbeat_interval=0.05, election_timeout=0.3)


def node_with(
    state: Any,
    node_id: NodeId = A,
    network: MemoryNetwork | None = None,
    *,
    storage: MemoryStorage | None = None,
    **options: Any,
) -> Node[Any]:
    """Make a node in memory, with any other arguments of `Node`. It is not started."""
    options = {"transport": (network or MemoryNetwork()).transport(), "config": QUICK, **options}
    return Node(state, node_id=node_id, storage=storage or MemoryStorage(), **options)


def member(node_id: NodeId = A, **options: Any) -> Member:
    """Make a node with a key/value store. It is not started."""
    return node_with(KeyValue(), node_id, **options)


@asynccontextmanager
async def three(
    storages: Sequence[MemoryStorage] = (),
    network: MemoryNetwork | None = None,
    config: Config = QUICK,
) -> AsyncIterator[list[Member]]:
    """Start three voters. All know a leader."""
    network = network or MemoryNetwork()
    stored = list(storages) or [MemoryStorage() for _ in range(3)]
    async with AsyncExitStack() as stack:
        members = [
            await stack.enter_async_context(
                member(name, storage=storage, network=network, bootstrap=name == A, config=config)
            )
            for name, storage in zip((A, B, C), stored, strict=True)
        ]
        await eventually(lambda: all(len(node.status().voters) == 3 for node in members))
        await eventually(lambda: not any(node.status().configuration.outgoing for node in members))
        await eventually(lambda: all(node.status().leader is not None for node in members))
        yield members


def items(node: Member) -> dict[str, str]:
    """Return the content of a node's replica."""
    assert isinstance(node.state, KeyValue)
    return node.state.items


def leader_of(members: Sequence[Member]) -> Member:
    """Return the leader of the newest term."""
    leaders = [node for node in members if node.status().role is Role.LEADER]
    return max(leaders, key=lambda node: node.status().term)


def follower_of(members: Sequence[Member]) -> Member:
    """Return a follower."""
    return next(node for node in members if node.status().role is Role.FOLLOWER)
