"""Generates the operations of a run.

The hot path creates no task, future, timer or closure per operation: each slot reuses one callback.

A reply starts the next operation immediately, without yielding to the event loop, so that replies
that arrive together produce operations that are sent together. After `SLICE` seconds, however, the
load yields. Otherwise a single-member cluster would reply forever, and the page would neither draw
nor accept input. A turn is requested halfway through the slice, so operations rarely have to wait.

The run ends even if the cluster never replies: outstanding operations get `DRAIN` seconds after the
measurement ends. Their replies count for the linearizability check, but not for the results.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from random import Random
from typing import Any, Final, Protocol

from bench.load.recorder import Phase, Recorder
from bench.measurement.histogram import Histogram
from bench.measurement.history import History, Operation, Outcome
from bench.plan import MAX_OUTSTANDING, Plan
from bench.state import KEYS, BenchState, value_length
from wraft.core import CommandFailed, NoLeader, Overloaded, RaftError, Stopped, TooLarge
from wraft.core.errors import InvariantBroken, StateFailed, StorageFailed

SLICE: Final = 0.016
"""Seconds of starting operations before the event loop gets a turn: one frame of the page."""

RETRY_DELAY: Final = 0.05
"""Seconds that a slot pauses after a failure, so that immediate failures do not fill the run."""

DRAIN: Final = 2.0
"""Seconds that outstanding operations have after the end of the measurement."""

SPARSE_FROM: Final = 64
"""From this many outstanding operations, the history starts by sampling one in 16."""

_REFUSED: Final = (NoLeader, Overloaded, TooLarge, CommandFailed)
"""After these errors a write has no effect and never will."""

FATAL: Final = (Stopped, StorageFailed, StateFailed, InvariantBroken)
"""After these errors the member answers no operation."""


class Target(Protocol):
    """The target of the operations, such as a `wraft.core.Node` or a `wraft.web.app.FullRoom`."""

    def submit(
        self, command: Any, done: Callable[[Any], None], *, timeout: float | None = None
    ) -> None:
        """Replicate `command`; call `done` with the result or the `RaftError`."""

    def submit_read(self, done: Callable[[Any], None], *, timeout: float | None = None) -> None:
        """Read linearizably; call `done` with the state or the `RaftError`."""


class Scheduler(Protocol):
    """The part of an event loop that a load uses."""

    def time(self) -> float: ...
    def call_soon(self, callback: Callable[[], None], /) -> object: ...
    def call_later(self, delay: float, callback: Callable[[], None], /) -> object: ...


class _Slot:
    """An operation that may be outstanding; used again for the next one."""

    __slots__ = ("answered", "called", "intended", "number", "value")

    def __init__(self, answered: Callable[[_Slot, Any], None]) -> None:
        self.answered = partial(answered, self)
        self.number = 0  # 0: not outstanding
        self.intended = 0.0  # when it should have started
        self.called = 0  # the number of its event, if the history records it
        self.value: str | None = None  # None: a read


class Load:
    """One run of a plan. It calls `ended` once, when it is over.

    :param tag: eight characters that no other run has; part of each value that this run writes
    :param rng: decides which operations are reads
    """

    def __init__(
        self,
        target: Target,
        plan: Plan,
        scheduler: Scheduler,
        ended: Callable[[], None],
        *,
        tag: str,
        rng: Random | None = None,
    ) -> None:
        self.plan = plan
        self.recorder = Recorder(plan, self._on_phase)
        self.lateness = Histogram()
        """Open loop: the delay between the intended and the real start of each operation."""
        self.outstanding = 0
        self.started = 0
        """The number of operations started so far, which is also the number of the last one."""
        self._chained = plan.loop == "closed" and not plan.iterations
        """Each answer starts the next operation, without further conditions."""
        sparse = self._chained and plan.outstanding >= SPARSE_FROM
        self.history = History(mask=15 if sparse else 0)
        self._target = target
        self._scheduler = scheduler
        self._clock = scheduler.time
        self._ended = ended
        self._timeout = plan.timeout
        self._reads = plan.reads
        self._random = (rng or Random()).random  # noqa: S311  (a share, no secret)
        self._tail = tag.ljust(value_length(plan.payload) - 12, ".")
        count = plan.outstanding if plan.loop == "closed" else MAX_OUTSTANDING
        self._slots = [_Slot(self._on_answer) for _ in range(count)]
        self._idle = self._slots[::-1]
        self._paused: list[_Slot] = []  # after a failure
        self._starting = False
        self._turn_requested = False
        self._slice_ends = 0.0
        self._warm_up_operations = 0
        self._iterations = 0  # answered
        self._opened = 0.0  # the intended start of the open loop's first operation
        self._timer_is_set = False  # for the open loop's next operation
        self._halted = False

    # --- phases --------------------------------------------------------------------------------

    def start(self) -> None:
        self._opened = now = self._clock()
        self.recorder.start(now)
        self._update_later()
        self._turn()

    def stop(self, reason: str = "stopped") -> None:
        """End the measurement early."""
        self._finish(reason)

    @property
    def seconds(self) -> float:
        """The time measured so far."""
        return self.recorder.seconds(self._clock())

    @property
    def not_started(self) -> int:
        """Operations of the open loop that were due before the end and never started."""
        if self.plan.loop == "closed" or self._is_active:
            return 0
        due = int((self.recorder.ended - self._opened) * self.plan.rate)
        return max(0, due - self.started)

    @property
    def _is_active(self) -> bool:
        """Whether new operations start."""
        return self.recorder.phase in {Phase.WARMING, Phase.MEASURING}

    def _update_later(self) -> None:
        """Update the recorder in time, even when no answer arrives."""
        if self.recorder.phase is Phase.OVER:
            return
        now = self._clock()
        self.recorder.update(now)
        delay = max(0.0, self.recorder.next_update - now)
        self._scheduler.call_later(delay, self._update_later)

    def _finish(self, reason: str) -> None:
        self.recorder.finish(self._clock(), reason)

    def _on_phase(self, phase: Phase) -> None:
        if phase is Phase.MEASURING:
            self._warm_up_operations = self.started
            return
        self._chained = False
        if self.outstanding:
            self._scheduler.call_later(DRAIN, self._end)
        else:
            self._scheduler.call_soon(self._end)

    def _end(self) -> None:
        if self.recorder.phase is Phase.OVER:
            return
        self.recorder.end_interval(self._clock())
        self.recorder.phase = Phase.OVER
        for slot in self._slots:
            if slot.number and slot.value is not None:
                self._record(slot.number, slot, Outcome.UNKNOWN)
        self._ended()

    # --- starting operations -------------------------------------------------------------------

    def _turn(self) -> None:
        """Use a turn of the event loop to start operations for another slice of time."""
        self._turn_requested = False
        now = self._clock()
        self._slice_ends = now + SLICE
        self._fill(now)

    def _fill(self, now: float) -> None:
        """Start what is possible in this slice; request a turn for the rest."""
        if self._starting:  # an operation was answered while it was being started
            return
        start = self._start_due if self.plan.loop == "open" else self._start_idle
        self._starting = True
        try:
            more = start(now)
        finally:
            self._starting = False
        if more:
            self._request_turn()

    def _request_turn(self) -> None:
        if not self._turn_requested:
            self._turn_requested = True
            self._scheduler.call_soon(self._turn)

    def _start_idle(self, now: float) -> bool:
        """Start operations of the closed loop; return whether there are more."""
        idle = self._idle
        while idle and self._may_start():
            if now >= self._slice_ends:
                return True
            self._start(idle.pop(), now)
            now = self._clock()  # each time: a cluster of one member answers during the call
        return False

    def _may_start(self) -> bool:
        if self.recorder.phase is Phase.MEASURING:
            limit = self.plan.iterations
            return not limit or self.started - self._warm_up_operations < limit
        return self.recorder.phase is Phase.WARMING

    def _start_due(self, now: float) -> bool:
        """Start operations of the open loop; return whether there are more to start now."""
        if not self._is_active:
            return False
        idle = self._idle
        while idle:
            intended = self._opened + self.started / self.plan.rate
            if intended > now:
                self._wake_at(intended, now)
                return False
            if now >= self._slice_ends:
                return True
            self.lateness.add(now - intended)
            self._start(idle.pop(), intended)
            now = self._clock()
        return False

    def _wake_at(self, when: float, now: float) -> None:
        if not self._timer_is_set:
            self._timer_is_set = True
            self._scheduler.call_later(max(0.0, when - now), self._on_timer)

    def _on_timer(self) -> None:
        self._timer_is_set = False
        self._wake()

    def _wake(self) -> None:
        if not self._turn_requested:
            self._turn()

    def _start(self, slot: _Slot, intended: float) -> None:
        self.started = number = self.started + 1
        slot.number = number
        slot.intended = intended
        if not (number - 1) & self.history.mask:
            slot.called = self.history.next_event()
        self.outstanding += 1
        try:
            if self._reads and self._random() < self._reads:
                slot.value = None
                self._target.submit_read(slot.answered, timeout=self._timeout)
            else:
                slot.value = value = f"{number:012x}{self._tail}"
                put = BenchState.put(number % KEYS, value)
                self._target.submit(put, slot.answered, timeout=self._timeout)
        except RaftError as error:
            slot.answered(error)

    # --- answers -------------------------------------------------------------------------------

    def _on_answer(self, slot: _Slot, answer: Any) -> None:
        recorder = self.recorder
        if recorder.phase is Phase.OVER:
            return
        now = self._clock()
        if now >= recorder.next_update:
            recorder.update(now)
        self.outstanding -= 1
        number = slot.number
        slot.number = 0
        failed = isinstance(answer, RaftError)
        if failed:
            self._record_failure(number, slot, answer)
        else:
            latency = now - slot.intended
            durations = recorder.read_seconds if slot.value is None else recorder.write_seconds
            durations.append(latency)
            if not (number - 1) & self.history.mask:
                self._record(number, slot, Outcome.DONE, answer)
        if failed or not self._chained:
            self._reuse(number, slot, now, failed=failed)
        elif self._starting:
            self._idle.append(slot)
        elif now < self._slice_ends:
            if now > self._slice_ends - SLICE / 2 and not self._turn_requested:
                self._request_turn()
            self._starting = True
            self._start(slot, now)
            self._starting = False
            if self._idle:
                self._fill(now)
        else:
            self._idle.append(slot)
            self._request_turn()

    def _reuse(self, number: int, slot: _Slot, now: float, *, failed: bool) -> None:
        """Decide what follows an answer that does not simply start the next operation."""
        phase = self.recorder.phase
        if self.plan.iterations and number > self._warm_up_operations and phase is Phase.MEASURING:
            self._iterations += 1
            if self._iterations == self.plan.iterations:
                self._finish("iterations")
        if self.recorder.phase is Phase.DRAINING:
            if not self.outstanding:
                self._scheduler.call_soon(self._end)
        elif failed:
            self._pause(slot)
        else:
            self._idle.append(slot)
            self._fill(now)

    def _record(self, number: int, slot: _Slot, outcome: Outcome, answer: Any = 0) -> None:
        """Add an operation to the history. `answer` is the number of a write, or a read's state."""
        key = number % KEYS
        seen = None
        if slot.value is None:
            answer, seen = answer.writes, answer.read(key)
        history = self.history
        returned = history.next_event()
        history.add(
            Operation(number, key, slot.called, returned, outcome, slot.value, answer, seen)
        )

    def _record_failure(self, number: int, slot: _Slot, error: RaftError) -> None:
        self.recorder.failures.add_error(type(error).__name__)
        if slot.value is not None:
            outcome = Outcome.REFUSED if isinstance(error, _REFUSED) else Outcome.UNKNOWN
            self._record(number, slot, outcome)
        if isinstance(error, FATAL) and not self._halted:
            # Finish later: the other outstanding operations are about to fail, too, and count.
            self._halted = True
            self._scheduler.call_soon(partial(self._finish, str(error)))

    def _pause(self, slot: _Slot) -> None:
        self._paused.append(slot)
        if len(self._paused) == 1:
            self._scheduler.call_later(RETRY_DELAY, self._resume)

    def _resume(self) -> None:
        self._idle += self._paused
        self._paused.clear()
        self._wake()
