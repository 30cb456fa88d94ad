"""Tracks how much of its quota the state uses, and warns before it is full.

Each member raises its own alarm, whereas all refuse the same commands; see `Quota`.
"""

import logging
from typing import Final

from msgspec import Struct

from wraft.core._consensus.raft import Raft
from wraft.core._driver.state.keeper_limit import KeeperLimit
from wraft.core._state_machine import Quota
from wraft.core._types import format_bytes

_log = logging.getLogger("wraft.core")

ALARM: Final = 0.8
"""The fraction of the quota at which a member starts to warn."""
_REPEAT_BELOW: Final = 0.9
"""A warning is repeated only after the size has fallen below this fraction of its threshold."""


class QuotaUsage(Struct, frozen=True):
    """The size of the state, and the quota of its cluster."""

    state_bytes: int = 0
    """The current size of a `SizedState`, or the latest snapshot's size for any other State.
    If the quota is the keepers', the encoded size as of a moment ago."""
    quota_bytes: int = 0
    alarm: bool = False
    """Whether the state uses at least 80% of the quota."""
    refuses_growth: bool = False
    """Whether commands that would make the state larger fail with `QuotaExceeded`."""
    is_keeper_limit: bool = False
    """Whether `quota_bytes` is the limit of a keeper, which only its operator can raise."""

    def __str__(self) -> str:
        share = self.state_bytes * 100 // max(self.quota_bytes, 1)
        text = f"{format_bytes(self.state_bytes)} of {format_bytes(self.quota_bytes)} ({share}%)"
        if self.is_keeper_limit:
            text += " that the keepers allow"
        if self.refuses_growth:
            return f"{text}: writes that make it larger are refused"
        if share >= 100 and self.alarm:
            return f"{text}: this State does not count its size, so it keeps growing"
        return text


class QuotaAlarm:
    """Watches the size of one member's state."""

    def __init__(self, raft: Raft, quota: Quota, keepers: KeeperLimit) -> None:
        self._raft = raft
        self._quota = quota
        self._keepers = keepers
        self._logged = 0.0
        """The threshold that was last logged: 0, `ALARM` or 1."""

    def usage(self) -> QuotaUsage:
        if kept := self._keepers_usage():
            size, limit = kept
            return QuotaUsage(
                size, limit, size >= limit * ALARM, size >= limit, is_keeper_limit=True
            )
        size = self._size()
        limit = self._quota.limit
        return QuotaUsage(size, limit, size >= limit * ALARM, self._quota.is_full())

    def _keepers_usage(self) -> tuple[int, int] | None:
        """Return the size and the keepers' limit, unless the quota is the nearer one."""
        size = self._keepers.size
        if size is None or not (limit := self._keepers.limit):
            return None
        is_nearer = size * self._quota.limit >= self._size() * limit
        return (size, limit) if is_nearer or self._quota.counted_size() is None else None

    def check(self) -> None:
        """Warn if the state has passed a threshold. Call this after entries were applied."""
        size, limit = self._keepers_usage() or (self._size(), self._quota.limit)
        share = size / (limit or 1)
        if share < ALARM and not self._logged:
            return
        if share >= 1:
            reached = 1.0
        elif share >= ALARM:
            reached = ALARM
        else:
            reached = 0.0
        if reached > self._logged:
            level = logging.ERROR if share >= 1 else logging.WARNING
            message = "member %s: the state uses %s. Delete data, or raise the quota"
        elif share < self._logged * _REPEAT_BELOW:
            level = logging.INFO
            message = "member %s: the state now uses only %s"
        else:
            return
        self._logged = reached
        _log.log(level, message, self._raft.node_id, self.usage())

    def _size(self) -> int:
        snapshot = self._raft.snapshot
        counted = self._quota.counted_size()
        if counted is None:
            return 0 if snapshot is None else len(snapshot.data)
        return counted
