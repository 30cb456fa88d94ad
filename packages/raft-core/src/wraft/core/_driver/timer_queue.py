"""A single deadline for all parts of a driver, so that idle parts cost nothing."""

from collections.abc import Callable, Iterable, Mapping
from math import inf
from typing import TypeAlias

from wraft.core._consensus.effects import Input


class Timed:
    """A part that has work to do at `deadline`. It also works without a queue."""

    deadline = inf
    """Use `wake_at` to move it earlier. A later value may be assigned directly."""
    timer_queue: TimerQueue | None = None

    def wake_at(self, deadline: float) -> None:
        """Replace the deadline."""
        self.deadline = deadline
        if self.timer_queue is not None and deadline < self.timer_queue.deadline:
            self.timer_queue.deadline = deadline

    def wake_by(self, deadline: float) -> None:
        """Replace the deadline if this one is earlier."""
        if deadline < self.deadline:
            self.wake_at(deadline)


Timers: TypeAlias = Mapping[Timed, Callable[[float], Iterable[Input] | None]]
"""Each part's callback, which takes the time and may return inputs for the next step."""


class TimerQueue:
    """Calls each part at its deadline."""

    def __init__(self, parts: Timers) -> None:
        self.deadline = min(part.deadline for part in parts)
        """Call `run` no later than this."""
        self._parts = parts
        for part in parts:
            part.timer_queue = self

    def run(self, now: float, put: Callable[[Input], None]) -> None:
        """Call the parts that are due, and pass their inputs to `put`."""
        for part, callback in self._parts.items():
            if now >= part.deadline:
                for item in callback(now) or ():
                    put(item)
        self.deadline = min(part.deadline for part in self._parts)
