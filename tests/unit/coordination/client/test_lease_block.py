"""Keys exist as long as the block of a program runs."""

from __future__ import annotations

import asyncio

import pytest

from tests.unit.coordination.client.members import Members, alone, three
from tests.waiting import eventually
from wraft.coordination import Cluster, LeaseLost


async def test_the_keys_of_a_lease_are_deleted_at_the_end_of_its_block() -> None:
    async with alone() as cluster:
        async with cluster.lease() as lease:
            await cluster.put("servers/web1", "10.0.0.7", lease=lease)
            assert await cluster.get("servers/web1") == "10.0.0.7"
        assert await cluster.get("servers/web1") is None
        with pytest.raises(RuntimeError, match="in its block"):
            await cluster.put("servers/web1", "10.0.0.7", lease=lease)


async def register(members: Members, cluster: Cluster) -> None:
    """Announce a server at member 2, which is then cut off."""
    async with cluster.lease() as lease:
        await cluster.put("servers/web1", "10.0.0.7", lease=lease)
        members.isolate(2)
        await asyncio.Event().wait()


async def test_the_keys_of_a_program_that_is_cut_off_disappear_and_it_learns_it() -> None:
    async with three() as members:
        with pytest.raises(LeaseLost):
            await register(members, members.program(2, ttl=0.5))
        state = members.nodes[0].state
        await eventually(lambda: not state.store.entries)


async def test_a_lease_is_renewed_while_its_block_runs() -> None:
    async with alone() as cluster, cluster.lease(1.0) as lease:
        await cluster.put("a", "1", lease=lease)
        await asyncio.sleep(10.0)
        assert await cluster.get("a") == "1"


async def test_a_key_with_a_time_disappears() -> None:
    async with alone() as cluster:
        await cluster.put("a", "1", ttl=0.1)
        async for change in cluster.watch("a", after=0):
            if change.value is None:
                break
        assert await cluster.get("a") is None
