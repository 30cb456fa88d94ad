"""Measures the durations of `Context.call_later`. This is local to a leader, not replicated."""

from collections.abc import Iterable
from heapq import heapify, heappop, heappush
from math import inf
from typing import Final

from wraft.core._state_machine import Timeline

MAX_EXPIRED: Final = 1000
"""The maximum number of timers that one entry names, so that commands get their turn."""


class Countdowns:
    """A countdown for each `call_later` timer, from the `update` that first sees it."""

    def __init__(self, limit: int = MAX_EXPIRED) -> None:
        self._limit = limit
        self.expired: list[int] = []
        """Up to `limit` timers to fire next. Each stays until it has fired or is cancelled."""
        self._timeline = Timeline()
        self._first_unseen = 1
        self._heap: list[tuple[float, int]] = []
        """The end and number of each countdown, including some that were cancelled."""

    @property
    def deadline(self) -> float:
        """When the next countdown ends: `-inf` if one has, and `inf` if there is none."""
        if self.expired:
            return -inf
        return self._heap[0][0] if self._heap else inf

    def update(self, timeline: Timeline, now: float) -> None:
        """Start the countdowns of new timers, and bring `expired` up to date."""
        self._start_new(timeline, now)
        timers = timeline.timers
        heap = self._heap
        if len(heap) > 2 * len(timers):
            heap[:] = [item for item in heap if item[1] in timers]
            heapify(heap)
        self.expired = [number for number in self.expired if number in timers]
        while heap and len(self.expired) < self._limit:
            end, number = heap[0]
            if number in timers:
                if end > now:
                    break
                self.expired.append(number)
            heappop(heap)

    def _start_new(self, timeline: Timeline, now: float) -> None:
        new: Iterable[int] = range(self._first_unseen, timeline.next_timer)
        if timeline is not self._timeline:  # After a repair, a number may mean another timer.
            self._timeline = timeline
            self._heap = []
            self.expired = []
            new = timeline.timers
        self._first_unseen = timeline.next_timer
        for number in new:
            timer = timeline.timers.get(number)
            if timer is not None and timer.is_duration:
                heappush(self._heap, (now + timer.when, number))
