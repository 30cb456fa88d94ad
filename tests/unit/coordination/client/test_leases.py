"""What a program does when its lease has ended, or when there is no leader."""

from __future__ import annotations

import asyncio
from typing import Any

import pytest

from tests.unit.coordination.client.members import Proxy, member, name_of, revoke
from wraft.coordination import Cluster, LockLost
from wraft.core import Node, NoLeader, OutcomeUnknown, Stopped


class Unreliable(Proxy):
    """Finds no leader for the first commands of some types."""

    def __init__(self, node: Node[Any], *failing: str) -> None:
        super().__init__(node)
        self.failing = [*failing]

    async def propose(self, command: Any, /) -> Any:
        if name_of(command) in self.failing:
            self.failing.remove(name_of(command))
            raise NoLeader("no leader was found in time")
        return await super().propose(command)


async def test_a_lock_is_given_back_when_there_is_a_leader_again() -> None:
    async with member() as node:
        connection = Unreliable(node, "release", "release")
        cluster = Cluster(connection, ttl=5.0)
        async with cluster.lock("lock"):
            pass
        assert connection.failing == []
        assert await cluster.holder("lock") is None


async def test_a_renewal_is_repeated() -> None:
    async with member() as node:
        connection = Unreliable(node, "renew")
        lock = Cluster(connection, ttl=3.0).lock("lock")
        await lock.acquire()
        await asyncio.sleep(10)
        assert lock.is_held
        assert node.state.holder("lock").token == lock.token
        assert connection.failing == []


async def hold_until_cancelled(cluster: Cluster, node: Node[Any]) -> None:
    async with cluster.lock("lock"):
        await revoke(node)
        await asyncio.Event().wait()


async def test_the_block_is_cancelled_when_a_renewal_comes_too_late() -> None:
    async with member() as node:
        with pytest.raises(LockLost):
            await hold_until_cancelled(Cluster(node, ttl=1.0), node)


async def hold(cluster: Cluster, node: Node[Any], error: Exception | None) -> None:
    async with cluster.lock("lock"):
        await revoke(node)
        if error is not None:
            raise error


async def test_the_end_of_a_block_says_that_the_lock_was_lost_unless_it_has_another_error() -> None:
    async with member() as node:
        with pytest.raises(LockLost):
            await hold(Cluster(node), node, None)
        with pytest.raises(ZeroDivisionError):
            await hold(Cluster(node), node, ZeroDivisionError())


async def test_a_claim_without_an_answer_is_withdrawn_even_if_it_arrives_later() -> None:
    delayed = []

    class Delaying(Proxy):
        async def propose(self, command: Any, /) -> Any:
            if name_of(command) == "claim":
                delayed.append(command)
                raise OutcomeUnknown("no answer in time")
            return await super().propose(command)

    async with member() as node:
        with pytest.raises(OutcomeUnknown):
            await Cluster(Delaying(node)).lock("lock").acquire()
        await asyncio.sleep(1)
        await node.propose(delayed[0])
        assert await Cluster(node).holder("lock") is None


async def test_a_wait_ends_with_its_member() -> None:
    async with member() as node:
        waiting = asyncio.create_task(Cluster(node).queue("mail").take().acquire())
        await asyncio.sleep(1)
    with pytest.raises(Stopped):
        await waiting


async def test_one_lock_object_is_for_one_task() -> None:
    async with member() as node:
        lock = Cluster(node).lock("lock")
        with pytest.raises(RuntimeError, match="not held"):
            await lock.release()
        await lock.acquire()
        with pytest.raises(RuntimeError, match="already held"):
            await lock.acquire()
        await lock.release()
        await lock.acquire()


async def test_a_slow_renewal_does_not_delay_the_next_one() -> None:
    class SlowOnce(Proxy):
        delay = 5.0

        async def propose(self, command: Any, /) -> Any:
            if name_of(command) == "renew":
                delay, self.delay = self.delay, 0.0
                await asyncio.sleep(delay)
            return await super().propose(command)

    async with member() as node:
        async with Cluster(SlowOnce(node), ttl=9.0).lock("lock") as lock:
            await asyncio.sleep(7.5)
            assert lock.seconds_left == pytest.approx(1.5, abs=0.1)
            await asyncio.sleep(1.0)
            assert lock.seconds_left == pytest.approx(8.5, abs=0.1)
        assert lock.seconds_left == 0
