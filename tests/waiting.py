"""The two ways in which tests wait for a condition: in a task, and in a thread."""

import inspect
import time
from collections.abc import Awaitable, Callable
from typing import overload

import anyio

TIMEOUT = 90.0
"""Seconds after which a condition has failed, even on a busy machine."""


@overload
async def eventually[T](condition: Callable[[], Awaitable[T | None]], what: str = "") -> T: ...
@overload
async def eventually[T](condition: Callable[[], T | None], what: str = "") -> T: ...
async def eventually(condition: Callable[[], object], what: str = "") -> object:
    """Wait until `condition` returns a true value, or an awaitable of one, and return it."""
    __tracebackhide__ = True
    start = anyio.current_time()
    with anyio.move_on_after(TIMEOUT):
        while True:
            result = condition()
            if result := (await result if inspect.isawaitable(result) else result):
                return result
            # Short waits end promptly, and long ones leave the processor to the code under test.
            await anyio.sleep(max(0.001, min(0.1, (anyio.current_time() - start) / 50)))
    raise AssertionError(f"timed out: {what or 'the condition stayed false'}")


def wait_until[T](
    condition: Callable[[], T | None],
    what: str | Callable[[], str] = "",
    *,
    sleep: Callable[[float], object] = time.sleep,
) -> T:
    """Block until `condition` returns a true value, and return it.

    :param what: describes the condition; a function is called only after a timeout
    """
    __tracebackhide__ = True
    end = time.monotonic() + TIMEOUT
    while not (result := condition()):
        if time.monotonic() > end:
            what = what() if callable(what) else what
            raise AssertionError(f"timed out: {what or 'the condition stayed false'}")
        sleep(0.05)
    return result
