"""Writes to a thrifty leader are hardly slower than those to other leaders, also with faults.

The latency is measured in virtual time.
"""

from collections.abc import Callable, Iterator, Sequence
from statistics import median

import pytest
from msgspec.structs import replace

from tests.unit.core.support import leadership_of
from tests.unit.testing.simulation.support import raft_of
from wraft.core import NodeId
from wraft.testing import Profile
from wraft.testing._simulation.cluster import SimulatedCluster
from wraft.testing._simulation.profiles import THRIFTY_DELAY
from wraft.testing._simulation.world import SimulatedWorld

QUIET = Profile(
    name="quiet",
    narrow_limits=0.0,
    established=1.0,
    delay=0.0005,
    write_delay=0.0005,
    asynchronous_storage=1.0,
    timer_late=0.0001,
    busy=0.0,
)
"""No faults. Messages and writes take half a millisecond each."""

WRITES = 30

Fault = Callable[[SimulatedCluster, NodeId, NodeId], None]
"""Called with a leader, and a member of the quorum that it has selected."""

FAULTS: dict[str, Fault] = {
    "none": lambda _cluster, _leader, _member: None,
    "crash": lambda cluster, _, member: cluster.crash(member),
    "pause": lambda cluster, _, member: cluster.pause(member, 100.0),
    "replies lost": lambda cluster, leader, member: cluster.network.block([(member, leader)]),
    "requests lost": lambda cluster, leader, member: cluster.network.block([(leader, member)]),
    "disconnected": lambda cluster, leader, member: cluster.network.block(
        [(leader, member), (member, leader)]
    ),
    "slow storage": lambda cluster, _, member: set_delay(cluster, member, 0.25),
    "leader's storage slow": lambda cluster, leader, _: set_delay(cluster, leader, 0.025),
}


def set_delay(cluster: SimulatedCluster, name: NodeId, seconds: float) -> None:
    cluster.members[name].storage.delay = lambda: seconds


def latencies(seed: int, fault: Fault, *, thrifty: bool) -> Iterator[float]:
    """The latency of successive writes from the moment of the fault."""
    world = SimulatedWorld(seed, replace(QUIET, thrifty=float(thrifty)))
    cluster = world.cluster
    while not is_complete(cluster):
        cluster.schedule.run_next()
    (leader,) = cluster.leaders
    first_heartbeat = cluster.now + cluster.config.heartbeat_interval
    while cluster.now < first_heartbeat + 10 * THRIFTY_DELAY:
        write(world, leader)
    raft = raft_of(cluster, leader)
    fast = leadership_of(raft).fast_quorum
    assert (fast is not None) is thrifty
    selected = raft.configuration.all_voters if fast is None else fast.members
    assert selected is not None
    fault(cluster, leader, min(selected - {leader}))
    for _ in range(WRITES):
        yield write(world, leader)
    assert cluster.leaders == [leader]


def is_complete(cluster: SimulatedCluster) -> bool:
    """Whether there is a leader, and all members are connected and have its log."""
    if len(cluster.leaders) != 1:
        return False
    raft = raft_of(cluster, cluster.leaders[0])
    last = raft.log.last_index
    return len(raft.connected) == len(leadership_of(raft).progress) > 1 and all(
        progress.match_index == last for progress in leadership_of(raft).progress.values()
    )


def write(world: SimulatedWorld, leader: NodeId) -> float:
    start = world.cluster.now
    world.writers.call(leader)
    while world.writers.open:
        world.cluster.schedule.run_next()
        assert world.cluster.now < start + 1.0
    return world.cluster.now - start


def sum_of_slowest(latencies: Sequence[float]) -> float:
    return sum(sorted(latencies)[-5:])


@pytest.mark.parametrize("fault", FAULTS)
@pytest.mark.nightly
def test_no_write_is_delayed_much_longer_than_thrifty_delay(fault: str) -> None:
    plain, thrifty = (
        [list(latencies(seed, FAULTS[fault], thrifty=switch)) for seed in range(10)]
        for switch in (False, True)
    )
    assert max(map(max, thrifty)) < max(map(max, plain)) + THRIFTY_DELAY
    assert max(map(sum_of_slowest, thrifty)) < max(map(sum_of_slowest, plain)) + 4 * THRIFTY_DELAY
    assert median(map(median, thrifty)) < median(map(median, plain)) + THRIFTY_DELAY / 5
