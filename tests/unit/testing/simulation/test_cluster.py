from random import Random

import pytest
from msgspec.structs import replace

from tests.unit.testing.simulation.support import (
    QUIET,
    leader_of,
    raft_of,
    run,
    running,
)
from wraft.core.errors import Overloaded
from wraft.core.types import Role
from wraft.testing.invariants import InvariantViolated
from wraft.testing.simulation.ledgers import Append
from wraft.testing.simulation.profiles import SLOW_CLOCK
from wraft.testing.simulation.world import SimulatedWorld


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
    "undetected,problem",
    [(True, "a starts with a flipped bit"), (False, "a does not start")],
    ids=["a start", "an error that names another record"],
)
def test_wrong_behaviour_with_a_flipped_bit_is_a_violation(undetected: bool, problem: str) -> None:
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
    with pytest.raises(InvariantViolated, match=problem):
        cluster.start("a")


def test_a_paused_member_takes_no_steps() -> None:
    cluster = running().cluster
    raft = raft_of(cluster, leader_of(cluster))
    cluster.pause(raft.node_id, 1.0)
    before = raft.now
    run(cluster, 0.9)
    assert raft.now == before
    run(cluster, 0.5)
    assert raft.now > before


def test_a_busy_member_collects_its_inputs() -> None:
    def pauses(busy: float) -> bool:
        cluster = SimulatedWorld(1, replace(QUIET, busy=busy)).cluster
        paused = False
        while cluster.now < 2.0:
            cluster.schedule.run_next()
            paused = paused or any(member.paused for member in cluster.members.values())
        return paused

    assert pauses(1.0)
    assert not pauses(0.0)


def test_a_follower_whose_clock_jumps_requests_pre_votes() -> None:
    cluster = running().cluster
    name = next(name for name in cluster.members if name not in cluster.leaders)
    raft, clock = raft_of(cluster, name), cluster.members[name].clock
    before = clock.now()
    cluster.jump_clock(name, 5.0)
    assert clock.now() == before + 5.0
    while raft.now < before + 5.0:
        cluster.schedule.run_next()
    assert raft.role is Role.PRE_CANDIDATE
    assert cluster.violation is None


def test_a_slow_clock_has_long_election_time_outs_for_a_while() -> None:
    cluster = running().cluster
    raft = raft_of(cluster, leader_of(cluster))
    cluster.slow_clock(raft.node_id, 1.0)
    assert raft.config == replace(cluster.config, **SLOW_CLOCK)
    run(cluster, 2.0)
    assert raft.config == cluster.config


def test_a_denied_command_that_is_applied_is_a_violation() -> None:
    world = SimulatedWorld(1, QUIET)
    world.cluster.histories[-1].linearizability.called(1, "a", 1)
    world.writers._done("a", 1, Overloaded("proposals", 1))
    world.cluster.applied("a", Append(1), 1)
    with pytest.raises(InvariantViolated, match="told that it is not"):
        world.cluster.run_next()
