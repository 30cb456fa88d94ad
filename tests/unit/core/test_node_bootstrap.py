"""Several new nodes start one cluster together."""

from contextlib import AsyncExitStack

from tests.unit.core.cluster import QUICK, A, B, C, Member, eventually
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.core.node import Node
from wraft.core.state_machine.keyvalue import KeyValue, Put


def node(node_id: str, storage: MemoryStorage, network: MemoryNetwork) -> Member:
    return Node(
        KeyValue(),
        node_id=node_id,
        storage=storage,
        transport=network.transport(),
        config=QUICK,
        bootstrap_expect=3,
    )


async def test_the_same_call_on_every_member_starts_one_cluster() -> None:
    storages = {name: MemoryStorage() for name in (A, B, C)}
    clusters = set()
    for _start in range(2):
        network = MemoryNetwork()
        async with AsyncExitStack() as stack:
            one, two, three = [
                await stack.enter_async_context(node(name, storage, network))
                for name, storage in storages.items()
            ]
            await two.propose(Put("k", "v"))
            for member in one, two, three:
                await eventually(lambda member=member: member.status().applied_index > 2)  # type: ignore[misc]
                assert member.status().voters == (A, B, C)
                clusters.add(member.status().cluster)
    assert len(clusters) == 1, "the second start changes nothing"


async def test_a_member_waits_for_the_others() -> None:
    network = MemoryNetwork()
    async with node(A, MemoryStorage(), network) as one, node(B, MemoryStorage(), network):
        await eventually(lambda: one.status().missing_members == 1)
        assert one.status().voters == ()
