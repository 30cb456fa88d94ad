"""Members with the State `Coordination`, connected in memory."""

from __future__ import annotations

from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from random import Random
from typing import Any, TypeAlias

from tests.unit.core.cluster import A, B, C, node_with
from tests.unit.node.client.memory_links import MemoryConnector
from tests.waiting import eventually
from wraft.coordination import Cluster, Coordination
from wraft.core import Node
from wraft.core.memory import MemoryNetwork
from wraft.node import Client

Member: TypeAlias = Node[Coordination]


class Members:
    """Three members, each with the calls of its program."""

    def __init__(self, network: MemoryNetwork, nodes: list[Member]) -> None:
        self.network = network
        self.nodes = nodes

    def program(self, number: int = 0, *, ttl: float = 30.0) -> Cluster:
        """Return the calls of a program at this member."""
        return Cluster(self.nodes[number], ttl=ttl)

    def isolate(self, number: int) -> None:
        """Disconnect a member from the others."""
        one = self.nodes[number].node_id
        for other in {A, B, C} - {one}:
            self.network.disconnect(one, other)

    def heal(self) -> None:
        for first, other in ((A, B), (A, C), (B, C)):
            self.network.connect(first, other)


@asynccontextmanager
async def three() -> AsyncIterator[Members]:
    """Start three voters, which follow a leader."""
    network = MemoryNetwork()
    async with AsyncExitStack() as stack:
        nodes = [
            await stack.enter_async_context(
                node_with(Coordination(), name, network, bootstrap=name == A)
            )
            for name in (A, B, C)
        ]
        await eventually(lambda: all(len(node.status().voters) == 3 for node in nodes))
        await eventually(lambda: all(node.status().leader is not None for node in nodes))
        yield Members(network, nodes)


@asynccontextmanager
async def alone() -> AsyncIterator[Cluster]:
    """Start a cluster of one member, and return the calls of its program."""
    async with member() as node:
        yield Cluster(node)


@asynccontextmanager
async def member(state: Any = None) -> AsyncIterator[Node[Any]]:
    """Start a cluster of one member."""
    async with node_with(state or Coordination(), bootstrap=True) as node:
        yield node


_Untyped: Any = object


class Proxy(_Untyped):  # type: ignore[misc]
    """Stands in for a node, so that a subclass can inject faults into one program's calls."""

    def __init__(self, node: Member) -> None:
        self.node = node

    def __getattr__(self, name: str) -> Any:
        return getattr(self.node, name)

    async def propose(self, command: Any, /) -> Any:
        return await self.node.propose(command)


def name_of(command: object) -> str:
    """Return the name of a command's method."""
    return type(command).__name__


async def revoke(node: Node[Any]) -> None:
    """End the only lease, as the leader does when its time is over."""
    (claim_id,) = node.state.claims
    await node.propose(Coordination.release(claim_id))


@asynccontextmanager
async def client_of(node: Node[Any]) -> AsyncIterator[tuple[Cluster, Callable[[Any], None]]]:
    """Return the calls of a client, and what moves it to another node."""
    client = Client(Coordination, data_directory="")
    client._connector = links = MemoryConnector([node], Random(1))

    def move(other: Node[Any]) -> None:
        links._servers = MemoryConnector([other], Random(1))._servers
        links.break_link()

    async with client:
        yield Cluster(client), move
