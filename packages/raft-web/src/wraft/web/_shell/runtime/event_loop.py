"""A fast event loop for Pyodide. This part needs no JavaScript.

Pyodide's own `WebLoop` has four problems:

- a deadline in the past raises ValueError, which anyio's cancel scopes hit as a race;
- delays of up to 2 ms expire immediately;
- a cancelled timer keeps its `setTimeout`;
- one turn takes 50 microseconds.

This loop has a queue of ready callbacks, which it runs by posting a message to the page itself, and
a heap of timers that share a single `setTimeout`.

In a hidden window, timers fire only once a second, but messages still arrive promptly. A worker
therefore posts a message when a timer is due, and the loop's `tick` runs the timer.

`run_sync`, and `asyncio.run` inside a task, do not work on this loop: callbacks do not run in a
stack that JavaScript can suspend.
"""

# ruff: noqa: SLF001  (an event loop runs handles by their private method, as asyncio's own does)

from __future__ import annotations

import asyncio
import heapq
import math
from collections import deque
from collections.abc import Callable
from contextvars import Context
from time import monotonic
from typing import Any, Final, cast

SLICE: Final = 0.008
"""Seconds of callbacks before the page may draw and take input: half a frame at 60 Hz."""

BATCH: Final = 16
"""Callbacks between two readings of the clock. Reading it takes as long as a short callback."""

MAX_DELAY_MS: Final = 2**31 - 1
"""The longest delay of `setTimeout`. A later timer is set again after that."""


class Timer(asyncio.TimerHandle):
    """A timer that knows whether the heap still holds it."""

    __slots__ = ("queued",)
    queued: bool


class FastLoop:
    """Schedules callbacks. `pyodide_event_loop.FastWebLoop` adds the rest of an event loop."""

    _ready: deque[asyncio.Handle]
    _timers: list[tuple[float, int, Timer]]
    _timer_count: int  # keeps timers with equal times in the order of their calls
    _cancelled_timers: int
    _timer_set_for: float  # when the one JavaScript timer fires, or infinity
    _woken: bool  # a message is in flight, or callbacks are running
    _message_in_flight: bool
    _draining: bool

    def _start_empty(self) -> None:
        self._as_loop = cast("asyncio.AbstractEventLoop", self)
        self._ready = deque()
        self._timers = []
        self._timer_count = 0
        self._cancelled_timers = 0
        self._timer_set_for = math.inf
        self._woken = False
        self._message_in_flight = False
        self._draining = False

    time = staticmethod(monotonic)
    """Seconds, monotonic. Not a method: each operation reads it."""

    def _post_message(self) -> None:
        """Have `_message_came` called in a new event of the page, as soon as possible."""
        raise NotImplementedError

    def _set_timer(self, milliseconds: int) -> None:
        """Have `_timer_fired` called after this time. No timer is set at present."""
        raise NotImplementedError

    def _clear_timer(self) -> None:
        raise NotImplementedError

    def _claim_thread(self) -> None:
        """Make this the running loop of the thread state that handles the page's event."""
        raise NotImplementedError

    # --- scheduling -----------------------------------------------------------------------------

    def call_soon(
        self, callback: Callable[..., Any], *args: Any, context: Context | None = None
    ) -> asyncio.Handle:
        """Run `callback` in a later turn, in the order of the calls."""
        handle = asyncio.Handle(callback, args, self._as_loop, context)
        self._ready.append(handle)
        if not self._woken:
            self._wake()
        return handle

    def call_soon_threadsafe(
        self, callback: Callable[..., Any], *args: Any, context: Context | None = None
    ) -> asyncio.Handle:
        """The same as `call_soon`: there is one thread."""
        return self.call_soon(callback, *args, context=context)

    def call_later(
        self,
        delay: float,
        callback: Callable[..., Any],
        *args: Any,
        context: Context | None = None,
    ) -> Timer:
        """Run `callback` after `delay` seconds, or in the next turn if that is not positive."""
        return self.call_at(self.time() + delay, callback, *args, context=context)

    def call_at(
        self, when: float, callback: Callable[..., Any], *args: Any, context: Context | None = None
    ) -> Timer:
        """Run `callback` at `when`, never earlier; in the next turn if that is in the past."""
        timer = Timer(when, callback, args, self._as_loop, context)
        timer.queued = False
        if when == math.inf:
            return timer
        self._timer_count += 1
        heapq.heappush(self._timers, (when, self._timer_count, timer))
        timer.queued = True
        if when < self._timer_set_for and not self._woken:
            self._arm()
        return timer

    def _timer_handle_cancelled(self, handle: Timer) -> None:
        """Called by a timer just before it is cancelled."""
        if not handle.queued:
            return
        self._cancelled_timers += 1
        if self._cancelled_timers > 64 and self._cancelled_timers * 2 > len(self._timers):
            handle.queued = False
            self._timers = [
                entry for entry in self._timers if entry[2].queued and not entry[2].cancelled()
            ]
            heapq.heapify(self._timers)
            self._cancelled_timers = 0

    # --- running --------------------------------------------------------------------------------

    def tick(self) -> None:
        """Run all callbacks and timers that are due. Call it from an event of the page."""
        timers = self._timers
        if self._ready or (timers and timers[0][0] <= self.time()):
            self._drain()

    def _wake(self) -> None:
        """Schedule the callbacks to run soon.

        At most one message is in flight. `tick` and timers run callbacks too, and posting a message
        after each of them would delay the page's own events.
        """
        self._woken = True
        if not self._message_in_flight:
            self._message_in_flight = True
            self._post_message()

    def _message_came(self) -> None:
        self._message_in_flight = False
        self._drain()

    def _timer_fired(self) -> None:
        self._timer_set_for = math.inf
        self._drain()

    def _drain(self) -> None:
        """Run callbacks until none is ready or the time slice is over, then set the timer."""
        if self._draining:  # a callback caused an event in JavaScript: the outer call continues
            return
        self._draining = True
        self._woken = True
        self._claim_thread()
        ready = self._ready
        now = self.time()
        end = now + SLICE
        try:
            while now < end:
                self._collect_due(now)
                if not ready:
                    break
                for _ in range(min(len(ready), BATCH)):
                    handle = ready.popleft()
                    if not handle._cancelled:
                        handle._run()
                now = self.time()
        finally:
            self._draining = False
            if ready:
                self._wake()
            else:
                self._woken = self._message_in_flight
                self._arm()

    def _collect_due(self, now: float) -> None:
        """Move due timers to the end of the queue."""
        timers = self._timers
        while timers and timers[0][0] <= now:
            timer = heapq.heappop(timers)[2]
            timer.queued = False
            if timer.cancelled():
                self._cancelled_timers -= 1
            else:
                self._ready.append(timer)

    def _arm(self) -> None:
        """Set the JavaScript timer for the earliest timer."""
        timers = self._timers
        while timers and timers[0][2].cancelled():
            heapq.heappop(timers)[2].queued = False
            self._cancelled_timers -= 1
        when = timers[0][0] if timers else math.inf
        if when == self._timer_set_for:
            return
        if self._timer_set_for != math.inf:  # Otherwise it has fired.
            self._timer_set_for = math.inf
            self._clear_timer()
        if when == math.inf:
            return
        delay = when - self.time()
        if delay <= 0:
            # A message is faster than setTimeout, and hidden windows do not delay it.
            self._wake()
        else:
            self._timer_set_for = when
            # Rounded up: setTimeout drops fractions and would fire too early.
            self._set_timer(min(MAX_DELAY_MS, math.ceil(delay * 1000)))
