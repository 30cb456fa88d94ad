"""Interrupts Python code that takes too much processor time.

Only a signal can do that without slowing the code down. SIGVTALRM and its timer belong to the host
program, so they are borrowed for one call and then restored.
"""

import gc
import signal
import threading
from collections.abc import Callable
from typing import TypeVar

T = TypeVar("T")


class TimeLimitExceeded(BaseException):
    """Not an `Exception`, so that the interrupted code does not catch it by accident."""


def call_with_time_limit(work: Callable[[], T], seconds: float) -> T:
    """Return `work()`. There is no limit on Windows, or outside the main thread.

    :raises TimeLimitExceeded: it has used `seconds` of processor time. A call of C code, such as
        `sorted`, runs to its end first
    """
    if not _can_borrow_signal():
        return work()
    is_working = False

    def interrupt(*_: object) -> None:
        if is_working:
            raise TimeLimitExceeded

    host_timer = signal.setitimer(signal.ITIMER_VIRTUAL, 0)
    host_handler = signal.signal(signal.SIGVTALRM, interrupt)
    # A collection would count as the work's time, and its finalizers would swallow the exception.
    was_collecting = gc.isenabled()
    gc.disable()
    try:  # No context manager: a late signal would interrupt its `__exit__`.
        is_working = True
        signal.setitimer(signal.ITIMER_VIRTUAL, seconds, seconds)
        return work()
    finally:
        is_working = False
        signal.setitimer(signal.ITIMER_VIRTUAL, 0)
        # This discards a signal that is still pending, whose default action is to end the process.
        signal.signal(signal.SIGVTALRM, signal.SIG_IGN)
        signal.signal(signal.SIGVTALRM, host_handler)
        signal.setitimer(signal.ITIMER_VIRTUAL, *host_timer)
        if was_collecting:
            gc.enable()


def call_untimed(work: Callable[[], T]) -> T:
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
