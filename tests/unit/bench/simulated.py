"""A run on a simulated event loop, whose clock tests control, and on a simulated cluster."""

from __future__ import annotations

import heapq
from collections import deque
from collections.abc import Callable
from typing import Any

from bench.load.generator import Load
from bench.load.recorder import Phase
from bench.plan import Plan
from bench.state import BenchState
from wraft.core import Context
from wraft.core.errors import RaftError

TAG = "fedcba98"


class Loop:
    """A `Scheduler` on which callbacks take no time unless they call `spend`."""

    def __init__(self) -> None:
        self.now = 1000.0
        self.turns: list[float] = []
        """The duration of each callback."""
        self._ready: deque[Callable[[], None]] = deque()
        self._timers: list[tuple[float, int, Callable[[], None]]] = []
        self._count = 0

    def time(self) -> float:
        return self.now

    def spend(self, seconds: float) -> None:
        """Let the current callback take so long."""
        self.now += seconds

    def call_soon(self, callback: Callable[[], None], /) -> None:
        self._ready.append(callback)

    def call_later(self, delay: float, callback: Callable[[], None], /) -> None:
        assert delay >= 0
        self._count += 1
        heapq.heappush(self._timers, (self.now + delay, self._count, callback))

    def step(self) -> bool:
        """Run one callback, at the time of the next timer if none is ready."""
        if not self._ready:
            if not self._timers:
                return False
            self.now = max(self.now, self._timers[0][0])
        while self._timers and self._timers[0][0] <= self.now:
            self._ready.append(heapq.heappop(self._timers)[2])
        started = self.now
        self._ready.popleft()()
        self.turns.append(self.now - started)
        return True

    def run(self, seconds: float) -> None:
        """Run all callbacks of the next `seconds`."""
        end = self.now + seconds
        while self._ready or (self._timers and self._timers[0][0] <= end):
            if self.now > end:
                return
            self.step()
        self.now = max(self.now, end)


class Cluster:
    """A `Target` that applies a write when it answers it."""

    def __init__(self, loop: Loop) -> None:
        self.loop = loop
        self.state = BenchState()
        self.delay: float | None = 0.005
        """Seconds until an answer; 0: answer during the call; None: wait for `answer_all`."""
        self.cost = 0.0
        """Seconds that a call takes."""
        self.error_for: Callable[[int], RaftError | None] = lambda _number: None
        """Returns the error with which an operation is answered, by its number."""
        self.raises: RaftError | None = None
        """The error that every call raises."""
        self.stale: BenchState | None = None
        """The state that reads see instead of the real one."""
        self.calls = 0
        self.waiting: list[Callable[[], None]] = []
        self.started: list[float] = []
        self.commands: list[Any] = []
        self.outstanding = self.most_outstanding = 0

    def submit(
        self, command: Any, done: Callable[[Any], None], *, timeout: float | None = None
    ) -> None:
        assert timeout is not None
        self.commands.append(command)
        self._call(lambda: self._put(command), done)

    def submit_read(self, done: Callable[[Any], None], *, timeout: float | None = None) -> None:
        assert timeout is not None
        self._call(lambda: self.stale or self.state, done)

    def _put(self, command: Any) -> int:
        return self.state.put(Context(), command.key, command.value)

    def _call(self, effect: Callable[[], Any], done: Callable[[Any], None]) -> None:
        self.calls += 1
        number = self.calls
        self.loop.spend(self.cost)
        if self.raises is not None:
            raise self.raises
        self.started.append(self.loop.now)
        self.outstanding += 1
        self.most_outstanding = max(self.most_outstanding, self.outstanding)

        def answer() -> None:
            self.outstanding -= 1
            done(self.error_for(number) or effect())

        if self.delay is None:
            self.waiting.append(answer)
        elif self.delay == 0:
            answer()
        else:
            self.loop.call_later(self.delay, answer)

    def answer_all(self) -> None:
        """Answer all waiting operations together, like a batch."""
        waiting, self.waiting = self.waiting, []
        for answer in waiting:
            answer()


class SimulatedRun:
    """A `Load` on the simulated cluster. It has no warm-up and takes a second by default."""

    def __init__(self, **plan: Any) -> None:
        self.loop = Loop()
        self.cluster = Cluster(self.loop)
        self.ends = 0
        settings = {"warm_up": 0.0, "seconds": 1.0, **plan}
        self.load = Load(self.cluster, Plan(**settings), self.loop, self._on_end, tag=TAG)

    def _on_end(self) -> None:
        self.ends += 1

    def start(self) -> None:
        self.load.start()

    def finish(self) -> Load:
        """Run to the end."""
        while self.load.recorder.phase is not Phase.OVER:
            assert self.loop.step(), "the run neither ends nor waits for anything"
        assert self.ends == 1
        return self.load

    def run(self) -> Load:
        self.start()
        return self.finish()
