"""`Admin.bootstrap` starts a cluster at a running node."""

from contextlib import AsyncExitStack

import pytest

from tests.unit.core.cluster import QUICK, A, B, C
from tests.waiting import eventually
from wraft.core.errors import OperationRefused
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.core.node import Node
from wraft.core.state_machine.keyvalue import KeyValue, Put


async def test_a_cluster_is_started_once_and_survives_restarts() -> None:
    storages = {name: MemoryStorage() for name in (A, B, C)}
    clusters: set[str] = set()
    for _start in range(2):
        network = MemoryNetwork()
        async with AsyncExitStack() as stack:
            nodes = [
                await stack.enter_async_context(
                    Node(
                        KeyValue(),
                        node_id=name,
                        storage=storage,
                        transport=network.transport(),
                        config=QUICK,
                    )
                )
                for name, storage in storages.items()
            ]
            if not clusters:
                nodes[0].admin.bootstrap()
            await nodes[1].propose(Put("k", "v"))
            for node in nodes:
                await eventually(lambda node=node: node.status().voters == (A, B, C))  # type: ignore[misc]
                clusters.add(node.status().cluster)
                with pytest.raises(OperationRefused, match=r"is in the cluster \w+ already"):
                    node.admin.bootstrap()
    assert len(clusters) == 1
