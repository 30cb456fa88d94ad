"""The timestamps that a leader writes into entries, and the entries that fire timers.

The time comes from the leader's wall clock, as corrected by its peers (`clock_check`), unless the
log is ahead of that because some clock was wrong or was set back. In that case, time advances from
the log's latest timestamp by the monotonic clock, so it never stands still, and goes backwards
only at an operator's request (`set_back`).

A `Context.call_at` timer fires when an entry reaches its time. If nobody proposes such an entry,
the leader appends one without commands. A `Context.call_later` timer fires only when such an
entry names it, after the leader has measured its whole duration within one term.

The caller supplies both clocks; this module does no I/O.
"""

from math import inf
from typing import Final

from wraft.core._config import Config
from wraft.core._consensus.effects import Proposed
from wraft.core._consensus.raft import Raft
from wraft.core._driver.clock.clock_check import MAX_DRIFT, TOLERANCE, ClockCheck
from wraft.core._driver.clock.countdowns import MAX_EXPIRED, Countdowns
from wraft.core._driver.health import StateHealth
from wraft.core._driver.timer_queue import Timed
from wraft.core._state_machine import (
    SET_TIME_BACK,
    TIMER_INTERVAL,
    StateMachine,
    encode_timer_entry,
)
from wraft.core._types import COMMAND, LEADER, MAX_TIME, Role, Time

_RATE: Final = 0.999
"""How fast time advances while it is ahead of the wall clock. A monotonic clock may run slightly
fast, so at full speed the gap could grow forever."""

_MAX_WAIT: Final = 1.0
"""Seconds until a leader rechecks its wall clock, which jumps after the machine has slept."""

_MAX_SECONDS: Final = MAX_TIME / 1e6

_REQUEST: Final = 0
"""Always the same request, so that the leader ignores it until the last one is applied."""


class LogClock(Timed):
    """One member's estimate of the log's time. Each `now` comes from the monotonic clock."""

    def __init__(
        self,
        config: Config,
        raft: Raft,
        machine: StateMachine,
        health: StateHealth,
        check: ClockCheck,
    ) -> None:
        self.is_set_back = False
        """Whether the log has an unapplied entry that sets the time back. Later timestamps must not
        continue the state's time, or they would undo it."""
        self._config = config
        self._raft = raft
        self._machine = machine
        self._health = health
        self._save_check = machine.programs.own.save_check
        self._wall_clock = check.wall_clock
        self._check = check
        self._latest = 0.0
        """The latest applied timestamp, in seconds. `_latest_at` is when this member saw it."""
        self._latest_at = raft.now
        self._proposed_at = -inf
        self._countdowns = Countdowns()
        self._term = 0
        """The term to which `_countdowns` belongs."""
        self._measured = 0.0
        """The clock of `_countdowns`, which omits pauses, as of `_measured_at`."""
        self._measured_at = -inf
        machine.observers.on_time_replaced = self.forget

    def stamp(self, now: float) -> Time:
        """Return the `Entry.time` for commands that are appended now."""
        wall = self._wall_clock()
        check = self._check
        if not abs(wall - now - check.offset) < MAX_DRIFT:
            check.on_jump()
        wall += check.correction
        seconds = self._latest + (now - self._latest_at) * _RATE  # `_extrapolate`, for speed
        # Ignore a wall clock that is negative, infinite or NaN.
        if seconds < wall < _MAX_SECONDS:
            return int(wall * 1e6)
        return min(int(seconds * 1e6), MAX_TIME)

    def ahead_by(self, now: float) -> float:
        """Return the seconds by which the log is ahead of most clocks, or 0 within `TOLERANCE`."""
        seconds = self._extrapolate(now) - (now + self._check.latest_offset)
        return seconds if self._latest and seconds > TOLERANCE else 0.0

    def forget(self, *, is_set_back: bool = False) -> None:
        """Go by the clocks alone, until `on_applied` learns the state's time again."""
        self._latest, self.is_set_back = 0.0, is_set_back

    def on_step(self) -> None:
        """Update `is_set_back`. Call this after a step that was not routine, before it applies."""
        raft = self._raft
        may_append = raft.role in (LEADER, Role.CANDIDATE) and self._health.blocked is None
        first = max(raft.applied_index, raft.log.base_index) + 1
        unapplied = raft.log.slice(first, raft.log.last_index + 1) if may_append else ()
        if any(entry.kind == COMMAND and entry.data == SET_TIME_BACK for entry in unapplied):
            self.forget(is_set_back=True)
        elif self.is_set_back:  # It is applied in this step, or it was lost.
            self.is_set_back = False
            self.on_applied(raft.now)

    def on_applied(self, now: float) -> None:
        """Catch up with the state's time and timers."""
        timeline = self._machine.timeline
        if timeline.now and timeline.now > self._extrapolate(now) and not self.is_set_back:
            self._latest = timeline.now
            self._latest_at = now
        self.deadline = inf
        if self._save_check is not None and self._save_check.should_end:
            self.wake_at(max(now, self._proposed_at + TIMER_INTERVAL))
        if not timeline.timers or self._raft.role is not LEADER:
            return
        if len(self._countdowns.expired) == MAX_EXPIRED:  # More are waiting.
            self.wake_at(now)
        else:
            check_at = min(now + self._wait(now), self._measured_at + TIMER_INTERVAL)
            self.wake_at(max(now, check_at, self._proposed_at + TIMER_INTERVAL))

    def due(self, now: float) -> list[Proposed]:
        """Return the proposal that fires timers or ends a draft's `SaveCheck`, if one is due."""
        if now < self.deadline:
            return []
        self.deadline = inf
        if self._raft.role is not LEADER or self._health.blocked is not None:
            return []  # Reset when a new leader applies its first entry.
        self._measure(now)
        is_large = self._save_check is not None and self._save_check.should_end
        if not is_large and (wait := self._wait(now)):
            self.wake_at(now + wait)
            return []
        self._proposed_at = now
        self.wake_at(now + self._config.retry_interval)  # The leader may reject it.
        entry = encode_timer_entry(self._countdowns.expired, is_large_draft=is_large)
        return [Proposed(_REQUEST, entry)]

    def _measure(self, now: float) -> None:
        if self._term != self._raft.term:
            self._term = self._raft.term
            self._countdowns = Countdowns()
        # After a longer gap this member was paused, so nobody could renew a lease.
        self._measured += min(now - self._measured_at, self._config.election_timeout)
        self._measured_at = now
        self._countdowns.update(self._machine.timeline, self._measured)

    def _wait(self, now: float) -> float:
        """Return the seconds until a timer is due, or until the next check."""
        left = self._machine.timeline.deadline - self.stamp(now) / 1e6
        if (end := self._countdowns.deadline) < inf:  # Check often enough to notice a pause.
            left = min(left, end - self._measured, self._config.election_timeout / 2)
        return 0.0 if left <= 0 else min(left + 0.001, _MAX_WAIT)

    def _extrapolate(self, now: float) -> float:
        return self._latest + (now - self._latest_at) * _RATE
