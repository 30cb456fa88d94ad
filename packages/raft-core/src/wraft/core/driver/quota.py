"""How much of its quota the state uses, and the alarm before it is full.

The alarm is each member's own. The refusal of commands is the same on all: see ``StateMachine``.
"""

import logging
from typing import Any, Final

from msgspec import Struct

from wraft.core.consensus.raft import Raft
from wraft.core.state_machine.state_machine import StateMachine

_log = logging.getLogger("wraft.core")

ALARM: Final = 0.8
"""The part of the quota from which on a member warns."""
_REPEAT_BELOW: Final = 0.9
"""A warning is logged again only after the state was smaller than this part of its threshold."""


class QuotaUsage(Struct, frozen=True):
    """The size of the state, and the quota of its cluster."""

    state_bytes: int = 0
    """What a ``SizedState`` counts now. Of any other State, the size of the latest snapshot."""
    quota_bytes: int = 0
    alarm: bool = False
    """The state has at least 80% of the quota."""
    refuses_growth: bool = False
    """Commands that would make the state larger fail with ``QuotaExceeded``."""

    def __str__(self) -> str:
        share = self.state_bytes * 100 // max(self.quota_bytes, 1)
        text = f"{_in_words(self.state_bytes)} of {_in_words(self.quota_bytes)} ({share}%)"
        if self.refuses_growth:
            return f"{text}: writes that make it larger are refused"
        if share >= 100 and self.alarm:
            return f"{text}: this State does not count its size, so it goes on growing"
        return text


def _in_words(count: int) -> str:
    """Return a number of bytes for people."""
    if count < 1024:
        return f"{count} bytes"
    return f"{count / 1024:.1f} KiB" if count < 1024 * 1024 else f"{count / 1024 / 1024:.1f} MiB"


class QuotaAlarm:
    """Watches the size of one member's state."""

    def __init__(self, raft: Raft, machine: StateMachine[Any, Any]) -> None:
        self._raft = raft
        self._machine = machine
        self._logged = 0.0
        """The part of the quota of which the log has warned: 0, ``ALARM`` or 1."""

    def usage(self) -> QuotaUsage:
        """Return the figures for ``Status``."""
        size, quota = self._size(), self._machine.quota_bytes
        return QuotaUsage(size, quota, size >= quota * ALARM, self._machine.is_full())

    def check(self) -> None:
        """Warn if the state has passed a threshold. Call this after entries were applied."""
        share = self._size() / (self._machine.quota_bytes or 1)
        if share < ALARM and not self._logged:
            return
        reached = 1.0 if share >= 1 else ALARM if share >= ALARM else 0.0
        if reached > self._logged:
            level = logging.ERROR if share >= 1 else logging.WARNING
            message = "member %s: the state uses %s. Delete data, or raise the quota"
        elif share < self._logged * _REPEAT_BELOW:
            level, message = logging.INFO, "member %s: the state now uses only %s"
        else:
            return
        self._logged = reached
        _log.log(level, message, self._raft.node_id, self.usage())

    def _size(self) -> int:
        machine, snapshot = self._machine, self._raft.snapshot
        counted = machine.counted_size()
        if counted is None:
            return 0 if snapshot is None else len(snapshot.data)
        return counted
