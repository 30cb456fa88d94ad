"""Notices a large deletion in any State, by its encoded size, and keeps the state before it."""

import time
from collections.abc import Callable
from contextlib import suppress
from math import inf
from typing import Any, Final, NamedTuple

from msgspec import msgpack

from wraft.core import Status
from wraft.core.host import Contents
from wraft.core.interfaces import SnapshotState
from wraft.core.unstable import require_acyclic
from wraft.storage.localstorage import QUOTA
from wraft.web._shell.storage.cluster_store import has_data

_MIN_SHARE: Final = 1 / 3
_MIN_BYTES: Final = 64
"""A large deletion removes both that share of the state and this much: about two short items."""

_MAX_PAUSE: Final = 60.0
"""Seconds between deletions that count as one, because people also delete item by item."""

_TIME_SHARE: Final = 0.01
"""How much of the page's time the periodic checks may take."""


class _Sample(NamedTuple):
    contents: Contents
    size: int


class Deletions:
    """Compares samples of the state, so that applying a command costs nothing extra.

    :param read: returns a copy of the current state
    :param keep: stores the state from before a large deletion
    """

    def __init__(self, read: Callable[[], Contents], keep: Callable[[Contents], None]) -> None:
        self._read = read
        self._keep = keep
        self._last: _Sample | None = None
        self._before: _Sample | None = None
        """The state before the current series of deletions, until it has been kept."""
        self._series_ends = -inf
        self._checked_index = 0
        self._next_check = -inf

    def poll(self, status: Status) -> None:
        """Check, unless that would take too much time. Call this at startup and periodically."""
        if time.monotonic() >= self._next_check:
            self.check(status)

    def check(self, status: Status) -> None:
        """Compare the state with the last sample, if it has changed and could be stored."""
        if status.applied_index == self._checked_index or status.quota.state_bytes >= QUOTA:
            return
        if status.error or status.state.error or not has_data(status):
            return
        self._checked_index = status.applied_index
        started = time.monotonic()
        with suppress(Exception):  # The app's code may raise, and the browser may refuse.
            contents = self._read()
            self._compare(_Sample(contents, _size_of(contents.state)), started)
        self._next_check = started + (time.monotonic() - started) / _TIME_SHARE

    def foresee(self, read_next: Callable[[], Contents]) -> None:
        """Keep the state now if changes that are not applied yet will complete a large deletion.

        :param read_next: returns the state with those changes
        """
        before = (time.monotonic() <= self._series_ends and self._before) or self._last
        with suppress(Exception):  # as in `check`
            if before and _is_large_deletion(before, _size_of(read_next().state)):
                self._keep(before.contents)

    def _compare(self, sample: _Sample, now: float) -> None:
        last, self._last = self._last, sample
        if last is None or sample.size > last.size:
            self._before = None
            self._series_ends = -inf
        elif sample.size < last.size:
            if now > self._series_ends:
                self._before = last
            self._series_ends = now + _MAX_PAUSE
            before = self._before
            if before and _is_large_deletion(before, sample.size):
                self._keep(before.contents)
                self._before = None


def _is_large_deletion(before: _Sample, size: int) -> bool:
    return before.size - size >= max(before.size * _MIN_SHARE, _MIN_BYTES)


def _size_of(state: Any) -> int:
    if isinstance(state, SnapshotState):
        return len(state.snapshot())
    require_acyclic(state)
    return len(msgpack.encode(state))
