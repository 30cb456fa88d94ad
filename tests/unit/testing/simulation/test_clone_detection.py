import pytest

from tests.unit.testing.simulation.support import WITH_CLONES, raft_of
from wraft.core.wire.codec import encode_message
from wraft.core.wire.messages import AppendEntries, Message, RequestVote, TimeoutNow, VoteReply
from wraft.testing.simulation.profiles import Profile
from wraft.testing.simulation.world import SimulatedWorld


def cloned(world: SimulatedWorld, *, at_start: bool = False) -> SimulatedWorld:
    """Replace the storage of "a" by its image, and start it as an undetected clone."""
    assert world.clones.clone_random(world.cluster.events.rng("test")) == "a"
    detection = world.cluster.clone_detection
    detection._at_start = {"a"} if at_start else set()
    world.cluster.start("a")
    return world


def with_image() -> SimulatedWorld:
    """Return a running cluster with an image of "a" from before its first start."""
    world = SimulatedWorld(1, WITH_CLONES)
    world.clones.take_image("a", world.cluster.events.rng("test"))
    while not world.cluster.leaders or world.cluster.now < 2.0:
        world.cluster.schedule.run_next()
    return world


def test_a_clone_that_is_the_only_voter_is_detected_at_its_start() -> None:
    world = SimulatedWorld(1, Profile(name="alone", established=0.0, clone_every=1e9))
    cluster = world.cluster
    quorum = cluster.intact_quorum
    while cluster.members["a"].raft is None:
        cluster.schedule.run_next()
    world.clones.take_image("a", cluster.events.rng("test"))
    while len(quorum._configurations) < 3 or not quorum.remains_without("a"):
        cluster.schedule.run_next()
    cloned(world)
    assert raft_of(cluster, "a").configuration.members == {"a"}
    assert raft_of(cluster, "a").amnesia.cloned


@pytest.mark.parametrize(
    "message,dangerous",
    [
        (RequestVote(9, 9, 9, True), True),
        (RequestVote(9, 9, 9, False), True),
        (VoteReply(9, True, True), True),
        (TimeoutNow(9), True),
        (AppendEntries(1, 0, 0, 0, ()), True),
        (AppendEntries(9, 0, 0, 0, ()), False),
    ],
)
def test_a_clone_is_detected_before_it_receives_a_dangerous_message(
    message: Message, dangerous: bool
) -> None:
    world = cloned(with_image())
    world.cluster._deliver("a", "b", encode_message(message))
    assert (world.counts["clone detected in time"] == 1) is dangerous
    assert raft_of(world.cluster, "a").amnesia.cloned is dangerous


def test_a_clone_that_crashes_before_it_has_stored_that_it_is_one_is_undetected_again() -> None:
    world = with_image()
    cluster = world.cluster
    storage = cluster.members["a"].storage
    storage.delay = lambda: 1e9
    cloned(world, at_start=True)
    assert raft_of(cluster, "a").amnesia.cloned
    assert cluster.clone_detection.undetected == set()
    storage._pending.clear()
    cluster.crash("a")
    cluster.start("a")
    assert not raft_of(cluster, "a").amnesia.cloned
    assert cluster.clone_detection.undetected == {"a"}
