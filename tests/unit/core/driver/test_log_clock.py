"""The time in the log, whatever the wall clocks do, and the leader's entries for timers."""

from math import inf, nan
from types import SimpleNamespace
from typing import Any

import msgspec
import pytest

from tests.keyvalue import KeyValue
from tests.unit.core.rig import Rig
from tests.unit.core.state_machine.table import Table
from wraft.core import Config, Context, MsgpackDecoder, Role, command
from wraft.core._driver.clock.clock_check import ClockCheck
from wraft.core._driver.clock.log_clock import LogClock
from wraft.core._driver.health import StateHealth
from wraft.core._state_machine.sessions import decode_session_commands, encode_timer_entry
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._state_machine.timeline import Timer
from wraft.core._types import Entry
from wraft.core._wire.messages import Forward, ForwardedProposal

WALL = 1.8e9
YEARS = 1e8


class Member:
    """It has just applied an entry of the time `log`, and has a timer at `timer`."""

    def __init__(
        self, *, log: float, wall: float, timer: float = inf, is_duration: bool = False
    ) -> None:
        self.now, self.wall = 0.0, wall
        raft: Any = SimpleNamespace(role=Role.LEADER, now=0.0, term=1)
        self.raft = raft
        self.machine = machine = StateMachine(Table())
        machine.timeline.now = log
        machine.timeline.update({1: Timer(timer, b"", is_duration)})
        no_peers: Any = None
        check = ClockCheck(raft, machine, no_peers, lambda: self.now, lambda: self.wall + self.now)
        self.clock = LogClock(Config(), raft, machine, StateHealth(), check)
        self.clock.on_applied(0.0)

    def time_after(self, seconds: float) -> float:
        self.now += seconds
        return self.clock.stamp(self.now) / 1e6

    def expired_within(self, seconds: float) -> set[int]:
        end, expired = self.now + seconds, set[int]()
        while self.clock.deadline <= end:
            self.now = max(self.now, self.clock.deadline)
            for proposal in self.clock.due(self.now):
                expired.update(decode_session_commands(proposal.data).expired)
        self.now = end
        return expired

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


# --- durations ----------------------------------------------------------------------------------


def halfway() -> Member:
    """Return a leader that has measured 5 of a timer's 10 seconds."""
    member = Member(log=WALL, wall=WALL, timer=10, is_duration=True)
    assert not member.expired_within(5)
    return member


@pytest.mark.parametrize("jump", [YEARS, -YEARS])
def test_a_duration_ignores_the_wall_clock(jump: float) -> None:
    member = halfway()
    member.wall += jump
    assert not member.expired_within(4.99)
    assert member.expired_within(0.1) == {1}


def test_a_new_leader_starts_all_timers_again() -> None:
    member = halfway()
    member.raft.term += 1
    assert not member.expired_within(9.99)
    assert member.expired_within(1) == {1}


def test_a_repaired_state_starts_all_timers_again() -> None:
    member = halfway()
    member.machine.restore(member.machine.snapshot())
    assert not member.expired_within(9.99)
    assert member.expired_within(1) == {1}


def test_a_pause_of_the_leader_does_not_count() -> None:
    member = halfway()
    member.now += 60
    assert not member.expired_within(4.99 - Config().election_timeout)
    assert member.expired_within(1) == {1}


def test_an_expired_timer_is_proposed_until_it_is_gone() -> None:
    member = halfway()
    assert member.expired_within(6) == member.expired_within(6) == {1}
    member.machine.timeline.update({1: None})
    assert not member.expired_within(60)


class Expiring(KeyValue):
    """Each key disappears 10 seconds after it was last set."""

    timers: dict[str, int] = msgspec.field(default_factory=dict)

    @command
    def put(self, context: Context, key: str, value: str) -> str | None:
        context.cancel(self.timers.get(key, 0))
        self.timers[key] = context.call_later(10, KeyValue.delete, key)
        return super().put(context, key, value)

    @command
    def fill(self, context: Context, count: int) -> None:
        for number in range(count):
            self.put(context, str(number), "v")


def test_constant_renewals_keep_one_key_and_do_not_delay_another() -> None:
    rig = Rig(state=Expiring())
    rig.driver.tick()
    for number in range(1020):
        rig.submit("once" if number == 1 else "renewed")
        rig.wait(0.01)
    assert list(rig.state.items) == ["renewed"]
    rig.wait(10.1)
    assert not rig.state.items


def test_many_timers_end_together() -> None:
    rig = Rig(state=Expiring())
    rig.driver.tick()
    rig.driver.submit(rig.machine.codec.encode_command(Expiring.fill(10_000)), 5, lambda _: None)
    rig.wait(9.99)
    assert len(rig.state.items) == 10_000
    rig.wait(0.2)
    assert not rig.state.items


def test_a_former_leader_cannot_fire_timers_through_its_successor() -> None:
    rig = Rig("abc").lead()
    last_index = rig.raft.log.last_index
    rig.deliver("b", Forward((ForwardedProposal(0, encode_timer_entry([1])),)))
    assert rig.raft.log.last_index == last_index
