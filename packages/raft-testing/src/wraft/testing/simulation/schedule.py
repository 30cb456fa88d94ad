"""Virtual time: a queue of events in one order that only the seed decides."""

from collections.abc import Callable
from heapq import heappop, heappush
from math import inf
from typing import Any


class Schedule:
    """Events ordered by time. Events of the same time run in the order in which they were added.

    Only ``run_next`` advances ``now``. Events cannot be cancelled: an event that may be outdated
    must check that itself when it runs.
    """

    __slots__ = ("_count", "_events", "now")

    def __init__(self) -> None:
        self.now = 0.0
        self._count = 0
        self._events: list[tuple[float, int, Callable[..., None], tuple[Any, ...]]] = []

    def __len__(self) -> int:
        return len(self._events)

    @property
    def next_time(self) -> float:
        """The time of the next event; ``inf`` if there is none."""
        return self._events[0][0] if self._events else inf

    def at(self, time: float, action: Callable[..., None], *arguments: Any) -> None:
        """Call ``action`` at ``time``, or next if that time has passed."""
        self._count += 1
        heappush(self._events, (max(time, self.now), self._count, action, arguments))

    def after(self, delay: float, action: Callable[..., None], *arguments: Any) -> None:
        """Call ``action`` in ``delay`` seconds."""
        self._count += 1
        heappush(self._events, (self.now + delay, self._count, action, arguments))

    def run_next(self) -> None:
        """Advance ``now`` to the next event and run it.

        :raises IndexError: the schedule is empty
        """
        self.now, _, action, arguments = heappop(self._events)
        action(*arguments)
