"""Warns once if rolling back refused commands takes a noticeable share of a member's time."""

import logging
from collections.abc import Callable
from typing import Final

from wraft.core._state_machine import StateMachine

_log = logging.getLogger("wraft.core")

_SHARE: Final = 0.05
_BURST_SECONDS: Final = 1.0
"""How far the rollbacks may exceed that share before the warning."""
_MAX_SECONDS: Final = 0.5
"""One rollback counts for no more than this, because the process may have been suspended."""


class RollbackCost:
    """Times the rollbacks of one member."""

    def __init__(self, machine: StateMachine, clock: Callable[[], float]) -> None:
        self._machine = machine
        self._clock = clock
        self._excess = 0.0
        self._updated_at = 0.0
        self._has_warned = False

    def measure(self, roll_back: Callable[[], None]) -> None:
        """Run a rollback."""
        started = self._clock()
        roll_back()
        seconds = self._clock() - started
        now = self._machine.timeline.now  # By the clock, a replay would seem to be all refusals.
        allowed = _SHARE * max(0.0, now - self._updated_at)  # An operator may have set it back.
        self._excess = max(0.0, self._excess - allowed) + min(seconds, _MAX_SECONDS)
        self._updated_at = now
        if self._excess > _BURST_SECONDS and not self._has_warned:
            self._has_warned = True
            _log.warning(
                "refused commands take over %d%% of this member's time, because rolling one back "
                "takes %d ms with this much data. If every command checks before it changes "
                "anything, add `rollback = False` to the class %s",
                100 * _SHARE,
                1000 * seconds,
                type(self._machine.state).__name__,
            )
