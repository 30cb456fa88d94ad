"""The time in the log, whatever the wall clocks do, and the leader's entries for timers."""

from math import inf, nan
from types import SimpleNamespace
from typing import Any

import msgspec
import pytest

from tests.unit.core.state_machine.table import Table
from wraft.core import Config, MsgpackDecoder, Role
from wraft.core._driver.log_clock import LogClock
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._state_machine.timeline import Timer
from wraft.core._types import Entry

WALL = 1.8e9
YEARS = 1e8


class Member:
    """It has just applied an entry of the time ``log``, and has a timer at ``timer``."""

    def __init__(self, *, log: float, wall: float, timer: float = inf) -> None:
        self.now, self._wall = 0.0, wall
        raft: Any = SimpleNamespace(role=Role.LEADER, now=0.0)
        self.raft = raft
        machine = StateMachine(Table())
        machine.timeline.now = log
        machine.timeline.update({1: Timer(timer, b"")})
        self.clock = LogClock(Config(), raft, machine, lambda: self._wall + self.now)
        self.clock.on_applied(0.0)

    def time_after(self, seconds: float) -> float:
        self.now += seconds
        return self.clock.stamp(self.now) / 1e6

    def wait_for_proposal(self) -> float:
        while not self.clock.due(self.now):
            self.now = self.clock.deadline
        return self.now


@pytest.mark.parametrize("wall", [WALL, 0.0, -5.0, nan, inf, -inf, 1e300])
def test_the_time_continues_from_a_log_that_is_ahead_of_the_wall_clock(wall: float) -> None:
    time = Member(log=WALL + YEARS, wall=wall).time_after(10)
    assert time - (WALL + YEARS) == pytest.approx(10, abs=0.02)


def test_the_wall_clock_catches_up_with_a_log_that_is_a_little_ahead() -> None:
    assert Member(log=WALL + 1, wall=WALL).time_after(3600) == WALL + 3600


def test_a_timer_of_30_seconds_ends_10_seconds_after_a_reload_at_20() -> None:
    member = Member(log=WALL, wall=WALL + 20, timer=WALL + 30)
    assert 10 <= member.wait_for_proposal() < 10.01
    assert member.time_after(0) >= WALL + 30


def test_a_timer_that_stays_due_is_proposed_again_but_not_immediately() -> None:
    member = Member(log=WALL, wall=WALL, timer=WALL)
    assert member.wait_for_proposal() == 0
    assert member.clock.deadline == Config().retry_interval
    member.clock.on_applied(0.0)
    assert member.wait_for_proposal() == 0.05


def test_only_a_leader_proposes_for_timers() -> None:
    member = Member(log=WALL, wall=WALL, timer=WALL)
    member.raft.role = Role.FOLLOWER
    assert (member.clock.due(1.0), member.clock.deadline) == ([], inf)


@pytest.mark.parametrize("time", [-1, 2**63, 1.5, nan, inf])
def test_an_entry_with_an_impossible_time_cannot_be_decoded(time: float) -> None:
    with pytest.raises(msgspec.DecodeError):
        MsgpackDecoder(Entry).decode(msgspec.msgpack.encode([1, 1, 1, b"", time]))
