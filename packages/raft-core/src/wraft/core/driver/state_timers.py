"""The timers of a ``TimedState``. The leader measures them and proposes their commands.

A timer starts when the leader first sees it in the state. A new leader starts all of them again:
nobody could renew a lease while there was no leader. The time during which the leader itself was
paused does not count either. So timers can end late, but never early.

The caller passes the time; there is no clock and no I/O here.
"""

import logging
from collections.abc import Hashable
from functools import partial
from math import inf
from typing import Any, Final

from wraft.core.config import Config
from wraft.core.consensus.raft import Raft
from wraft.core.driver.proposals import Proposals
from wraft.core.errors import Overloaded, RaftError
from wraft.core.interfaces import TimedState
from wraft.core.state_machine.sessions import Outcome
from wraft.core.state_machine.state_machine import StateMachine
from wraft.core.types import LEADER

_log = logging.getLogger("wraft.core")

_INTERVAL: Final = 0.05
"""Seconds from a change of the state until its timers are looked at."""
_INTERVAL_PER_TIMER: Final = 1e-5
"""So that a leader with very many timers spends at most some per cent of its time on them."""
_MAX_PROPOSED: Final = 256
"""How many commands are proposed at the same time."""


class StateTimers:
    """The timers of one member's state. They run only while the member is the leader."""

    def __init__(
        self, config: Config, raft: Raft, machine: StateMachine[Any, Any], proposals: Proposals
    ) -> None:
        self.deadline = inf
        """Call ``due`` no later than this."""
        self._config = config
        self._raft = raft
        self._machine = machine
        self._proposals = proposals
        self._state = machine.state if isinstance(machine.state, TimedState) else None
        self._term = 0
        self._time = 0.0
        """How long this leader has measured."""
        self._last_look = 0.0
        self._ends: dict[Hashable, float] = {}
        """When each timer ends, compared to ``_time``; ``inf`` while its command is proposed."""

    def on_applied(self, now: float) -> None:
        """The state may have other timers."""
        if self._state is not None and self._raft.role is LEADER:
            soon = now + _INTERVAL + len(self._ends) * _INTERVAL_PER_TIMER
            self.deadline = min(self.deadline, soon)

    def due(self, now: float) -> None:
        """Look at the timers, and propose the commands of those that have ended."""
        if now < self.deadline:
            return
        self.deadline = inf
        if self._state is None or self._raft.role is not LEADER or self._machine.problem:
            return
        if self._term != self._raft.term:
            self._term = self._raft.term
            self._ends = {}
            self._last_look = now
        # After a longer gap this member was paused, and there may be another leader.
        longest = self._config.election_timeout
        self._time += min(now - self._last_look, longest)
        self._last_look = now
        try:
            self._update(self._state)
            self._propose_ended(self._state, now)
        except Exception:  # noqa: BLE001 - the user's code; the member must not stop for it
            _log.exception("the timers of %s failed", type(self._state).__name__)
            self.deadline = now + longest
            return
        if self._ends:
            left = min(self._ends.values()) - self._time
            self.deadline = now + min(max(left, _INTERVAL), longest / 2)

    def _update(self, state: TimedState[Any]) -> None:
        """Start new timers, and forget those that the state no longer has."""
        timers, ends = state.timers(), self._ends
        for key in ends.keys() - timers.keys():
            del ends[key]
        for key, seconds in timers.items():
            if key not in ends:
                ends[key] = self._time + seconds

    def _propose_ended(self, state: TimedState[Any], now: float) -> None:
        ended = [key for key, end in self._ends.items() if end <= self._time]
        for key in ended[:_MAX_PROPOSED]:
            command = state.on_timer(key)
            data = self._machine.encode_command(command)
            needed, in_use = self._machine.version_needed_by(command), self._machine.version
            done = partial(self._on_outcome, self._ends, key)
            try:
                self._proposals.add(
                    data, now, self._config.propose_timeout, done, needed, in_use=in_use
                )
            except Overloaded:
                return  # The next look tries again.
            self._ends[key] = inf

    def _on_outcome(
        self, ends: dict[Hashable, float], key: Hashable, outcome: Outcome | RaftError
    ) -> None:
        """Start the timer again if the command has not removed it."""
        if key in ends:
            del ends[key]
            if isinstance(outcome, RaftError):  # It may not be applied.
                ends[key] = self._time + self._config.retry_interval
