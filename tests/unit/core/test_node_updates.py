"""Members are updated one after the other, to a program with a newer version of the state."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any, ClassVar, TypeAlias

import pytest
from msgspec import Struct

from tests.unit.core.cluster import A, B, C, node_with
from tests.waiting import eventually
from wraft.core import Context, Node, Role
from wraft.core.errors import (
    ClusterVersionTooLow,
    OutcomeUnknown,
    StateFailed,
)
from wraft.core.interfaces import State
from wraft.core.memory import MemoryNetwork, MemoryStorage

pytestmark = pytest.mark.anyio


ENDLESS = 13
"""The older program never returns from adding this number."""


class Add(Struct, frozen=True, tag="add"):
    """Add a number."""

    number: int


class Double(Struct, frozen=True, tag="double"):
    """Only newer programs know this command."""

    state_version: ClassVar[int] = 2


class Old(Struct):
    """The state of the older program."""

    state_version: ClassVar[int] = 1
    total: int = 0

    def apply(self, command: Add, context: Context) -> int:
        self.total += command.number
        return self.apply(command, context) if command.number == ENDLESS else self.total


class New(Struct):
    """That of the newer program, which also corrects the addition: there are no negative sums."""

    app_name: ClassVar[str] = "Old"
    state_version: ClassVar[int] = 2
    total: int = 0

    def apply(self, command: Add | Double, context: Context) -> int:
        if command == Add(ENDLESS):
            raise ValueError("this number is not allowed")
        if isinstance(command, Double):
            self.total *= 2
        else:
            self.total += command.number
            if context.version >= 2:
                self.total = max(self.total, 0)
        return self.total


Sum: TypeAlias = Node[Any]


class Cluster:
    """Three members that keep their storages over a restart."""

    def __init__(self) -> None:
        self.nodes: dict[str, Sum] = {}
        self._network = MemoryNetwork()
        self._storages = {name: MemoryStorage() for name in (A, B, C)}
        self._tasks: dict[str, tuple[asyncio.Task[None], asyncio.Event]] = {}

    async def start(self, name: str, state: State) -> Sum:
        """Start a member with this state. If it runs, stop it before."""
        await self.stop(name)
        node = node_with(
            state, name, self._network, storage=self._storages[name], bootstrap=name == A
        )
        started, stop = asyncio.Event(), asyncio.Event()

        async def run() -> None:
            async with node:
                started.set()
                await stop.wait()

        # Each in its own task: the members do not stop in the reverse order of their starts.
        self._tasks[name] = (asyncio.create_task(run()), stop)
        await started.wait()
        self.nodes[name] = node
        return node

    async def stop(self, name: str) -> None:
        if name in self._tasks:
            task, stop = self._tasks.pop(name)
            stop.set()
            await task

    async def settle(self, *, version: int) -> None:
        """Wait until all members know this version and a leader."""
        await eventually(
            lambda: all(
                (status := node.status()).state.version == version
                and len(status.voters) == 3
                and status.leader is not None
                for node in self.nodes.values()
            )
        )

    def is_blocked(self, name: str) -> bool:
        return self.nodes[name].status().state.error is not None

    def totals(self) -> list[int]:
        return [node.state.total for node in self.nodes.values()]


@asynccontextmanager
async def running(program: type[Old | New]) -> AsyncIterator[Cluster]:
    """Start three members that all run this program."""
    cluster = Cluster()
    try:
        for name in (A, B, C):
            await cluster.start(name, program())
        await cluster.settle(version=program.state_version)
        yield cluster
    finally:
        for name in (A, B, C):
            await cluster.stop(name)


async def test_members_are_updated_one_after_the_other_while_all_take_commands() -> None:
    async with running(Old) as cluster:
        for name in (A, B):
            node = await cluster.start(name, New())
            assert await node.propose(Add(-1)) < 0, "newer members still behave like the older one"
            assert await cluster.nodes[C].propose(Add(-1)) < 0
        await cluster.start(C, New())
        await cluster.settle(version=2)
        assert await cluster.nodes[B].propose(Add(-1)) == 0
        assert await cluster.nodes[A].propose(Add(2)) == 2
        assert await cluster.nodes[C].propose(Double()) == 4
        await eventually(lambda: cluster.totals() == [4, 4, 4])


class Noting(New):
    """Notes the version and the sender of each command, and whether it has a time."""

    seen: list[tuple[int, str, bool]] = []

    def apply(self, command: Add | Double, context: Context) -> int:
        self.seen.append((context.version, context.sender, context.now > 1e9))
        return super().apply(command, context)


@pytest.mark.slow
async def test_a_command_keeps_its_version_sender_and_time_across_an_update() -> None:
    async with running(Old) as cluster:
        node = await cluster.start(B, Noting())
        await cluster.nodes[A].admin.transfer_leadership(A)
        await cluster.nodes[C].propose(Add(1))
        for name in (C, A):
            await cluster.start(name, Noting())
        await cluster.settle(version=2)
        await node.propose(Double())
        expected = [(1, C, True), (2, B, True)]
        await eventually(lambda: all(one.state.seen == expected for one in cluster.nodes.values()))


@pytest.mark.parametrize("leader", [A, B])
async def test_a_command_that_a_member_cannot_apply_is_refused_immediately(leader: str) -> None:
    """By a newer leader, and by an older one."""
    async with running(Old) as cluster:
        await cluster.start(A, New())
        await cluster.nodes[A].admin.transfer_leadership(leader)
        with pytest.raises(ClusterVersionTooLow, match=r"needs version 2.*uses version 1") as error:
            await cluster.nodes[A].propose(Double())
        assert error.value.members == {B: 1, C: 1}
        assert await cluster.nodes[A].propose(Add(1)) == 1


async def test_a_command_that_recurses_endlessly_waits_for_a_program_that_can_apply_it() -> None:
    async with running(Old) as cluster:
        await cluster.nodes[A].propose(Add(1))
        with pytest.raises(OutcomeUnknown, match="no member can apply the log"):
            await cluster.nodes[B].propose(Add(ENDLESS))
        await cluster.start(C, New())
        assert await cluster.nodes[C].propose(Add(2)) == 3
        for name in (A, B):
            assert cluster.is_blocked(name)
            await cluster.start(name, New())
        await eventually(lambda: cluster.totals() == [3, 3, 3])


async def test_an_outdated_member_keeps_storing_and_voting() -> None:
    async with running(New) as cluster:
        await cluster.nodes[A].propose(Add(1))
        old = await cluster.start(C, Old())
        await eventually(lambda: old.status().state.error is not None)
        assert "update this member" in str(old.status().state.error)
        assert old.status().error is None
        with pytest.raises(StateFailed, match="update this member"):
            await old.read(lambda state: state.total)
        with pytest.raises(StateFailed, match="update this member"):
            old.admin.take_snapshot()
        assert await old.propose(Add(2)) == 3
        await cluster.stop(B)
        assert await cluster.nodes[A].propose(Double()) == 6
        assert cluster.nodes[A].status().role is Role.LEADER
        assert cluster.nodes[A].status().state.outdated_members == (C,)
        await cluster.start(C, New())
        assert await cluster.nodes[C].read(lambda state: state.total) == 6
