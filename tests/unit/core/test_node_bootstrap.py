"""`Admin.bootstrap` starts a cluster at a running node."""

from contextlib import AsyncExitStack
from typing import Any

import pytest

from tests.keyvalue import KeyValue
from tests.unit.core.cluster import A, B, C, items, member
from tests.waiting import eventually
from wraft.core._state_machine.timeline import Contents, Timeline
from wraft.core.errors import InvalidConfig, OperationRefused, StorageFailed
from wraft.core.host import MAX_METADATA_BYTES, prepare_bootstrap
from wraft.core.memory import MemoryNetwork, MemoryStorage


async def test_a_cluster_is_started_once_and_survives_restarts() -> None:
    storages = {name: MemoryStorage() for name in (A, B, C)}
    clusters: set[str] = set()
    for _start in range(2):
        network = MemoryNetwork()
        async with AsyncExitStack() as stack:
            nodes = [
                await stack.enter_async_context(member(name, storage=storage, network=network))
                for name, storage in storages.items()
            ]
            if not clusters:
                nodes[0].admin.bootstrap()
            await nodes[1].propose(KeyValue.put("k", "v"))
            for node in nodes:
                await eventually(lambda node=node: node.status().voters == (A, B, C))  # type: ignore[misc]
                clusters.add(node.status().cluster)
                with pytest.raises(OperationRefused, match=r"is in the cluster \w+ already"):
                    node.admin.bootstrap()
    assert len(clusters) == 1


# --- A new cluster can begin with data -----------------------------------------------------------


async def test_the_first_state_reaches_members_that_join_and_survives_a_restart() -> None:
    storage, network = MemoryStorage(), MemoryNetwork()
    await prepare_bootstrap(storage, A, Contents(KeyValue({"first": "1"}), Timeline()))
    async with member(A, storage=storage, network=network), member(B, network=network) as other:
        await eventually(lambda: items(other) == {"first": "1"})
        assert await other.propose(KeyValue.put("first", "2")) == "1"
    async with member(A, storage=storage) as node:
        await eventually(lambda: items(node) == {"first": "2"})


async def test_a_first_state_that_does_not_fit_starts_no_cluster() -> None:
    storage = MemoryStorage(quota=1000)
    with pytest.raises(StorageFailed):
        await prepare_bootstrap(storage, A, Contents(KeyValue({"first": "x" * 2000}), Timeline()))
    async with member(A, storage=storage) as node:
        assert (node.status().voters, items(node)) == ((), {})


@pytest.mark.parametrize(
    "node_id,metadata,error",
    [
        ("x" * 200, {}, "node_id has 200 characters"),
        (A, {"x" * 200: b""}, "a name in the metadata has 200 characters"),
        (A, {"k": "secret"}, "'k' must be bytes, not str$"),
        (A, {"k": bytes(MAX_METADATA_BYTES)}, f"limited to {MAX_METADATA_BYTES} bytes"),
    ],
    ids=["long id", "long name", "text", "too large"],
)
async def test_invalid_first_contents_leave_the_storage_usable(
    node_id: str, metadata: dict[str, Any], error: str
) -> None:
    storage = MemoryStorage()
    with pytest.raises(InvalidConfig, match=error):
        await prepare_bootstrap(storage, node_id, Contents(KeyValue(), Timeline(), metadata))
    valid = {"k": bytes(MAX_METADATA_BYTES - 16)}
    await prepare_bootstrap(storage, A, Contents(KeyValue(), Timeline(), valid))
    network = MemoryNetwork()
    async with member(A, storage=storage, network=network), member(B, network=network) as other:
        await eventually(lambda: other.admin.metadata == valid)
