"""Calls the part under test, so that one that blocks or hangs fails instead of stopping the run."""

import asyncio
import signal
import sys
import threading
import time
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager, suppress
from traceback import walk_stack
from types import FrameType
from typing import Any

import anyio

from wraft.testing.conformance._waiting import turns, until

_MIN_ALARM = 2.0
"""Seconds. A busy machine can suspend a correct call for longer than a short timeout."""


class _Alarm:
    """Shares the process's only alarm between calls that overlap, and with pytest-timeout."""

    def __init__(self) -> None:
        self._calls: list[tuple[float, Callable[[], None]]] = []
        self._outer_deadline: float | None = None
        self._outer_handler: Any = None

    def add(self, seconds: float, handler: Callable[[], None]) -> None:
        if not self._calls:
            delay, _ = signal.setitimer(signal.ITIMER_REAL, 0)
            self._outer_deadline = time.perf_counter() + delay if delay else None
            self._outer_handler = signal.signal(signal.SIGALRM, self._ring)
        self._calls.append((seconds, handler))
        signal.setitimer(signal.ITIMER_REAL, seconds, seconds)

    def remove(self, seconds: float, handler: Callable[[], None]) -> None:
        signal.setitimer(signal.ITIMER_REAL, 0)
        self._calls.remove((seconds, handler))
        if self._calls:
            seconds, _ = self._calls[-1]
            signal.setitimer(signal.ITIMER_REAL, seconds, seconds)
        else:
            signal.signal(signal.SIGALRM, self._outer_handler or signal.SIG_DFL)
            if self._outer_deadline is not None:
                delay = self._outer_deadline - time.perf_counter()
                signal.setitimer(signal.ITIMER_REAL, max(delay, 1e-6))

    def _ring(self, *_: object) -> None:
        for _seconds, handler in self._calls[-1:]:
            handler()


_alarm = _Alarm()


@contextmanager
def interrupted_after(seconds: float, name: str) -> Iterator[None]:
    """Interrupt the call `name` if it blocks the thread, where the platform has alarms."""
    if (
        sys.platform in ("win32", "emscripten")
        or threading.current_thread() is not threading.main_thread()
    ):
        yield
        return
    seconds = max(seconds, _MIN_ALARM)
    errors: list[AssertionError] = []

    def interrupt() -> None:
        errors.append(AssertionError(f"{name} blocked the event loop for {seconds:g} seconds"))
        raise errors[-1]

    _alarm.add(seconds, interrupt)
    try:
        yield
    finally:
        _alarm.remove(seconds, interrupt)
    if errors:  # The part has caught it.
        raise errors[0]


async def returned[T](call: Awaitable[T], name: str, seconds: float) -> T:
    """Await the call `name`.

    :raises AssertionError: it did not return in time
    """
    with anyio.move_on_after(seconds):
        return await call
    raise AssertionError(f"{name} did not return (waited {seconds:g} seconds)")


async def shut_down(part: object, method: Callable[[], Awaitable[None]], seconds: float) -> None:
    """Call `close` or `stop` in a task of its own, as a member does.

    :raises AssertionError: it did not return in time
    """
    name = method.__name__
    with interrupted_after(2 * seconds, name):
        task = asyncio.ensure_future(method())
        await asyncio.wait([task], timeout=seconds)
    if not task.done():
        await _abort([task, *_tasks_of(part)])
        raise AssertionError(
            f"{name} did not return (waited {seconds:g} seconds). Does it wait for a connection "
            "that is still open, or for a task that is not cancelled or ignores cancellation?"
        )
    task.result()


async def expect_no_workers(part: object, seconds: float) -> None:
    """Wait until no task or thread runs a method of a part that was shut down."""
    try:
        await until(
            lambda: not _tasks_of(part) and not _has_thread(part),
            f"a task or thread of {type(part).__name__} is still running after it was shut down",
            seconds,
        )
    finally:
        await _abort(_tasks_of(part))


def _tasks_of(part: object) -> list[asyncio.Task[object]]:
    others = asyncio.all_tasks() - {asyncio.current_task()}
    return [task for task in others if any(_runs(frame, part) for frame in task.get_stack())]


def _has_thread(part: object) -> bool:
    return any(
        _runs(frame, part)
        for thread, innermost in sys._current_frames().items()  # noqa: SLF001 - it is documented
        if thread != threading.get_ident()
        for frame, _ in walk_stack(innermost)
    )


def _runs(frame: FrameType, part: object) -> bool:
    return frame.f_locals.get("self") is part


async def _abort(tasks: list[asyncio.Task[object]]) -> None:
    """End tasks even if they ignore cancellation, because the event loop would wait for them."""
    for task in tasks:
        task.cancel()
    await turns()
    for task in tasks:
        if not task.done() and (coroutine := task.get_coro()) is not None:
            with suppress(RuntimeError):
                coroutine.close()
            task.add_done_callback(lambda ended: ended.cancelled() or ended.exception())
            task.cancel()
