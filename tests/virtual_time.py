"""The virtual clock of the async tests in `tests/unit` and `tests/conformance`.

When every task is waiting, the clock jumps to the next timer. Sleeping therefore costs nothing, and
a busy machine cannot make a timeout expire. A socket, thread or process would lose every race
against such a clock, so creating one fails the test: mark it `real_clock` instead.

No library fits. looptime (0.8, 0.9) installs a plugin that crashes every pytest run without
pytest-asyncio, including those of the tutorials. Both it and async-solipsism replace only
`loop.time()`, whereas members read `time.monotonic()` and `time.time()`.
"""

import asyncio
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from typing import Any, NoReturn

import pytest

from wraft.core import Environment

_ITERATION = 1e-4
"""Seconds per iteration of the loop, so that timers also fire while a task polls with sleep(0)."""

_REAL_TIME_ONLY = (
    "socket.socket.__init__",
    "threading.Thread.start",
    "subprocess.Popen.__init__",
    "os.fork",
    # `TimerLoop` lacks these, and the code under test might swallow a NotImplementedError.
    "asyncio.AbstractEventLoop.add_signal_handler",
    "asyncio.AbstractEventLoop.create_unix_connection",
    "asyncio.AbstractEventLoop.create_unix_server",
)
_WITH_DEFAULT_CLOCKS = (Environment,)
"""Their default arguments were bound on import, so patching `time` does not reach them."""


class TimerLoop(asyncio.BaseEventLoop):
    """An event loop without I/O, which waits by calling `time.sleep`. It also runs in Pyodide."""

    def __init__(self) -> None:
        super().__init__()
        self._selector = self

    def select(self, timeout: float | None) -> list[Any]:
        """Wait for the next timer, as a selector without files."""
        if timeout is None:
            raise RuntimeError("deadlock: every task is waiting, and no timer is set")
        time.sleep(timeout + _ITERATION)
        return []

    def _process_events(self, events: list[Any]) -> None:
        """Do nothing: `select` returns no events."""

    def _write_to_self(self) -> None:
        """Do nothing: no other thread needs to wake this loop."""

    async def shutdown_default_executor(self, *_: object) -> None:
        """Do nothing: the executor has no threads, and stopping it would start one."""


@contextmanager
def virtual_time() -> Iterator[None]:
    """Stop the clocks of `time`, so that only `time.sleep` advances them."""
    elapsed, is_active = 0.0, True

    def virtual(real: Callable[[], float]) -> Callable[[], float]:
        start = real()
        # A module that is first imported during the test may keep this function.
        return lambda: start + elapsed if is_active else real()

    def sleep(seconds: float) -> None:
        nonlocal elapsed
        elapsed += seconds

    clocks = {real: virtual(real) for real in (time.monotonic, time.time)}
    with pytest.MonkeyPatch.context() as patch, _refusing_real_time():
        patch.setattr(time, "sleep", sleep)
        for real, clock in clocks.items():
            patch.setattr(time, real.__name__, clock)
            for owner in _WITH_DEFAULT_CLOCKS:
                defaults = owner.__init__.__kwdefaults__ or {}
                for name in [name for name, value in defaults.items() if value is real]:
                    patch.setitem(defaults, name, clock)
        try:
            yield
        finally:
            is_active = False


@contextmanager
def _refusing_real_time() -> Iterator[None]:
    errors: list[str] = []

    def refuse(name: str, *_arguments: object, **_options: object) -> NoReturn:
        errors.append(f"{name} needs real time: mark the test with `pytest.mark.real_clock`")
        pytest.fail(errors[-1])

    with pytest.MonkeyPatch.context() as patch:
        for name in _REAL_TIME_ONLY:
            patch.setattr(name, partial(refuse, name), raising=False)
        yield
    if errors:  # The first failure may have ended only a background task.
        pytest.fail(errors[0])
