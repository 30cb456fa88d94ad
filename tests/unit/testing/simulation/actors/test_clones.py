from tests.unit.testing.simulation.support import (
    WITH_CLONES,
    leader_of,
    raft_of,
    running,
)
from wraft.core.types import Role
from wraft.testing.simulation.world import SimulatedWorld


def with_images(*names: str) -> SimulatedWorld:
    world = running(WITH_CLONES)
    for name in names:
        world.clones.take_image(name, world.cluster.events.rng("test"))
    return world


def clone(world: SimulatedWorld) -> str | None:
    return world.clones.clone_random(world.cluster.events.rng("test"))


def test_an_image_can_be_used_twice() -> None:
    world = with_images("a")
    cluster = world.cluster
    for _ in range(2):
        assert clone(world) == "a"
        cluster.start("a")
        while cluster.clone_detection.undetected or raft_of(cluster, "a").recovering:
            cluster.schedule.run_next()
    assert world.counts["clone"] == world.counts["clone recovered"] == 2


def test_no_two_of_three_members_are_clones_at_once() -> None:
    world = with_images("a", "b", "c")
    name = clone(world)
    assert name is not None
    assert clone(world) == name


def test_a_member_becomes_no_clone_while_a_candidate_may_count_its_vote() -> None:
    world = with_images("a")
    durable = world.cluster.members["a"].storage.durable
    candidate = next(name for name in "bc" if name != durable.voted_for)
    durable.voted_for = candidate
    raft_of(world.cluster, candidate).role = Role.CANDIDATE
    assert clone(world) is None
    raft_of(world.cluster, candidate).role = Role.FOLLOWER
    assert clone(world) == "a"


def test_a_follower_of_a_newer_leader_restarts_from_an_image_before_that() -> None:
    world = with_images("a", "b", "c")
    cluster = world.cluster
    old = raft_of(cluster, leader_of(cluster))
    rng = cluster.events.rng("test")
    assert world.clones.clone_follower_of_successor(old, rng) is None, "there is no successor"
    cluster.slow_clock(old.node_id, 10.0)
    world.clones._isolate(old.node_id)
    while len(cluster.leaders) < 2:
        cluster.schedule.run_next()
    name = world.clones.clone_follower_of_successor(old, rng)
    assert name not in (None, old.node_id)
    assert name is not None
    assert cluster.members[name].storage.durable.term == old.term
