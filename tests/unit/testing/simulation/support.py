"""Simulated clusters without random faults, for tests that cause faults themselves."""

from wraft.core._consensus.raft import Raft
from wraft.testing import Profile
from wraft.testing._simulation.cluster import SimulatedCluster
from wraft.testing._simulation.world import SimulatedWorld

QUIET = Profile(
    name="quiet",
    established=1.0,
    asynchronous_storage=0.0,
    torn_writes=0.0,
    timer_early=0.0,
    busy=0.0,
)


def running(profile: Profile = QUIET, seconds: float = 2.0) -> SimulatedWorld:
    """A world whose cluster has run for a while and has a leader. Its actors have not started."""
    world = SimulatedWorld(1, profile)
    while world.cluster.now < seconds or not world.cluster.leaders:
        world.cluster.schedule.run_next()
    return world


def run(cluster: SimulatedCluster, seconds: float) -> None:
    """Let time pass."""
    end = cluster.now + seconds
    while cluster.now < end:
        cluster.schedule.run_next()


def raft_of(cluster: SimulatedCluster, name: str) -> Raft:
    raft = cluster.members[name].raft
    assert raft is not None
    return raft


def leader_of(cluster: SimulatedCluster) -> str:
    (name,) = cluster.leaders
    return name
