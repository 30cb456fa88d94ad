"""Two clusters that meet in one network: they never mix."""

from copy import copy

import pytest

from tests.keyvalue import KeyValue
from tests.unit.core.cluster import A, B, C, Member, items, member, three
from tests.waiting import eventually
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.core.recovery import force_new_cluster

pytestmark = pytest.mark.anyio


async def see_other_cluster(here: Member, there: Member) -> None:
    """`here` knows that `there` is in another cluster, and does not count it as a member."""
    await eventually(lambda: there.node_id in here.status().peers.other_clusters)
    found = here.status().peers.other_clusters[there.node_id]
    assert found.cluster == there.status().cluster != here.status().cluster
    assert found.voters == 1
    await eventually(lambda: here.status().learners == ())


async def stay_separate(network: MemoryNetwork, one: Member, other: Member) -> None:
    """Both accept a command, know of each other, and have only their own command."""
    await one.propose(KeyValue.put("x", "one"))
    await other.propose(KeyValue.put("x", "other"))
    network.connect(A, B)
    await see_other_cluster(one, other)
    await see_other_cluster(other, one)
    assert (items(one)["x"], items(other)["x"]) == ("one", "other")


def separated() -> MemoryNetwork:
    """Return a network that does not connect the first two members yet."""
    network = MemoryNetwork()
    network.disconnect(A, B)
    return network


async def test_two_survivors_of_one_cluster() -> None:
    storages = [MemoryStorage() for _ in range(3)]
    async with three(storages) as members:
        await members[0].propose(KeyValue.put("y", "before"))
    for name, storage in zip((A, B), storages, strict=False):
        await force_new_cluster(storage, name, others_are_lost=True)
    network = separated()
    async with (
        member(A, storage=storages[0], network=network) as one,
        member(B, storage=storages[1], network=network) as other,
    ):
        await stay_separate(network, one, other)
        assert items(one)["y"] == items(other)["y"] == "before"


async def test_a_member_of_one_restore_does_not_follow_another_restore_of_that_backup() -> None:
    """Both have the same leader and term, but other entries: log matching would not notice."""
    first, old = MemoryStorage(), MemoryStorage()
    async with member(A, storage=first, bootstrap=True) as founder:
        await founder.propose(KeyValue.put("x", "backup"))
    second = copy(first)
    second.records = [*first.records]
    for now, storage in enumerate((first, second), 1):
        await force_new_cluster(storage, A, others_are_lost=True, now=now)
    network = MemoryNetwork()
    async with (
        member(A, storage=first, network=network) as leader,
        member(B, storage=old, network=network) as follower,
    ):
        await leader.propose(KeyValue.put("x", "first"))
        await eventually(lambda: items(follower).get("x") == "first")
    network = separated()
    async with (
        member(A, storage=second, network=network) as leader,
        member(B, storage=old, network=network) as follower,
    ):
        await leader.propose(KeyValue.put("x", "second"))
        assert follower.status().cluster != leader.status().cluster
        network.connect(A, B)
        await eventually(lambda: B in leader.status().peers.other_clusters)
        assert follower.status().leader is None


async def test_a_member_of_one_cluster_joins_the_other_with_an_empty_storage() -> None:
    network = separated()
    async with member(A, network=network, bootstrap=True) as one:
        async with member(B, network=network, bootstrap=True) as other:
            await stay_separate(network, one, other)
        async with member(C, network=network) as new:
            await eventually(lambda: items(new) == {"x": "one"})
            assert new.status().cluster == one.status().cluster
            assert one.status().peers.other_clusters == {}
