"""The timers of a ``TimedState``, which the leader runs and whose commands it proposes.

A timer starts when the leader first sees it in the state. A new leader restarts all timers, because
nobody could renew a lease while there was no leader. Time during which the leader itself was paused
does not count either. Timers can therefore expire late, but never early.

The caller supplies the time; this module does no I/O.
"""

import logging
from collections.abc import Hashable, Mapping
from functools import partial
from heapq import heapify, heappop, heappush
from itertools import count
from math import inf
from typing import Any, Final

from wraft.core._config import Config
from wraft.core._consensus.raft import Raft
from wraft.core._driver.proposals import Proposals
from wraft.core._driver.timer_queue import Timed
from wraft.core._state_machine.sessions import Outcome
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._types import LEADER
from wraft.core.errors import Overloaded, RaftError
from wraft.core.interfaces import ManyTimersState, TimedState

_log = logging.getLogger("wraft.core")

_INTERVAL: Final = 0.05
"""Seconds from a change of the state until its timers are checked."""
_INTERVAL_PER_TIMER: Final = 1e-5
"""Extra delay per timer, so that scanning many timers takes only a few per cent of the time."""
_MAX_PROPOSED: Final = 1024
"""The maximum number of pending timer commands, which leaves room for those of clients."""


class StateTimers(Timed):
    """The timers of one member's state. They run only while the member is the leader."""

    def __init__(
        self, config: Config, raft: Raft, machine: StateMachine, proposals: Proposals
    ) -> None:
        self._config = config
        self._raft = raft
        self._machine = machine
        self._proposals = proposals
        self._state = machine.state if isinstance(machine.state, TimedState) else None
        self._many = machine.state if isinstance(machine.state, ManyTimersState) else None
        self._term = 0
        self._time = 0.0
        """The time that this leader has measured."""
        self._last_check = 0.0
        self._ends: dict[Hashable, float] = {}
        """When each timer expires, in terms of ``_time``; ``inf`` while its command is pending."""
        self._heap: list[tuple[float, int, Hashable, float]] = []
        """The expiry, number, key and duration of each timer, including some stale ones."""
        self._numbers = count()
        """Breaks ties in the heap, since keys need not be comparable."""
        self._applied: dict[Hashable, float] = {}
        """The durations of timers whose commands were applied since the last check."""
        self._proposed = 0
        """How many commands wait for their outcomes."""
        self._interval = _INTERVAL
        """Seconds from a change of the state to the next check."""

    def on_applied(self, now: float) -> None:
        """Schedule a check, because the state's timers may have changed."""
        if self._state is not None and self._raft.role is LEADER:
            self.wake_by(now + self._interval)

    def due(self, now: float) -> None:
        """Check the timers, and propose the commands of those that have expired."""
        if now < self.deadline:
            return
        self.deadline = inf
        if self._state is None or self._raft.role is not LEADER or self._machine.error:
            return
        is_new = self._term != self._raft.term
        if is_new:
            self._term = self._raft.term
            self._ends = {}
            self._heap = []
            self._last_check = now
        # After a longer gap this member was paused, and there may be another leader.
        longest = self._config.election_timeout
        self._time += min(now - self._last_check, longest)
        self._last_check = now
        try:
            self._update(self._state, is_new=is_new)
            self._propose_expired(self._state, now)
        except Exception:  # noqa: BLE001 - the user's code; the member must not stop for it
            _log.exception("the timers of %s failed", type(self._state).__name__)
            self.wake_at(now + longest)
            self._many = None  # Changes may be lost, so read all timers from now on.
            return
        if self._ends:
            left = self._heap[0][0] - self._time if self._heap else inf
            self.wake_at(now + min(max(left, _INTERVAL), longest / 2))

    def _update(self, state: TimedState[Any], *, is_new: bool) -> None:
        """Start new timers, and forget those that the state no longer has."""
        ends = self._ends
        changed: Mapping[Hashable, float | None] | None
        changed = None if self._many is None else self._many.changed_timers()
        applied, self._applied = self._applied, {}
        if changed is None or is_new:
            changed = state.timers()
            for key in ends.keys() - changed.keys():
                del ends[key]
        else:
            changed = {**applied, **changed}
        for key, seconds in changed.items():
            if seconds is None:
                ends.pop(key, None)
            elif key not in ends:
                self._start(key, self._time + seconds, seconds)
        if len(self._heap) > 2 * len(ends):
            self._heap = [item for item in self._heap if ends.get(item[2]) == item[0]]
            heapify(self._heap)

    def _start(self, key: Hashable, end: float, seconds: float) -> None:
        self._ends[key] = end
        heappush(self._heap, (end, next(self._numbers), key, seconds))

    def _propose_expired(self, state: TimedState[Any], now: float) -> None:
        heap, ends = self._heap, self._ends
        reading = len(ends) * _INTERVAL_PER_TIMER if self._many is None else 0.0
        self._interval = _INTERVAL + reading
        while heap and heap[0][0] <= self._time:
            end, _, key, seconds = heap[0]
            if ends.get(key) == end:
                if self._proposed >= _MAX_PROPOSED:
                    self._interval = reading  # Continue as soon as some are applied.
                    return
                try:
                    self._propose(state, key, seconds, now)
                except Overloaded:
                    return  # The next check retries.
                ends[key] = inf
            heappop(heap)

    def _propose(self, state: TimedState[Any], key: Hashable, seconds: float, now: float) -> None:
        command = state.on_timer(key)
        data = self._machine.encode_command(command)
        needed, in_use = self._machine.version_needed_by(command), self._machine.version
        done = partial(self._on_outcome, self._ends, key, seconds)
        self._proposals.add(data, now, self._config.propose_timeout, done, needed, in_use=in_use)
        self._proposed += 1

    def _on_outcome(
        self,
        ends: dict[Hashable, float],
        key: Hashable,
        seconds: float,
        outcome: Outcome | RaftError,
    ) -> None:
        """Start the timer again if the command has not removed it."""
        self._proposed -= 1
        if ends is self._ends and key in ends:
            if isinstance(outcome, RaftError):  # It may not have been applied.
                self._start(key, self._time + self._config.retry_interval, seconds)
            else:
                del ends[key]
                self._applied[key] = seconds
