"""Interrupts Python code that takes too much processor time.

Only a signal can do that without slowing the code down. SIGVTALRM and its timer belong to the host
program, so they are borrowed for one call and then restored, except within `keep_signal`.
"""

import gc
import signal
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Final, TypeVar

T = TypeVar("T")


class TimeLimitExceeded(BaseException):
    """Not an `Exception`, so that the interrupted code does not catch it by accident."""


class _Alarm:
    """A handler of the signal, which interrupts one call at a time."""

    def __init__(self) -> None:
        self.is_working = False

    def interrupt(self, *_: object) -> None:
        if self.is_working:
            raise TimeLimitExceeded

    def call(self, work: Callable[[], T], seconds: float) -> T:
        # A collection would count as the work's time, and finalizers would swallow the exception.
        was_collecting = gc.isenabled()
        gc.disable()
        try:  # No context manager: a late signal would interrupt its `__exit__`.
            self.is_working = True
            signal.setitimer(signal.ITIMER_VIRTUAL, seconds, seconds)
            return work()
        finally:
            self.is_working = False
            signal.setitimer(signal.ITIMER_VIRTUAL, 0)
            if was_collecting:
                gc.enable()


_kept: Final[dict[int, _Alarm]] = {}
"""The handler that `keep_signal` has installed, keyed by the id of the main thread."""


@contextmanager
def keep_signal() -> Iterator[None]:
    """Keep the signal during this block, because borrowing it takes longer than most queries.

    Only for a process that runs nothing but a member. It has no effect if the signal is in use.
    """
    if not _can_borrow_signal() or signal.getsignal(signal.SIGVTALRM) != signal.SIG_DFL:
        yield
        return
    alarm = _kept[threading.get_ident()] = _Alarm()
    signal.signal(signal.SIGVTALRM, alarm.interrupt)
    try:
        yield
    finally:
        _kept.clear()
        _restore(signal.SIG_DFL)


def call_with_time_limit[T](work: Callable[[], T], seconds: float) -> T:
    """Return `work()`. There is no limit on Windows, or outside the main thread.

    :raises TimeLimitExceeded: it has used `seconds` of processor time. A call of C code, such as
        `sorted`, runs to its end first
    """
    alarm = _kept.get(threading.get_ident())
    if alarm is not None and not alarm.is_working:
        return alarm.call(work, seconds)
    if not _can_borrow_signal():
        return work()
    alarm = _Alarm()
    host_timer = signal.setitimer(signal.ITIMER_VIRTUAL, 0)
    host_handler = signal.signal(signal.SIGVTALRM, alarm.interrupt)
    try:
        return alarm.call(work, seconds)
    finally:
        _restore(host_handler)
        signal.setitimer(signal.ITIMER_VIRTUAL, *host_timer)


def _restore(handler: Callable[..., object] | int | None) -> None:
    # This discards a signal that is still pending, whose default action is to end the process.
    signal.signal(signal.SIGVTALRM, signal.SIG_IGN)
    signal.signal(signal.SIGVTALRM, handler)


def call_untimed[T](work: Callable[[], T]) -> T:
    """Return `work()`, whose time does not count towards the enclosing `call_with_time_limit`."""
    if not _can_borrow_signal():
        return work()
    remaining = signal.setitimer(signal.ITIMER_VIRTUAL, 0)
    try:
        return work()
    finally:
        signal.setitimer(signal.ITIMER_VIRTUAL, *remaining)


def _can_borrow_signal() -> bool:
    return (
        hasattr(signal, "setitimer")
        and threading.current_thread() is threading.main_thread()
        and signal.getsignal(signal.SIGVTALRM) is not None  # A handler in C cannot be restored.
    )
