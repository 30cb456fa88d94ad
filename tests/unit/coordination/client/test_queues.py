"""Workers take items of a queue: each item is done, also if a worker fails or is cut off."""

from __future__ import annotations

import asyncio
from contextlib import suppress

import pytest

from tests.unit.coordination.client.members import Members, client_of, three
from tests.waiting import eventually
from wraft.coordination import LockLost, Queue


async def test_workers_of_all_members_share_the_items() -> None:
    async with three() as members:
        queues = [members.program(number).queue("mail") for number in range(3)]
        done: list[str] = []

        async def work(queue: Queue) -> None:
            for _ in range(4):
                async with queue.take() as item:
                    done.append(item.value)

        async with asyncio.TaskGroup() as tasks:
            for queue in queues:
                tasks.create_task(work(queue))
            for number in range(12):
                await queues[number % 3].put(f"{number:02}")
        assert sorted(done) == [f"{number:02}" for number in range(12)]


async def cut_off(members: Members, number: int) -> None:
    """Take an item at a member that is disconnected, and never finish it."""
    async with members.program(number, ttl=0.5).queue("mail").take():
        members.isolate(number)
        await asyncio.Event().wait()


async def test_the_item_of_a_worker_that_is_cut_off_goes_to_another() -> None:
    async with three() as members:
        queue = members.program(0).queue("mail")
        await queue.put("a")
        with pytest.raises(LockLost):
            await cut_off(members, 2)
        async with queue.take() as item:
            assert (item.value, item.attempts) == ("a", 2)


async def test_a_failing_item_neither_starves_the_others_nor_is_lost() -> None:
    async with three() as members:
        queue, deliveries = members.program(0).queue("mail"), []
        for value in "bad", "a", "b":
            await queue.put(value)
        for _ in range(5):
            with suppress(ValueError):
                async with queue.take() as item:
                    deliveries.append((item.value, item.attempts))
                    if item.value == "bad" and item.attempts < 3:
                        raise ValueError
        assert deliveries == [("bad", 1), ("a", 1), ("b", 1), ("bad", 2), ("bad", 3)]
        with pytest.raises(TimeoutError):
            await queue.take(wait=False).acquire()


async def test_an_item_that_a_cancelled_worker_never_saw_keeps_its_place() -> None:
    async with three() as members:
        queue, node = members.program(0).queue("mail"), members.nodes[0]
        for value in "ab":
            await queue.put(value)
        taking = asyncio.create_task(queue.take().acquire())
        await asyncio.sleep(0)
        taking.cancel()
        await eventually(lambda: node.state.revision > 2 and not node.state.claims)
        async with queue.take() as item:
            assert (item.value, item.attempts) == ("a", 1)


async def test_a_client_takes_many_large_items_concurrently() -> None:
    async with three() as members, client_of(members.nodes[1]) as (cluster, _):
        queue, values = cluster.queue("mail"), [letter * 250_000 for letter in "abcdefgh"]
        for value in values:
            await queue.put(value)
        assert sorted(await asyncio.gather(*(queue.take().acquire() for _ in values))) == values
