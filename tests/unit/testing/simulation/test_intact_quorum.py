import pytest
from msgspec.structs import replace

from tests.unit.testing.simulation.support import raft_of, running
from wraft.core.consensus.configuration import Configuration
from wraft.testing.simulation.cluster import SimulatedCluster
from wraft.testing.simulation.profiles import Profile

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


def test_a_recovered_member_is_intact_again() -> None:
    cluster = running(LOSSY).cluster
    for name in "ab":
        assert loses_records(cluster, name)
        cluster.start(name)
        storage = cluster.members[name].storage
        while storage.durable.incarnation.recovering or raft_of(cluster, name).recovering:
            cluster.schedule.run_next()


def test_nothing_is_lost_otherwise() -> None:
    assert not loses_records(running(LOSSY).cluster, "a", clean=True)
    assert not loses_records(running(replace(LOSSY, lossy_storage=0.0)).cluster, "a")
    healed = running(LOSSY).cluster
    healed.events.stop()
    assert not loses_records(healed, "a")


@pytest.mark.parametrize("voters,intact", [("ab", False), ("bc", True)])
def test_every_configuration_that_was_ever_in_a_log_needs_a_quorum(
    voters: str, intact: bool
) -> None:
    cluster = running(LOSSY).cluster
    cluster.intact_quorum._configurations[1000, 7] = Configuration.of(voters)
    assert loses_records(cluster, "a") is intact


def test_an_overwritten_configuration_needs_none() -> None:
    cluster = running(LOSSY).cluster
    raft = raft_of(cluster, "b")
    assert raft.commit_index > raft.configuration_index
    cluster.intact_quorum._configurations[raft.commit_index, 99] = Configuration.of("ab")
    assert loses_records(cluster, "a")


def test_the_quorum_is_lost_without_a_leader_and_without_a_possible_one() -> None:
    cluster = running(LOSSY).cluster
    assert not cluster.intact_quorum.is_lost
    for name in "abc":
        cluster.crash(name)
    for name in "abc":
        cluster.start(name)
    assert not cluster.intact_quorum.is_lost
    cluster.members["b"].storage.unclean_shutdown = True
    assert cluster.intact_quorum.is_lost
