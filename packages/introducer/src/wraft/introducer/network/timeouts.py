"""Timers of the same length for thousands of connections.

Each timer of an event loop costs 300 bytes, and to restart it costs a place in a heap.
"""

import asyncio
from collections import OrderedDict
from collections.abc import Callable
from typing import Any, Generic, Protocol, TypeVar

_BATCH = 100
"""So many timers end before the event loop handles other events."""


class Owner(Protocol):
    """Has one timer at a time, whatever its length."""

    timeouts: "Timeouts[Any] | None"
    """Where the timer runs. Only `Timeouts` sets it; it begins as None."""


OwnerT = TypeVar("OwnerT", bound=Owner)


class Timeouts(Generic[OwnerT]):
    """Timers of the same length. So they end in the order in which they were started.

    :param seconds: their length
    :param on_timeout: called with the owner of a timer that ends
    """

    def __init__(self, seconds: float, on_timeout: Callable[[OwnerT], object]) -> None:
        self._seconds = seconds
        self._on_timeout = on_timeout
        self._loop = asyncio.get_running_loop()
        self._ends: OrderedDict[OwnerT, float] = OrderedDict()
        self._timer: asyncio.TimerHandle | None = None
        """Ends with the first timer, or earlier."""

    def __len__(self) -> int:
        """How many run."""
        return len(self._ends)

    def start(self, owner: OwnerT) -> None:
        """Start a timer. It replaces the owner's present one, here or elsewhere."""
        if owner.timeouts is not None:
            owner.timeouts.stop(owner)
        owner.timeouts = self
        end = self._ends[owner] = self._loop.time() + self._seconds
        if self._timer is None:
            self._timer = self._loop.call_at(end, self._expire)

    def stop(self, owner: OwnerT) -> None:
        """Stop the owner's timer, which runs here."""
        owner.timeouts = None
        del self._ends[owner]

    def stop_oldest(self) -> OwnerT | None:
        """Stop the timer that ends first, and return its owner; None if there is no timer."""
        owner = next(iter(self._ends), None)
        if owner is not None:
            self.stop(owner)
        return owner

    def cancel(self) -> None:
        """Stop all timers."""
        while self._ends:
            self.stop(next(iter(self._ends)))
        if self._timer is not None:
            self._timer.cancel()

    def _expire(self) -> None:
        self._timer = None
        now = self._loop.time()
        try:
            for _ in range(min(_BATCH, len(self._ends))):
                owner, end = next(iter(self._ends.items()))
                if end > now:
                    break
                self.stop(owner)
                self._on_timeout(owner)
        finally:
            if self._ends and self._timer is None:
                end = next(iter(self._ends.values()))
                self._timer = self._loop.call_at(end, self._expire)
