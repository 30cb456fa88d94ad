"""`Cluster` starts a kept cluster."""

from pathlib import Path

import pytest

from tests.unit.core.test_keepers import Items
from wraft.node.testing import Cluster


@pytest.mark.slow
async def test_the_last_member_of_a_kept_cluster_writes_alone(tmp_path: Path) -> None:
    async with Cluster(Items, directory=tmp_path, keepers=3) as cluster:
        assert len(cluster.leader.status().keepers) == len(cluster.keepers) == 3
        for item in "ab":
            await cluster.leader.propose(item)
            await cluster.kill(cluster.leader_number)
            await cluster.wait_for_leader()
        await cluster.kill(cluster.leader_number)
        await cluster.add()
        assert await (await cluster.wait_for_leader()).propose("c") == ["a", "b", "c"]
