"""A clock for simulations: time passes only when the next event is due."""

import heapq
import itertools
from collections.abc import Callable


class VirtualClock:
    """Virtual time, and what is to happen in it."""

    def __init__(self) -> None:
        self.now = 0.0
        self._heap: list[tuple[float, int, Callable[[], None]]] = []
        self._order = itertools.count()

    def time(self) -> float:
        return self.now

    def at(self, when: float, action: Callable[[], None]) -> None:
        heapq.heappush(self._heap, (max(when, self.now), next(self._order), action))

    def after(self, delay: float, action: Callable[[], None]) -> None:
        self.at(self.now + delay, action)

    def run_until(self, end: float) -> None:
        while self._heap and self._heap[0][0] <= end:
            self.now, _, action = heapq.heappop(self._heap)
            action()
        self.now = end

    def run_for(self, seconds: float) -> None:
        self.run_until(self.now + seconds)

    def wait_for(self, condition: Callable[[], bool], *, within: float) -> None:
        """Run until the condition holds; fail after so many virtual seconds."""
        end = self.now + within
        while not condition():
            assert self._heap, "nothing will happen any more"
            assert self._heap[0][0] <= end, "it takes too long"
            self.now, _, action = heapq.heappop(self._heap)
            action()
