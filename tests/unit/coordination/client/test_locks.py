"""One program at a time has a lock, also if the one that had it is paused or cut off."""

from __future__ import annotations

import asyncio
import time
from typing import Any

import pytest

from tests.unit.coordination.client.members import Proxy, alone, member, name_of, three
from tests.waiting import eventually
from wraft.coordination import Cluster, Conflict, Holder, Lock, LockLost
from wraft.core import Overloaded
from wraft.core.errors import InvalidUse

SOON = 0.5
"""The time of a lease that shall end."""


async def test_tasks_of_all_members_take_turns() -> None:
    async with three() as members:
        programs = [members.program(number) for number in range(3)]
        tokens: list[int] = []
        inside = 0

        async def work(number: int) -> None:
            nonlocal inside
            async with programs[number % 3].lock("lock") as lock:
                inside += 1
                assert (inside, lock.is_held) == (1, True)
                tokens.append(lock.token)
                await asyncio.sleep(0)
                inside -= 1

        await asyncio.gather(*map(work, range(9)))
        assert tokens == sorted(set(tokens))
        assert len(tokens) == 9
        assert await programs[0].holder("lock") is None


async def test_a_task_cannot_take_a_lock_that_it_holds() -> None:
    async with member() as node:
        cluster = Cluster(node)
        async with cluster.lock("backup") as lock, cluster.lock("other"):
            with pytest.raises(InvalidUse, match="not reentrant"):
                await cluster.lock("backup").acquire()
            assert lock.is_held
        async with cluster.lock("backup") as again:
            assert again.token > lock.token


async def test_a_program_that_is_cut_off_loses_its_lock_and_learns_it() -> None:
    """It learns it before another gets the lock, even if its last renewal was answered late."""
    ttl = 1.5

    class CutOff(Proxy):
        async def propose(self, command: Any, /) -> Any:
            result = await super().propose(command)
            if name_of(command) == "renew" and old.is_held:
                members.isolate(2)
                await asyncio.sleep(ttl / 2)
            return result

    async def succeed() -> None:
        async with members.program(0).lock("lock") as new:
            assert not old.is_held
            assert new.token > old.token

    async with three() as members:
        old = Cluster(CutOff(members.nodes[2]), ttl=ttl).lock("lock")
        with pytest.raises(LockLost):  # noqa: PT012 - the block is cancelled
            async with old:
                successor = asyncio.create_task(succeed())
                await asyncio.shield(successor)
        await successor


async def test_a_cancelled_program_gives_its_place_in_the_line_back() -> None:
    async with alone() as cluster:
        async with cluster.lock("lock"):
            waiting = asyncio.create_task(cluster.lock("lock").acquire())
            await asyncio.sleep(0.01)
            waiting.cancel()
            with pytest.raises(asyncio.CancelledError):
                await waiting
        async with cluster.lock("lock", wait=False):
            pass


async def test_a_job_runs_in_one_program_and_again_in_the_next_leader() -> None:
    async with three() as members:
        leaders: list[int] = []

        async def lead(number: int) -> None:
            async def job(lock: Lock) -> None:
                leaders.append(number)
                assert await program.holder("job") == Holder(str(number), lock.token)
                if len(leaders) == 1:
                    members.isolate(number)
                    await asyncio.Event().wait()

            # Only the first shall lose its lease, however long an election takes.
            program = members.program(number, ttl=60 if number else SOON)
            await program.lead("job", job, owner=str(number))

        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(lead(0))
            await eventually(lambda: bool(leaders))
            await asyncio.gather(lead(1), lead(2))
            members.heal()
        assert set(leaders) == {0, 1, 2}
        assert leaders[0] == leaders[-1], "it was elected again at the end"


async def test_a_candidate_keeps_waiting_under_overload(monkeypatch: pytest.MonkeyPatch) -> None:
    async def reject_once(*_: object) -> None:
        del node.propose
        raise Overloaded("from the cluster")

    async def job(_lock: Lock) -> None:
        raise Overloaded("from the job")

    async with member() as node:
        monkeypatch.setitem(vars(node), "propose", reject_once)
        with pytest.raises(Overloaded, match="from the job"):
            await Cluster(node).lead("job", job)


async def test_a_paused_job_whose_write_is_refused_runs_again() -> None:
    async with member() as node:
        tokens: list[int] = []

        async def job(lock: Lock) -> None:
            tokens.append(lock.token)
            if len(tokens) == 1:
                time.sleep(2 * SOON)  # noqa: ASYNC251 - the whole program is paused
                raise Conflict

        await Cluster(node, ttl=SOON).lead("job", job)
        assert tokens == sorted(set(tokens))
        assert len(tokens) == 2

        async def conflict(_lock: Lock) -> None:
            raise Conflict

        with pytest.raises(Conflict):
            await Cluster(node).lead("job", conflict)
