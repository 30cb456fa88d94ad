"""A cluster of three hosts whose network fails."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from tests.headless.hosts.cluster import Cluster, Member
from tests.headless.hosts.network import network
from tests.waiting import eventually

HOSTS = ("one", "two", "three")


@pytest.fixture
async def cluster(tmp_path: Path) -> AsyncIterator[Cluster]:
    """Members on three hosts, and an introducer on a fourth."""
    async with network(*HOSTS, "introducer") as hosts:
        introducer = await hosts.run_introducer("introducer")
        cluster = Cluster(hosts, introducer, tmp_path, *HOSTS)
        await cluster.start()
        await cluster.wait_until_complete()
        yield cluster


async def test_an_isolated_leader_commits_nothing_and_the_others_continue(
    cluster: Cluster,
) -> None:
    old = await cluster.leader()
    others = cluster.others(old)
    await old.commit("before")
    await cluster.network.isolate(old.host)
    isolated = asyncio.create_task(old.propose("isolated", seconds=8))

    new = await cluster.leader(among=others)
    assert new is not old
    for member in others:
        await member.commit(f"from {member.host}")
    assert await isolated == ["OutcomeUnknown"]
    assert await old.propose("refused", seconds=1) == ["NoLeader"]

    async def is_alone() -> bool:
        return not (await old.report()).status.connected

    await eventually(is_alone, "a leader without connections")
    await cluster.network.heal()
    await cluster.wait_until_complete()
    values = await cluster.values()
    committed = ["before", *(f"from {member.host}" for member in others)]
    assert [value for value in values if value != "isolated"] == committed
    assert values.count("isolated") <= 1
    await old.commit("after")


async def lost_silent_peer(member: Member, peer: Member) -> bool:
    return bool(member.events("PeerLost", peer=peer.node_id, reason="silent"))


async def test_a_follower_that_cannot_hear_the_leader_does_not_replace_it(
    cluster: Cluster,
) -> None:
    leader = await cluster.leader()
    deaf, healthy = cluster.others(leader)
    term = (await leader.report()).status.term
    await cluster.network.block((leader.host, deaf.host))
    await eventually(lambda: lost_silent_peer(deaf, leader), "a lost connection")
    for member in leader, healthy:
        await member.commit(f"from {member.host}")
    assert (await leader.report()).status.term == term
    await cluster.network.heal()
    await cluster.wait_until_complete()
    assert await cluster.values() == [f"from {leader.host}", f"from {healthy.host}"]


async def test_a_slow_and_lossy_network_loses_no_command(tmp_path: Path) -> None:
    async with network(*HOSTS, "introducer") as hosts:
        await hosts.impair(delay=0.02, loss=0.01)
        cluster = Cluster(hosts, await hosts.run_introducer("introducer"), tmp_path, *HOSTS)
        await cluster.start()
        await cluster.wait_until_complete()
        expected = []
        for number in range(10):
            for member in cluster.members:
                values = [f"{number} {count} from {member.host}" for count in range(10)]
                await member.commit(*values)
                expected += values
        assert sorted(await cluster.values()) == sorted(expected)
        assert sum((await hosts.lost()).values()) > 0
