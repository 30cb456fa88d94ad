"""Keeps one client from monopolizing the event loop, on which heartbeats and writes depend."""

import asyncio
import math
import time
from typing import Final

_BURST: Final = 0.02
"""Seconds of pauses that may be outstanding."""
_SHORT: Final = 0.001
"""Shorter pieces are ordinary requests, whose throughput a full pause would halve."""
_MAX_PAUSE: Final = 1.0
"""A process that was suspended in the middle of some work must not pause for as long again."""


class LeakyBucket:
    """Measures how far a sender is ahead of its allowed rate."""

    def __init__(self) -> None:
        self._empty_at = -math.inf

    def add(self, now: float, seconds: float) -> float:
        """Add what may happen once in `seconds`. Return the seconds until the bucket is empty."""
        self._empty_at = max(self._empty_at, now) + seconds
        return self._empty_at - now


class TimeShare:
    """Limits some work to half of the time, or to 80% if it comes in short pieces.

    Do each piece of it in a `with` block that does not await, and `wait` first if `is_spent`.
    """

    def __init__(self) -> None:
        self._paid_at = 0.0
        """When all work so far will have been matched by its pauses."""
        self._started = 0.0
        self._queue = asyncio.Lock()

    @property
    def is_spent(self) -> bool:
        """Whether the next piece of work has to wait."""
        return self._paid_at > time.monotonic() + _BURST

    async def wait(self) -> None:
        """Wait until one piece of work may run. Callers are served in order."""
        async with self._queue:
            if self.is_spent:
                await asyncio.sleep(self._paid_at - time.monotonic() - _BURST)

    def __enter__(self) -> None:
        """Begin a piece of work."""
        self._started = time.monotonic()

    def __exit__(self, *_: object) -> None:
        """Account for it."""
        started = self._started
        now = time.monotonic()
        duration = now - started
        pause = duration if duration > _SHORT else duration / 4
        self._paid_at = min(max(self._paid_at, started) + duration + pause, now + _MAX_PAUSE)
