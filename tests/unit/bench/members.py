"""Real members on the event loop, with storage and network in memory."""

from __future__ import annotations

from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from functools import partial
from typing import Any
from unittest.mock import Mock

from bench.load.runner import Runner
from bench.measurement.result import Result
from bench.plan import Plan
from bench.state import BenchState
from tests.fakes.localstorage import FakeArea
from tests.unit.core.cluster import QUICK, A, B, C
from tests.waiting import eventually
from wraft.core import Node, Role
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.web._shell.model.identity import Identity
from wraft.web._shell.session.room import MemberRoom
from wraft.web._shell.storage.cluster_store import ClusterStore

KEY = "0123456789abcdef0123456789abcdef"


class Member:
    """A member with the runner that its page would have."""

    def __init__(self, node_id: str, network: MemoryNetwork, *, bootstrap: bool) -> None:
        self.storage = MemoryStorage()
        self.state = BenchState()
        self.node: Node[Any] = Node(
            self.state,
            node_id=node_id,
            storage=self.storage,
            transport=network.transport(),
            config=QUICK,
            bootstrap=bootstrap,
        )
        self.document = Mock()
        self.results: list[Result] = []
        store = ClusterStore(FakeArea(), Mock(), "bench", KEY)
        internals: Any = None  # a run does not use them
        self.window = MemberRoom(
            self.document, self.node, store, "/", internals, identity=Identity(store)
        )
        self.runner: Runner

    @property
    def leads(self) -> bool:
        return self.node.status().role is Role.LEADER

    def start(self, **plan: Any) -> None:
        """Start a run; `result` waits for its end."""
        self.runner.start(Plan(**{"warm_up": 0.0, "seconds": 60.0, **plan}), self.results.append)

    async def result(self) -> Result:
        await eventually(lambda: bool(self.results))
        return self.results.pop()

    async def run(self, **plan: Any) -> Result:
        self.start(**plan)
        return await self.result()


@asynccontextmanager
async def members(network: MemoryNetwork, *ids: str) -> AsyncIterator[list[Member]]:
    """Run a cluster; all members are voters and know the leader."""
    async with AsyncExitStack() as stack:
        made = [Member(node_id, network, bootstrap=node_id == ids[0]) for node_id in ids]
        for window in made:
            await stack.enter_async_context(window.node)
            window.runner = Runner(window.window)
        for window in made:
            await eventually(partial(_is_settled, window.node, len(ids)))
        yield made


@asynccontextmanager
async def three(network: MemoryNetwork | None = None) -> AsyncIterator[tuple[Member, Member]]:
    """Run a cluster of three; yield the leader and a follower."""
    async with members(network or MemoryNetwork(), A, B, C) as made:
        leader = next(window for window in made if window.leads)
        yield leader, next(window for window in made if window is not leader)


@asynccontextmanager
async def alone() -> AsyncIterator[Member]:
    """Run a cluster of one."""
    async with members(MemoryNetwork(), A) as (member,):
        yield member


def _is_settled(node: Node[Any], count: int) -> bool:
    status = node.status()
    return (
        len(status.voters) == count
        and not status.configuration.outgoing
        and status.leader is not None
    )
