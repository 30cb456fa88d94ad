from statistics import mean

from msgspec.structs import replace

from tests.unit.testing.simulation.support import QUIET, leader_of, running
from wraft.testing import PROFILES


def test_a_slow_storage_is_much_slower() -> None:
    storage = running(replace(QUIET, asynchronous_storage=1.0)).cluster.members["a"].storage
    assert storage.delay is not None
    usual = mean(storage.delay() for _ in range(200))
    storage.slow = True
    assert mean(storage.delay() for _ in range(200)) > 20 * usual


def test_a_leader_with_a_stalled_storage_steps_down() -> None:
    world = running(replace(PROFILES["slow-storage"], established=1.0), 0.0)
    cluster, leader = world.cluster, leader_of(world.cluster)
    cluster.members[leader].storage.stalled = True
    world.writers.call(leader)
    end = cluster.now + 4.0
    while leader in cluster.leaders and cluster.now < end:
        cluster.schedule.run_next()
    assert leader not in cluster.leaders
