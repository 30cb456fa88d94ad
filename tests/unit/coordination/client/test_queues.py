"""Workers take items of a queue: each item is done, also if a worker fails or is cut off."""

from __future__ import annotations

import asyncio

import pytest

from tests.unit.coordination.client.members import Members, client_of, three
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
            assert item.value == "a"


async def test_a_client_takes_many_large_items_concurrently() -> None:
    async with three() as members, client_of(members.nodes[1]) as (cluster, _):
        queue, values = cluster.queue("mail"), [letter * 250_000 for letter in "abcdefgh"]
        for value in values:
            await queue.put(value)
        assert sorted(await asyncio.gather(*(queue.take().acquire() for _ in values))) == values
