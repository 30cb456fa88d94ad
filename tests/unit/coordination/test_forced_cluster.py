"""A cluster continues from a backup: numbers jump ahead, and running programs are told."""

from __future__ import annotations

import asyncio
from copy import copy
from typing import Any
from unittest.mock import patch

import pytest

from tests.unit.coordination.client.members import client_of
from tests.unit.core.cluster import A, B, node_with
from tests.waiting import eventually
from wraft.coordination import (
    Cluster,
    Coordination,
    LockLost,
)
from wraft.core import Node
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.core.recovery import force_new_cluster, restore_backup


def node_of(
    storage: MemoryStorage, network: MemoryNetwork | None = None, name: str = A
) -> Node[Any]:
    return node_with(
        Coordination(),
        name,
        network,
        storage=storage,
        bootstrap=name == A and not storage.records,
    )


def copy_of(storage: MemoryStorage) -> MemoryStorage:
    backup = copy(storage)
    backup.records = [*storage.records]
    return backup


async def forced(backup: MemoryStorage) -> MemoryStorage:
    storage = copy_of(backup)
    await force_new_cluster(storage, A, others_are_lost=True)
    return storage


async def restored(backup: bytes) -> MemoryStorage:
    storage = MemoryStorage()
    await restore_backup(backup, lambda: storage, A)
    return storage


async def token_of(cluster: Cluster) -> int:
    async with cluster.lock("lock") as lock:
        return lock.token


async def test_tokens_rise_also_if_one_backup_is_restored_twice() -> None:
    storage, tokens = MemoryStorage(), []
    async with node_of(storage) as node:
        cluster = Cluster(node)
        tokens.append(await token_of(cluster))
        backup = await node.admin.backup()
        tokens += [await token_of(cluster) for _ in range(10)]
    for _ in range(2):
        async with node_of(await restored(backup)) as node:
            tokens += [await token_of(Cluster(node)) for _ in range(10)]
    assert tokens == sorted(set(tokens))
    assert tokens[-1] < 2**53, "JavaScript and jq read it exactly"


async def test_the_jump_happens_once_and_on_all_members_alike() -> None:
    storage, network = MemoryStorage(), MemoryNetwork()
    async with node_of(storage) as node:
        await Cluster(node).put("a", "1")
    storage = await forced(storage)
    async with node_of(storage, network=network) as node:
        cluster = Cluster(node)
        async with cluster.lock("lock"), node_of(MemoryStorage(), network, B) as joined:
            revision = await cluster.put("a", "2")
            await eventually(lambda: joined.state == node.state)
        await node.admin.change_members(remove=[B])
    async with node_of(storage) as node:
        assert (await Cluster(node).entry("a")).revision == revision


async def test_running_programs_are_told() -> None:
    storage = MemoryStorage()
    async with node_of(storage) as old, client_of(old) as (cluster, move):
        await cluster.put("colour", "red")
        await cluster.queue("mail").put("a")
        item, earlier, later = cluster.queue("mail").take(), cluster.lock("l"), cluster.lock("l")
        await item.acquire()
        await earlier.acquire()
        backup = await old.admin.backup()
        await earlier.release()
        await later.acquire()
        revision = await cluster.put("colour", "blue")
        waiting = asyncio.create_task(cluster.lock("l").acquire())
        await eventually(lambda: len(old.state.locks["l"]) == 2)
        async with node_of(await restored(backup)) as new:
            move(new)
            assert await asyncio.wait_for(waiting, 5) > later.token
            found = await cluster.entries()
            assert [(entry.key, entry.value) for entry in found] == [("colour", "red")]
            for claim in later, item:
                with pytest.raises(LockLost):
                    await claim.release()
            assert await cluster.queue("mail").take(wait=False).acquire() == "a"
            assert await cluster.put("colour", "green") > revision


async def test_a_state_that_fails_at_the_jump_stops_only_its_reads() -> None:
    storage = MemoryStorage()
    async with node_of(storage) as node:
        await Cluster(node).put("a", "1")
    storage = await forced(storage)
    with patch.object(Coordination, "on_forced_recovery", side_effect=ZeroDivisionError):
        async with node_of(storage) as node:
            await eventually(
                lambda: "on_forced_recovery raised" in (node.status().state.error or "")
            )
    async with node_of(storage) as node:
        assert await Cluster(node).get("a") == "1"
