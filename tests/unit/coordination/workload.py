"""Random operations and leader changes, which produce a history to check for linearizability."""

from __future__ import annotations

import asyncio
from contextlib import suppress
from random import Random

from tests.unit.coordination.client.members import Members
from tests.waiting import eventually
from wraft.coordination import Cluster, Conflict
from wraft.core import NoLeader, OutcomeUnknown, Role
from wraft.testing.linearizability import Recorder

OPERATIONS = 60
"""Of each program."""


async def read(cluster: Cluster, key: str) -> int:
    return int(await cluster.get(key) or "0")


async def add(cluster: Cluster, key: str) -> int:
    while True:
        with suppress(Conflict):
            return await compare_and_set(cluster, key)


async def compare_and_set(cluster: Cluster, key: str) -> int:
    """Add 1, if no other program does so at the same time."""
    entry = await cluster.entry(key)
    total = int(entry.value or "0") + 1
    await cluster.put(key, str(total), revision=entry.revision)
    return total


async def use(name: str, cluster: Cluster, recorder: Recorder[int, int]) -> None:
    """Do random operations, and record what the program sees."""
    rng = Random(name)
    for _ in range(OPERATIONS):
        key = rng.choice("ab")
        operation = rng.choice([read, add, compare_and_set])
        call = recorder.called(name, key, 0 if operation is read else 1)
        try:
            recorder.returned(call, await operation(cluster, key))
        except Conflict, NoLeader:
            recorder.refused(call)
        except OutcomeUnknown:
            pass
        await asyncio.sleep(0.002)


async def cut_off_leaders(members: Members) -> None:
    """Again and again, disconnect the leader until there is another one."""
    while True:
        leaders = [n for n, node in enumerate(members.nodes) if node.status().role is Role.LEADER]
        if leaders:
            await isolate_until_an_election(members, leaders[0])
        members.heal()
        await asyncio.sleep(0.1)


async def isolate_until_an_election(members: Members, leader: int) -> None:
    members.isolate(leader)
    term = members.nodes[leader].status().term
    await eventually(lambda: newest_term(members) > term)


def newest_term(members: Members) -> int:
    return max(node.status().term for node in members.nodes)
