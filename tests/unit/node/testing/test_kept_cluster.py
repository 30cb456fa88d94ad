"""`LocalCluster` starts a kept cluster."""

from pathlib import Path
from typing import Any

import pytest

from tests.keyvalue import KeyValue
from tests.unit.core.kept_cluster import Items
from wraft.node.testing import LocalCluster

pytestmark = pytest.mark.real_clock


@pytest.mark.slow
async def test_the_last_member_of_a_kept_cluster_writes_alone(tmp_path: Path) -> None:
    async with LocalCluster(Items, directory=tmp_path, keepers=3) as cluster:
        assert len(cluster.leader.status().keepers) == len(cluster.keepers) == 3
        for item in "ab":
            await cluster.leader.propose(item)
            await cluster.kill(cluster.leader_number)
            await cluster.wait_for_leader()
        await cluster.kill(cluster.leader_number)
        await cluster.add()
        assert await (await cluster.wait_for_leader()).propose("c") == ["a", "b", "c"]


@pytest.mark.slow
async def test_a_member_of_another_app_stores_nothing_of_the_keepers(tmp_path: Path) -> None:
    states: list[Any] = [Items(), KeyValue(), Items()]
    async with LocalCluster(states.pop, directory=tmp_path, size=1, keepers=1) as cluster:
        await cluster.leader.propose("a")
        await cluster.kill(0)
        stranger = cluster[await cluster.add()]
        await cluster.wait_for(lambda: stranger.status().error is not None, "the stranger stops")
        assert '"Items", but this program is "KeyValue"' in str(stranger.status().error)
        await cluster.restart(0)
        assert await (await cluster.wait_for_leader()).propose("b") == ["a", "b"]
        assert stranger.node_id not in cluster.leader.status().learners
