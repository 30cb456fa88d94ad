from random import Random

import pytest
from msgspec.structs import replace

from tests.unit.testing.simulation.support import QUIET, leader_of, run, running


@pytest.mark.parametrize("probability,left", [(0.0, 2), (1.0, 0)])
def test_a_crash_can_stop_all_members(probability: float, left: int) -> None:
    world = running(replace(QUIET, crash_all=probability))
    world.member_faults.crash(Random(1))
    assert len(world.cluster.started) == left


def test_a_member_takes_a_snapshot_when_it_is_asked() -> None:
    world = running(replace(QUIET, snapshot_every=0.0))
    world.writers.write(leader_of(world.cluster))
    run(world.cluster, 1.0)
    assert world.counts["checkpoints"] == 0
    world.member_faults.take_snapshot(Random(1))
    run(world.cluster, 0.1)
    assert world.counts["checkpoints"] == 1
