"""The log's clock and the timers of `Context`, both part of the replicated state."""

from collections.abc import Iterable, Iterator, Mapping
from heapq import heapify, heappop, heappush
from math import inf
from typing import Any, Final, NamedTuple

from msgspec import Struct

from wraft.core._types import Count

# All members must apply the log identically, so an existing cluster cannot change these limits.

MAX_TIMERS: Final = 200_000
"""The maximum number of timers in a state. A command that exceeds it fails."""

MAX_CHAINED: Final = 1000
"""The maximum number of timers, set by other timers, that run before a single command."""

TIMER_INTERVAL: Final = 0.05
"""Seconds between entries that a leader appends only to fire timers. This one is safe to change."""


class Timer(Struct, frozen=True, array_like=True, gc=False):
    """An encoded command, and when it is due in seconds since 1970."""

    when: float
    command: bytes
    is_duration: bool = False
    """If True, `when` is the duration of a `call_later`, and the timer is due only once an
    entry names it."""
    version: Count = 0
    """The number of the release that set it."""


class Timeline(Struct, array_like=True, dict=True):
    """The current time and timers. Changed only by applied entries, and stored in snapshots."""

    cluster: str = ""
    """Seeds the random numbers."""
    now: float = 0.0
    """The latest time of an applied entry."""
    next_timer: int = 1
    timers: dict[int, Timer] = {}

    def __post_init__(self) -> None:
        self._heap = [
            (timer.when, number) for number, timer in self.timers.items() if not timer.is_duration
        ]
        heapify(self._heap)

    def copy(self) -> Timeline:
        """Return a copy with its own timers."""
        return Timeline(self.cluster, self.now, self.next_timer, dict(self.timers))

    @property
    def deadline(self) -> float:
        """When the next `call_at` timer is due, or `inf` if there is none."""
        heap = self._heap
        while heap and heap[0][1] not in self.timers:
            heappop(heap)
        return heap[0][0] if heap else inf

    def update(self, changes: Mapping[int, Timer | None]) -> None:
        """Set timers, or cancel those that map to None.

        :raises OverflowError: there would be too many; nothing was changed
        """
        timers = self.timers
        more = sum((timer is not None) - (number in timers) for number, timer in changes.items())
        if len(timers) + more > MAX_TIMERS:
            raise OverflowError(f"a state can have at most {MAX_TIMERS:,} timers: cancel some")
        for number, timer in changes.items():
            self.next_timer = max(self.next_timer, number + 1)
            if timer is None:
                timers.pop(number, None)
            else:
                timers[number] = timer
                if not timer.is_duration:
                    heappush(self._heap, (timer.when, number))
        if len(self._heap) > 2 * len(timers) + 16:
            self._heap = [item for item in self._heap if item[1] in timers]
            heapify(self._heap)

    def take_due(self, expired: Iterable[int]) -> Iterator[tuple[int, Timer]]:
        """Remove each timer that is due and yield it with its number, earliest first.

        The caller may set timers while iterating. A new timer that is already due is included if it
        is later than the timer that set it. Otherwise it waits for the next call, so this one ends.

        :param expired: `call_later` timers, which come last unless they have been cancelled
        """
        first_new, chained, latest = self.next_timer, 0, -inf
        waiting = []
        while self.deadline <= self.now:
            when, number = heappop(self._heap)
            if number >= first_new:
                if when <= latest or chained == MAX_CHAINED:
                    waiting.append((when, number))
                    continue
                chained += 1
            latest = when
            yield number, self.timers.pop(number)
        for item in waiting:
            heappush(self._heap, item)
        for number in expired:
            if timer := self.timers.pop(number, None):
                yield number, timer


class Contents(NamedTuple):
    """A State with its clock and timers. A copy needs both, because a State stores timer ids."""

    state: Any
    timeline: Timeline
    metadata: Mapping[str, bytes] = {}
    """See `Admin.metadata`. A host may list the people there whose ids a State stores."""
