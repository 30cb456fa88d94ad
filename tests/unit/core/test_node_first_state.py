"""A new cluster can begin with data."""

import pytest

from tests.unit.core.cluster import A, B, items, member
from tests.waiting import eventually
from wraft.core import StorageFailed, prepare_bootstrap
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.core.state_machine.keyvalue import KeyValue, Put


def with_items(**values: str) -> KeyValue:
    state = KeyValue()
    for key, value in values.items():
        state.apply(Put(key, value))
    return state


async def test_the_first_state_reaches_members_that_join_and_survives_a_restart() -> None:
    storage, network = MemoryStorage(), MemoryNetwork()
    await prepare_bootstrap(storage, A, with_items(first="1"))
    async with member(A, storage=storage, network=network), member(B, network=network) as other:
        await eventually(lambda: items(other) == {"first": "1"})
        assert await other.propose(Put("first", "2")) == "1"
    async with member(A, storage=storage) as node:
        await eventually(lambda: items(node) == {"first": "2"})


async def test_a_first_state_that_does_not_fit_starts_no_cluster() -> None:
    storage = MemoryStorage(quota=1000)
    with pytest.raises(StorageFailed):
        await prepare_bootstrap(storage, A, with_items(first="x" * 2000))
    async with member(A, storage=storage) as node:
        assert (node.status().voters, items(node)) == ((), {})
