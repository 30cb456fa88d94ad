"""The end of a block reports no failure as success, and no success as failure."""

from __future__ import annotations

import asyncio
from typing import Any

import pytest

from tests.unit.coordination.client.members import Proxy, member, name_of, revoke, three
from tests.waiting import eventually
from wraft.coordination import Cluster, LockLost
from wraft.core import Node, NoLeader, OutcomeUnknown, Stopped


class Failing(Proxy):
    """While it has an error, all commands end with it."""

    error: Exception | None = None

    async def propose(self, command: Any, /) -> Any:
        if self.error is not None:
            raise self.error
        return await super().propose(command)


class LosesAnswer(Proxy):
    """The first command that gives something back gets no answer."""

    def __init__(self, node: Node[Any], *, is_applied: bool = True) -> None:
        super().__init__(node)
        self.is_applied = is_applied
        self.has_lost = False

    async def propose(self, command: Any, /) -> Any:
        if self.has_lost or name_of(command) not in {"release", "finish"}:
            return await super().propose(command)
        self.has_lost = True
        await (super().propose(command) if self.is_applied else revoke(self.node))
        raise OutcomeUnknown("no answer in time")


@pytest.mark.parametrize("error", [NoLeader("none"), OutcomeUnknown("none"), Stopped("stopped")])
async def test_an_item_that_may_not_be_removed_is_an_error(error: Exception) -> None:
    async with member() as node:
        connection = Failing(node)
        await Cluster(node).queue("mail").put("a")
        with pytest.raises(LockLost, match="may be delivered again"):
            async with Cluster(connection, ttl=0.3).queue("mail").take():
                connection.error = error
        assert await Cluster(node).queue("mail").take().acquire() == "a"


async def test_a_lock_that_was_held_to_the_end_is_no_error_without_a_majority() -> None:
    async with member() as node:
        connection = Failing(node)
        cluster = Cluster(connection)
        async with cluster.lock("lock"):
            connection.error = Stopped("stopped")


@pytest.mark.parametrize("kind", ["lock", "item"])
async def test_a_lost_answer_is_no_lost_lease(kind: str) -> None:
    """The command is repeated, and finds nothing to give back."""
    async with member() as node:
        connection = LosesAnswer(node)
        cluster = Cluster(connection, ttl=3.0)
        await cluster.queue("mail").put("a")
        blocks: dict[str, Any] = {
            "lock": cluster.lock("lock"),
            "item": cluster.queue("mail").take(),
        }
        async with blocks[kind]:
            pass
        assert connection.has_lost


async def test_a_lost_answer_does_not_hide_that_an_item_has_returned() -> None:
    async with member() as node:
        queue = Cluster(LosesAnswer(node, is_applied=False), ttl=3.0).queue("mail")
        await queue.put("a")
        with pytest.raises(LockLost):
            async with queue.take():
                pass


async def test_a_worker_whose_lease_ends_while_it_waits_gets_no_empty_item() -> None:
    async with member() as node:
        state: Any = node.state
        queue = Cluster(node).queue("mail")
        taking = asyncio.create_task(queue.take().acquire())
        await eventually(lambda: bool(state.workers))
        await revoke(node)
        await queue.put("a")
        assert await taking == "a"


async def test_a_block_is_cancelled_whatever_ends_the_renewals() -> None:
    class Broken(Proxy):
        async def propose(self, command: Any, /) -> Any:
            if name_of(command) == "renew":
                raise OSError("not an error of the cluster")
            return await super().propose(command)

    async with member() as node:
        with pytest.raises(LockLost):
            async with asyncio.timeout(10), Cluster(Broken(node), ttl=0.3).lock("lock"):
                await asyncio.Event().wait()


@pytest.mark.parametrize("is_entered", [False, True])
async def test_two_tasks_cannot_share_a_block(*, is_entered: bool) -> None:
    """The end of one block would end what the other one relies on."""
    async with three() as members:
        cluster = members.program()
        block = cluster.lock("a")
        entered, end = asyncio.Event(), asyncio.Event()

        async def use() -> None:
            async with block:
                entered.set()
                await end.wait()

        first = asyncio.create_task(use())
        await (entered.wait() if is_entered else asyncio.sleep(0))
        with pytest.raises(RuntimeError, match="a separate object for each"):
            await asyncio.wait_for(use(), 5)
        end.set()
        await first
        await use()


@pytest.mark.real_clock  # In virtual time, a write by a single member is instantaneous.
async def test_a_ttl_that_is_shorter_than_a_write_is_an_error() -> None:
    async with member() as node:
        with pytest.raises(NoLeader, match="Use a longer ttl"):
            await asyncio.wait_for(Cluster(node, ttl=1e-9).lock("job").acquire(), 60)
        assert await asyncio.wait_for(Cluster(node).lock("job").acquire(), 60)


async def test_a_cancellation_from_outside_is_not_turned_into_a_lost_lock() -> None:
    async with member() as node:
        with pytest.raises(TimeoutError):  # noqa: PT012 - the block is cancelled twice
            async with asyncio.timeout(5), Cluster(node, ttl=1).lock("lock"):
                await revoke(node)
                try:
                    await asyncio.Event().wait()
                finally:
                    await asyncio.Event().wait()


async def test_an_item_is_removed_even_if_the_end_of_its_block_is_cancelled() -> None:
    async with member() as node:
        connection = Failing(node)
        queue = Cluster(connection).queue("mail")
        await queue.put("a")
        with pytest.raises(TimeoutError):
            async with asyncio.timeout(0.5), queue.take():
                connection.error = NoLeader("none")
        connection.error = None
        await eventually(lambda: not node.state.claims)
        assert not node.state.queues
