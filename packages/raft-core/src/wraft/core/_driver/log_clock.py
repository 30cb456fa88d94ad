"""The timestamps that a leader writes into entries, and the entries that fire timers.

The time comes from the leader's wall clock, unless the log is ahead of it because some clock was
wrong or was set back. In that case, time advances from the log's latest timestamp by the monotonic
clock, so it never goes backwards or stands still.

A ``Context.call_at`` timer fires when an entry reaches its time. If nobody proposes such an entry,
the leader appends one without commands. The caller supplies both clocks; this module does no I/O.
"""

from collections.abc import Callable
from math import inf
from typing import Final

from wraft.core._config import Config
from wraft.core._consensus.effects import Proposed
from wraft.core._consensus.raft import Raft
from wraft.core._driver.timer_queue import Timed
from wraft.core._state_machine.sessions import NO_COMMANDS
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._state_machine.timeline import TIMER_INTERVAL
from wraft.core._types import LEADER, MAX_TIME, Time

_RATE: Final = 0.999
"""How fast time advances while it is ahead of the wall clock. A monotonic clock may run slightly
fast, so at full speed the gap could grow forever."""

_MAX_WAIT: Final = 1.0
"""Seconds until a leader rechecks its wall clock, which jumps after the machine has slept."""

_FOR_TIMERS: Final = Proposed(0, NO_COMMANDS)
"""Always the same request, so that the leader ignores it until the last one is applied."""


class LogClock(Timed):
    """One member's estimate of the log's time. Each ``now`` comes from the monotonic clock.

    :param wall_clock: returns seconds since 1970
    """

    def __init__(
        self,
        config: Config,
        raft: Raft,
        machine: StateMachine,
        wall_clock: Callable[[], float],
    ) -> None:
        self._config = config
        self._raft = raft
        self._machine = machine
        self._wall_clock = wall_clock
        self._latest = 0.0
        """The latest applied timestamp, in seconds. ``_latest_at`` is when this member saw it."""
        self._latest_at = raft.now
        self._proposed_at = -inf

    def stamp(self, now: float) -> Time:
        """Return the ``Entry.time`` for commands that are appended now."""
        return min(int(self._seconds(now) * 1e6), MAX_TIME)

    def on_applied(self, now: float) -> None:
        """Catch up with the state's time and timers."""
        timeline = self._machine.timeline
        if timeline.now > self._extrapolate(now):
            self._latest, self._latest_at = timeline.now, now
        self.deadline = inf
        if timeline.timers and self._raft.role is LEADER:
            self.wake_at(max(now + self._wait(now), self._proposed_at + TIMER_INTERVAL))

    def due(self, now: float) -> list[Proposed]:
        """Return the proposal that fires timers, if any is due."""
        if now < self.deadline:
            return []
        self.deadline = inf
        if self._raft.role is not LEADER or self._machine.error is not None:
            return []  # Reset when a new leader applies its first entry.
        if wait := self._wait(now):
            self.wake_at(now + wait)
            return []
        self._proposed_at = now
        self.wake_at(now + self._config.retry_interval)  # The leader may reject it.
        return [_FOR_TIMERS]

    def _wait(self, now: float) -> float:
        """Return the seconds until a timer is due, or until the next check."""
        left = self._machine.timeline.deadline - self.stamp(now) / 1e6
        return 0.0 if left <= 0 else min(left + 0.001, _MAX_WAIT)

    def _seconds(self, now: float) -> float:
        seconds, wall = self._extrapolate(now), self._wall_clock()
        # Ignore a wall clock that is negative, infinite or NaN.
        return wall if seconds < wall < MAX_TIME / 1e6 else seconds

    def _extrapolate(self, now: float) -> float:
        return self._latest + (now - self._latest_at) * _RATE
