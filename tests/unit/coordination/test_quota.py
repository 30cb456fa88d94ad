"""At the quota all members refuse growth alike, and all that makes room still works."""

from __future__ import annotations

import logging
from contextlib import AsyncExitStack
from typing import Any

import msgspec
import pytest

from tests.unit.core.cluster import QUICK, A, B, C
from tests.waiting import eventually
from wraft.coordination import Cluster, Coordination
from wraft.coordination._state import MAX_DELETED
from wraft.core import Node
from wraft.core.errors import QuotaExceeded
from wraft.core.memory import MemoryNetwork, MemoryStorage

QUOTA = 10_000


def member(
    name: str = A,
    quota: int = QUOTA,
    network: MemoryNetwork | None = None,
    storage: MemoryStorage | None = None,
    state: Any = None,
) -> Node[Any]:
    return Node(
        state or Coordination(),
        node_id=name,
        storage=storage or MemoryStorage(),
        transport=(network or MemoryNetwork()).transport(),
        config=msgspec.structs.replace(QUICK, quota_bytes=quota, snapshot_entries=5),
        bootstrap=name == A,
    )


async def fill(node: Node[Any], cluster: Cluster, quota: int = QUOTA) -> None:
    """Put keys until the state has the quota, and see that the next one is refused."""
    await eventually(lambda: node.status().quota.quota_bytes == quota)
    while not node.status().quota.refuses_growth:
        await cluster.put(f"fill/{node.status().applied_index}", "x" * 500)
    with pytest.raises(QuotaExceeded, match=f"^the state has reached its quota of {quota:,} bytes"):
        await cluster.put("refused", "")


async def test_a_full_state_refuses_only_growth() -> None:
    async with member() as node:
        cluster = Cluster(node)
        await cluster.put("a", "11")
        await cluster.queue("jobs").put("job")
        await fill(node, cluster)
        before = msgspec.msgpack.encode(node.state)
        for refused in (
            cluster.put("a", "111"),
            cluster.put("a", "éé"),
            cluster.put("new", ""),
            cluster.queue("jobs").put("job"),
        ):
            with pytest.raises(QuotaExceeded):
                await refused
        assert msgspec.msgpack.encode(node.state) == before
        await cluster.put("a", "99")
        assert node.status().quota.refuses_growth
        async with cluster.lock("lock"), cluster.queue("jobs").take() as item:
            assert item.value == "job"
        await eventually(lambda: not node.state.claims)
        await fill(node, cluster)  # Removing the item has made room.
        assert await cluster.delete_prefix("fill/") > 10
        await cluster.put("new", "x" * 500)


async def test_the_alarm_comes_once_and_before_the_refusal(
    caplog: pytest.LogCaptureFixture,
) -> None:
    caplog.set_level(logging.INFO)
    async with member() as node:
        cluster = Cluster(node)
        await eventually(lambda: node.status().quota.quota_bytes == QUOTA)
        for size in (7000, 8100, 7900, 8100):
            await cluster.put("a", "x" * size)
            assert node.status().quota.alarm == (size > 8000)
        quota = node.status().quota
        assert (quota.state_bytes, quota.refuses_growth) == (8135, False)
        await fill(node, cluster)
        await cluster.delete("a")
    levels = [record.levelname for record in caplog.records if "KiB of" in record.getMessage()]
    assert levels == ["WARNING", "ERROR", "INFO"]


async def test_members_with_different_quotas_decide_alike() -> None:
    network, storage = MemoryNetwork(), MemoryStorage()
    async with AsyncExitStack() as stack:
        a = await stack.enter_async_context(member(A, QUOTA, network))
        await fill(a, Cluster(a))
        b = await stack.enter_async_context(member(B, 2 * QUOTA, network))
        async with member(C, 0, network, storage) as c:
            await eventually(
                lambda: len(c.status().voters) == 3 and c.status().configuration.settled
            )
            await fill(b, Cluster(b))
            await a.admin.transfer_leadership(B)
            await fill(a, Cluster(a), 2 * QUOTA)
            await b.admin.transfer_leadership(C)
            await fill(c, Cluster(c), 2 * QUOTA)
            await a.read(id)
            await b.read(id)
            assert a.state == b.state == c.state
        async with member(C, 1024, network, storage) as c:
            await c.read(id)
            assert c.state == a.state, "a restart applies the log as before"


async def test_a_prefix_is_deleted_in_parts() -> None:
    async with member(quota=0) as node:
        cluster = Cluster(node)
        keys = ["a", "b0", *(f"b/{number}" for number in range(2 * MAX_DELETED))]
        await node.propose_many(Coordination.put(key, "", ttl=60) for key in keys)
        assert await node.propose(Coordination.delete_prefix("b/")) == MAX_DELETED
        assert await cluster.delete_prefix("b/") == MAX_DELETED
        assert [entry.key for entry in await cluster.entries()] == ["a", "b0"]
