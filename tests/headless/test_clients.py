"""A program that is not a member counts while members are killed."""

from __future__ import annotations

import asyncio

import pytest

from tests.headless.conftest import only_tcp
from tests.headless.processes import Cluster
from wraft.coordination import Cluster as Coordination
from wraft.node import Client

PROGRAMS = 16


@only_tcp
@pytest.mark.slow
async def test_each_command_is_applied_once_although_members_are_killed(cluster: Cluster) -> None:
    counts = [0] * PROGRAMS
    is_over = False
    members = cluster.running
    async with Client(cluster.address_of(members[0]), cluster.token, timeout=60) as client:
        outside = Coordination(client)

        async def count(program: int) -> None:
            """Add 1 again and again. Nobody else has this key, so each sum is the next one."""
            while not is_over:
                counts[program] += 1
                assert await outside.add(f"program {program}") == counts[program]
                await outside.add("all")

        async with asyncio.TaskGroup() as tasks:
            for program in range(PROGRAMS):
                tasks.create_task(count(program))
            for member in members:
                before = min(counts)
                await asyncio.to_thread(member.kill)
                while min(counts) < before + 20:  # noqa: ASYNC110 - the test waits for progress
                    await asyncio.sleep(0.01)
                await asyncio.to_thread(member.start)
                await asyncio.to_thread(member.run, "wait")
            is_over = True
        assert int(await outside.get("all") or "0") == sum(counts)
