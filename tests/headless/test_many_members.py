"""Twelve real members: a few vote, and the others are connected to these only."""

from __future__ import annotations

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

import msgspec
import pytest

from wraft import introducer
from wraft.core import Config, Node
from wraft.core.driver.driver import SMALL_CLUSTER
from wraft.node import Member
from wraft.node.member.network import Network
from wraft.node.testing import Cluster

pytestmark = pytest.mark.slow

MEMBERS = 12


class Counter(msgspec.Struct):
    value: int = 0

    def apply(self, add: int) -> int:
        self.value += add
        return self.value


def is_linked_to_voters_only(cluster: Cluster[int, int]) -> bool:
    """Whether voters are connected to all, and learners to the voters."""
    statuses = [cluster[number].status() for number in cluster.running]
    running, voters = {status.node_id for status in statuses}, {*cluster.leader.status().voters}
    return voters <= running and all(
        {*status.connected} == (running if status.node_id in voters else voters) - {status.node_id}
        for status in statuses
    )


async def test_voters_are_replaced_among_twelve_members_and_all_can_write(tmp_path: Path) -> None:
    config = Config(replacement_timeout=3.0)
    async with Cluster(
        Counter, directory=tmp_path, config=config, timeout=120, transport="webrtc"
    ) as cluster:
        while len(cluster) < MEMBERS:
            await cluster.add()
        await cluster.wait_for(lambda: is_linked_to_voters_only(cluster), "links to the voters")
        killed, first = set(), cluster.leader_number
        for _ in range(3):
            killed.add(cluster.leader.node_id)
            await cluster.kill(cluster.leader_number)
            await cluster.wait_for_leader()
            await cluster.wait_for(lambda: is_linked_to_voters_only(cluster), "another voter")
        assert not killed & {*cluster.leader.status().voters}
        for number in cluster.running:
            await cluster[number].propose(1, timeout=60)
        await cluster.restart(first)
        assert await cluster[first].read(lambda state: state.value, timeout=60) == MEMBERS - 3
        await cluster.wait_for(lambda: is_linked_to_voters_only(cluster), "links of the returned")


async def test_a_newcomer_that_meets_only_a_learner_joins(tmp_path: Path) -> None:
    async with (
        introducer.serve() as other,
        Cluster(Counter, directory=tmp_path, timeout=120, transport="webrtc") as cluster,
    ):
        while len(cluster) < SMALL_CLUSTER:
            await cluster.add()
        both = Network(introducer=(cluster.introducer, other.url))
        async with member(cluster, tmp_path / "both", both) as learner:
            await cluster.wait_for(
                lambda: {*learner.status().connected} == {*cluster.leader.status().voters},
                "links to the voters only",
            )
            async with member(cluster, tmp_path / "new", Network(introducer=other.url)) as new:
                assert await new.propose(1, timeout=60) == 1
                await cluster.wait_for(
                    lambda: {*new.status().connected} == {*cluster.leader.status().voters},
                    "its own links",
                )


@asynccontextmanager
async def member(
    cluster: Cluster[int, int], directory: Path, network: Network
) -> AsyncIterator[Node[int, int]]:
    """Start one more member of the cluster, in another network."""
    transport = network.make_transport(cluster.cluster_key)
    async with Member(
        Counter(), cluster.cluster_key, transport=transport, data_directory=directory
    ) as one:
        yield one.node
