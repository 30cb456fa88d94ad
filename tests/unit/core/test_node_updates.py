"""Members are updated one after the other, to a program with a newer release."""

import asyncio
import sys
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any, ClassVar
from unittest.mock import patch

import pytest
from msgspec import Struct

from tests.unit.core.cluster import A, B, C, node_with
from tests.unit.core.releases import Builds, Code, builds_in, data_of
from tests.waiting import eventually
from wraft.core import Context, Node, Refused, Role
from wraft.core.errors import (
    OutcomeUnknown,
    StateFailed,
)
from wraft.core.interfaces import State
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.core.recovery import force_new_cluster, restore_backup

pytestmark = pytest.mark.anyio


ONE = Code()
TWO = Code(earliest=2000, renames=1)


@pytest.fixture
def builds(tmp_path: Path) -> Iterator[Builds]:
    with builds_in(tmp_path) as made:
        yield made


class Cluster:
    """Three members that keep their storages over a restart."""

    def __init__(self) -> None:
        self.nodes: dict[str, Node[Any]] = {}
        self._network = MemoryNetwork()
        self.storages = {name: MemoryStorage() for name in (A, B, C)}
        self._tasks: dict[str, tuple[asyncio.Task[None], asyncio.Event]] = {}

    async def start(self, name: str, state: State) -> Node[Any]:
        """Start a member with this state. If it runs, stop it before."""
        await self.stop(name)
        node = node_with(
            state, name, self._network, storage=self.storages[name], bootstrap=name == A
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

    async def settle(self, *, release: int) -> None:
        """Wait until all members know this release and a leader."""
        await eventually(
            lambda: all(
                (status := node.status()).state.release == release
                and len(status.voters) == 3
                and status.leader is not None
                for node in self.nodes.values()
            )
        )


@asynccontextmanager
async def running(program: Any, release: int = 1) -> AsyncIterator[Cluster]:
    """Start three members that all run this program."""
    cluster = Cluster()
    try:
        for name in (A, B, C):
            await cluster.start(name, program())
        await cluster.settle(release=release)
        yield cluster
    finally:
        for name in (A, B, C):
            await cluster.stop(name)


async def test_members_are_updated_one_after_the_other_while_all_take_commands(
    builds: Builds,
) -> None:
    one, two = builds.build(ONE), builds.build(ONE, TWO)
    async with running(one) as cluster:
        for name in (A, B):
            node = await cluster.start(name, two())
            await node.propose(two.save("Typo", 26))  # The earlier rules still hold.
            await cluster.nodes[C].propose(one.save("Typo", 26))
        status = cluster.nodes[A].status().state
        assert (status.releases, status.blocking_members) == ({A: 2, B: 2, C: 1}, (C,))
        await cluster.start(C, two())
        await cluster.settle(release=2)
        for node in cluster.nodes.values():
            with pytest.raises(Refused, match="Check the year"):
                await node.propose(two.save("Typo", 26))
            assert list(node.state.list_1) == [1, 2, 3, 4]


async def test_an_update_can_be_abandoned_even_after_a_snapshot(builds: Builds) -> None:
    one, two = builds.build(ONE), builds.build(ONE, TWO)
    async with running(one) as cluster:
        for name in (A, B):
            node = await cluster.start(name, two())
            await node.propose(two.save("Tea"))
            node.admin.take_snapshot()
        for name in (A, B):
            node = await cluster.start(name, one())
            assert await node.read(lambda state: list(state.list_0)) == [1, 2]


async def test_a_waiting_member_migrates_only_when_its_own_state_is_needed(builds: Builds) -> None:
    two = builds.build(ONE, TWO)
    with patch.object(two, "migrate", wraps=two.migrate) as migrate:
        async with running(builds.build(ONE)) as cluster:
            node, seen = await cluster.start(A, two()), []
            node.observe_applied(lambda command, result: seen.append((command, result)))
            for number in (1, 2):
                await node.propose(two.save("Tea"))
                assert (await node.read(two.find(number))).text == "Tea"
            found = await node.read(two.find(2))
            await node.admin.backup()
            assert migrate.call_count == 1, "the trial"
            assert seen == [(two.save("Tea"), 1), (two.save("Tea"), 2)]
            assert found == node.state.list_1[2] == node.state.list_1[1]
            assert migrate.call_count == 2


async def test_a_query_whose_result_has_a_new_field_gets_the_migrated_value(builds: Builds) -> None:
    noting = Code(fields=1, fault="for one in data['list_0'].values(): one['note_0'] = 'old'")
    two = builds.build(ONE, noting)
    async with running(builds.build(ONE)) as cluster:
        node = await cluster.start(A, two())
        await node.propose(two.save("Tea"))
        assert (await node.read(two.find(1))).note_0 == "old"


async def test_a_query_that_the_earlier_release_refuses_raises_the_programs_own_class(
    builds: Builds,
) -> None:
    two = builds.build(ONE, TWO)
    async with running(builds.build(ONE)) as cluster:
        node = await cluster.start(A, two())
        with pytest.raises(sys.modules[two.__module__].NoSuchExpense):
            await node.read(two.find(-1))


async def test_a_broken_migration_stops_only_its_member(builds: Builds) -> None:
    one, broken = builds.build(ONE), builds.build(ONE, Code(fault="raise KeyError('oops')"))
    async with running(one) as cluster:
        await cluster.nodes[C].propose(one.save("Tea"))
        cluster.nodes[C].admin.take_snapshot()
        node = await cluster.start(C, broken())
        assert "oops" in await eventually(lambda: node.status().state.error)
        assert await cluster.nodes[A].propose(one.save("Tea")) == 2
        node = await cluster.start(C, builds.build(ONE, TWO)())
        assert await node.read(lambda state: list(state.list_1)) == [1, 2]


async def test_the_earlier_code_continues_if_a_migration_fails_after_all_trials(
    builds: Builds,
) -> None:
    picky = Code(fault="assert not data['last']")
    two, three = builds.build(ONE, picky), builds.build(ONE, picky, TWO)
    async with running(builds.build(ONE)) as cluster:
        for name in (A, B):
            node = await cluster.start(name, two())
            await node.admin.confirm_leader()
        await cluster.stop(C)
        await cluster.nodes[A].propose(two.save("Tea"))
        node = await cluster.start(C, two())  # Its trial precedes that command.
        await cluster.settle(release=2)
        assert await node.propose(two.save("Tea")) == 2
        assert "release 1 still applies" in str(node.status().state.migration_error)
        with pytest.raises(StateFailed, match="cannot be migrated"):
            await node.read(data_of)
        for name in (A, B, C):
            node = await cluster.start(name, three())
        await cluster.settle(release=3)
        assert await node.propose(three.save("Tea")) == 3
        assert node.status().state.migration_error is None


@pytest.mark.parametrize("way", ["restart", "snapshot", "forced recovery", "backup"])
async def test_edited_code_never_takes_over_the_data(builds: Builds, way: str) -> None:
    first, edited = builds.build(running=ONE), builds.build(running=Code(earliest=2000))
    async with running(first) as cluster:
        await cluster.nodes[A].propose(first.save("Typo", 26))
        backup = await cluster.nodes[A].admin.backup()
        if way == "snapshot":
            cluster.nodes[A].admin.take_snapshot()
        if way in ("forced recovery", "backup"):
            for name in (A, B, C):
                await cluster.stop(name)
        if way == "forced recovery":
            await force_new_cluster(cluster.storages[A], A, others_are_lost=True)
        elif way == "backup":
            cluster.storages[A] = MemoryStorage()
            await restore_backup(backup, lambda: cluster.storages[A], A)
        node = await cluster.start(A, edited())
        with pytest.raises(StateFailed, match="wraft release"):
            await node.read(data_of)
        node = await cluster.start(A, first())
        assert await node.read(data_of) == ([(1, "Typo", 26)], 1)


class Deep(Struct):
    """Needs more stack than it gets, until `has_stack` is set."""

    has_stack: ClassVar[bool] = False
    total: int = 0

    def apply(self, command: int, context: Context) -> int:
        self.total += command
        return self.total if self.has_stack else self.apply(command, context)


async def test_a_command_that_exhausts_the_stack_waits_for_a_member_that_can_apply_it() -> None:
    async with running(Deep) as cluster:
        with pytest.raises(OutcomeUnknown, match="no member can apply the log"):
            await cluster.nodes[B].propose(1)
        with patch.object(Deep, "has_stack", new=True):
            assert await (await cluster.start(C, Deep())).propose(2) == 3
            for name in (A, B):
                assert cluster.nodes[name].status().state.error
                assert (
                    await (await cluster.start(name, Deep())).read(lambda state: state.total) == 3
                )


async def test_an_outdated_member_keeps_storing_and_voting(builds: Builds) -> None:
    one, two = builds.build(ONE), builds.build(ONE, TWO)
    async with running(two, release=2) as cluster:
        await cluster.nodes[A].propose(two.save("Tea"))
        old = await cluster.start(C, one())
        await eventually(lambda: old.status().state.missing_release == 2)
        assert old.status().error is None
        with pytest.raises(StateFailed, match="release 2"):
            await old.read(data_of)
        with pytest.raises(StateFailed, match="release 2"):
            old.admin.take_snapshot()
        assert await old.propose(one.save("Tea")) == 2
        await cluster.stop(B)
        assert await cluster.nodes[A].propose(two.save("Tea")) == 3
        assert cluster.nodes[A].status().role is Role.LEADER
        assert cluster.nodes[A].status().state.outdated_members == (C,)
        await cluster.start(C, two())
        assert await cluster.nodes[C].read(lambda state: state.last) == 3
