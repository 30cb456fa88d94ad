from tests.unit.testing.simulation.support import running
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
