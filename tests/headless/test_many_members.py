"""Twelve real members: a few vote, and the others are connected to these only."""

from __future__ import annotations

from pathlib import Path

import msgspec
import pytest

from wraft.core import Config, Context
from wraft.node.testing import LocalCluster

MEMBERS = 12


class Counter(msgspec.Struct):
    value: int = 0

    def apply(self, add: int, context: Context) -> int:
        self.value += add
        return self.value


def is_linked_to_voters_only(cluster: LocalCluster[Counter]) -> bool:
    """Whether voters are connected to all, and learners to the voters."""
    statuses = [cluster[number].status() for number in cluster.running]
    running, voters = {status.node_id for status in statuses}, {*cluster.leader.status().voters}
    return voters <= running and all(
        {*status.connected} == (running if status.node_id in voters else voters) - {status.node_id}
        for status in statuses
    )


@pytest.mark.nightly
async def test_voters_are_replaced_among_twelve_members_and_all_can_write(tmp_path: Path) -> None:
    config = Config(replacement_timeout=3.0)
    async with LocalCluster(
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
