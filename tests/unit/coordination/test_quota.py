"""At the quota all members refuse growth alike, and all that makes room still works."""

from __future__ import annotations

import logging
from contextlib import AsyncExitStack
from typing import Any

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.unit.coordination.state.rules import State
from tests.unit.core.cluster import QUICK, A, B, C
from tests.waiting import eventually
from wraft.coordination import Cluster, Coordination, Delete, Put
from wraft.coordination._state import commands, sizes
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
        before = node.state.snapshot()
        for refused in (
            cluster.put("a", "111"),
            cluster.put("a", "éé"),
            cluster.add("new"),
            cluster.queue("jobs").put("job"),
            cluster.transaction(Delete("a"), Delete("a"), Put("b", "11"), Put("c", "11")),
        ):
            with pytest.raises(QuotaExceeded):
                await refused
        assert node.state.snapshot() == before
        await cluster.put("a", "99")
        assert await cluster.add("a") == 100
        await cluster.transaction(Delete("a"), Put("b", "100"))
        async with cluster.lock("lock"), cluster.queue("jobs").take() as item:
            assert item.value == "job"
        assert node.status().quota.refuses_growth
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
        assert (quota.state_bytes, quota.refuses_growth) == (8133, False)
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
        keys = ["a", "b0", *(f"b/{number}" for number in range(2 * commands.MAX_DELETED))]
        await cluster.transaction(*(Put(key, "", ttl=60) for key in keys))
        assert await node.propose(commands.DeletePrefix("b/")) == commands.MAX_DELETED
        assert await cluster.delete_prefix("b/") == commands.MAX_DELETED
        assert [entry.key for entry in (await cluster.entries()).entries] == ["a", "b0"]


def test_leases_and_claims_have_a_reserve_that_ends() -> None:
    state = State()
    for _ in range(sizes.RESERVE // sizes.LEASE):
        assert not state.grows_with(commands.Grant(1.0))
        state.lease()
    assert state.grows_with(commands.Acquire("lock", 1, 1))
    assert not state.grows_with(commands.Renew(1))


NAMES, NUMBERS = st.sampled_from(["a", "ab", "é"]), st.integers(1, 2)
COMMANDS = st.one_of(
    st.builds(Put, NAMES, NAMES, lease=st.integers(0, 2)),
    st.builds(Put, NAMES, NAMES, ttl=st.just(5.0)),
    st.builds(Delete, NAMES),
    st.builds(commands.DeletePrefix, NAMES),
    st.builds(commands.Add, st.just("n")),
    st.builds(commands.Push, NAMES, NAMES),
    *(st.builds(kind, NUMBERS) for kind in (commands.Renew, commands.Revoke)),
    *(
        st.builds(kind, NAMES, NUMBERS, NUMBERS)
        for kind in (commands.Acquire, commands.Release, commands.Take, commands.Finish)
    ),
)


@given(st.lists(COMMANDS, max_size=40))
def test_counted_sizes_and_changed_timers_agree_with_the_state(
    history: list[commands.Command],
) -> None:
    state = State()
    assert state.changed_timers() is None
    timers: dict[Any, float | None] = {}
    for command in (commands.Grant(1.0), commands.Grant(2.0), *history):
        state.do(command)
        timers.update(state.changed_timers() or {})
        assert {key: ttl for key, ttl in timers.items() if ttl} == state.timers()
    state.do(commands.Revoke(1), commands.Revoke(2), commands.DeletePrefix(""))
    lease = state.lease()
    for name, queue in tuple(state.queues.by_name.items()):
        for _ in range(len(queue.items)):
            state.do(commands.Take(name, lease, 1), commands.Finish(name, lease, 1))
    state.do(commands.Revoke(lease))
    assert state.state_size() == 0
    state.restore(state.snapshot())
    assert state.changed_timers() is None
