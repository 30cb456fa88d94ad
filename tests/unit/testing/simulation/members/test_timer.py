from math import inf

import pytest
from msgspec.structs import replace

from tests.unit.testing.simulation.support import QUIET, leader_of, running
from wraft.testing.simulation.member import SimulatedMember


def test_a_timer_follows_the_members_clock() -> None:
    cluster = running(replace(QUIET, clock_drift=0.25, name="drifting"), 4.0).cluster
    member = cluster.members[leader_of(cluster)]
    assert member.clock.now() / cluster.now in (0.75, 1.25)
    deadline = member.deadline
    while member.clock.now() < deadline:
        cluster.schedule.run_next()
    assert member.clock.now() - deadline < 0.1


def test_a_throttled_timer_fires_at_full_seconds() -> None:
    cluster = running(replace(QUIET, timer_throttled=1.0)).cluster
    times = [timer.time for timer in cluster._timers.values() if timer.time < inf]
    assert times
    assert all(time == int(time) for time in times)


@pytest.mark.parametrize("early", [0.0, 1.0])
def test_a_timer_may_wake_the_member_before_its_deadline(
    early: float, monkeypatch: pytest.MonkeyPatch
) -> None:
    ticks: list[bool] = []
    tick = SimulatedMember.tick

    def watched(member: SimulatedMember) -> None:
        ticks.append(member.clock.now() < member.deadline < inf)
        tick(member)

    monkeypatch.setattr(SimulatedMember, "tick", watched)
    running(replace(QUIET, timer_early=early))
    assert any(ticks) == bool(early)
