"""What a program does when its lease has ended, or when there is no leader."""

from __future__ import annotations

import asyncio
from typing import Any

import pytest

from tests.unit.coordination.client.members import member
from tests.waiting import eventually
from wraft.coordination import Cluster, LockLost
from wraft.coordination._client.connection import NodeConnection
from wraft.coordination._state.commands import Command, Release, Renew, Revoke
from wraft.core import Node, NoLeader


class Unreliable(NodeConnection):
    """Finds no leader for the first commands of some types."""

    def __init__(self, node: Node[Any], *failing: type) -> None:
        super().__init__(node)
        self.failing = [*failing]

    async def propose(self, command: Command, /) -> int:
        if type(command) in self.failing:
            self.failing.remove(type(command))
            raise NoLeader("no leader was found in time")
        return await super().propose(command)


async def revoke(node: Node[Any]) -> None:
    """End the only lease, as the leader does when its time is over."""
    (number,) = node.state.leases.by_number
    await node.propose(Revoke(number))


async def test_a_lock_is_given_back_when_there_is_a_leader_again() -> None:
    async with member() as node:
        connection = Unreliable(node, Release, Release)
        cluster = Cluster(connection, ttl=5.0)
        async with cluster.lock("lock"):
            pass
        assert connection.failing == []
        assert await cluster.holders("lock") == ()


async def test_a_renewal_is_repeated() -> None:
    async with member() as node:
        connection = Unreliable(node, Renew)
        lock = Cluster(connection, ttl=3.0).lock("lock")
        await lock.acquire()
        (lease,) = node.state.leases.by_number.values()
        await eventually(lambda: lease.renewals > 0)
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


async def test_a_program_whose_lease_has_ended_gets_another_for_its_next_lock() -> None:
    async with member() as node:
        cluster = Cluster(node)
        first, second = cluster.lock("first"), cluster.lock("second")
        await first.acquire()
        await revoke(node)
        await second.acquire()
        assert second.is_held
        assert not first.is_held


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
    class SlowOnce(NodeConnection):
        delay = 5.0

        async def propose(self, command: Command, /) -> int:
            if isinstance(command, Renew):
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
