from random import Random

import pytest

from tests.unit.testing.simulation.support import (
    QUIET,
    running,
)
from wraft.core.errors import Overloaded
from wraft.testing import InvariantViolated, Profile
from wraft.testing._simulation.cluster import SimulatedCluster
from wraft.testing._simulation.ledgers import Append
from wraft.testing._simulation.world import SimulatedWorld


def test_a_member_with_a_flipped_bit_does_not_start_until_that_is_repaired() -> None:
    cluster = running().cluster
    member = cluster.members["a"]
    member.take_snapshot()
    names = set()
    for seed in range(50):
        cluster.crash("a")
        member.storage.flip_bit(Random(seed))
        names.add(member.storage.flipped_name)
        cluster.start("a")
        assert member.raft is None
        member.storage.repair()
        cluster.start("a")
        assert member.running
    assert "the checkpoint" in names
    assert cluster.counts["damage found"] == 50


@pytest.mark.parametrize(
    "undetected,error",
    [(True, "a starts with a flipped bit"), (False, "a does not start")],
    ids=["a start", "an error that names another record"],
)
def test_wrong_behaviour_with_a_flipped_bit_is_a_violation(undetected: bool, error: str) -> None:
    cluster = running().cluster
    cluster.crash("a")
    storage = cluster.members["a"].storage
    storage.flip_bit(Random(1))
    assert storage.flipped is not None
    position, record = storage.flipped
    if undetected:
        storage.records[position] = record
    else:
        storage.flipped = (position + 1, record)
    with pytest.raises(InvariantViolated, match=error):
        cluster.start("a")


def test_a_denied_command_that_is_applied_is_a_violation() -> None:
    world = SimulatedWorld(1, QUIET)
    world.cluster.histories[-1].linearizability.called(1, "a", 1)
    world.writers._done("a", 1, Overloaded("proposals", 1))
    world.cluster.applied("a", Append(1), 1)
    with pytest.raises(InvariantViolated, match="told that it is not"):
        world.cluster.run_next()


LOSSY = Profile(
    name="lossy storage",
    established=1.0,
    lossy_storage=1.0,
    torn_writes=0.0,
    timer_early=0.0,
    busy=0.0,
)


def loses_records(cluster: SimulatedCluster, name: str, *, clean: bool = False) -> bool:
    """Crash a member, and say whether it has lost durable records."""
    cluster.crash(name, clean=clean)
    return cluster.members[name].storage.unclean_shutdown


def test_members_lose_records_only_if_the_others_are_an_intact_quorum() -> None:
    cluster = running(LOSSY).cluster
    assert [loses_records(cluster, name) for name in "abc"] == [True, False, False]
    assert cluster.counts["lost records"] == 1
