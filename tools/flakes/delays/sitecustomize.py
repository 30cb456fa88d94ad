"""Delays the sockets and threads of each Python that starts with this folder in PYTHONPATH.

Nothing is lost, and each socket keeps its order: correct code only gets slower.
"""

import os
import random
import selectors
import time
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any

# A process that a test starts gets the delays of that test, whichever worker runs it.
_random = random.Random(os.environ["FLAKES_SEED"] + os.environ.get("PYTEST_CURRENT_TEST", ""))
_submit = ThreadPoolExecutor.submit


def _delay() -> float:
    return _random.expovariate(1 / 0.02) if _random.random() < 0.15 else 0.0


class LateSelector(selectors.EpollSelector):
    """Sometimes reports late that a socket is ready, so that others overtake it."""

    def __init__(self) -> None:
        super().__init__()
        self._due: dict[int, float] = {}

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        """Return the sockets that are ready, and whose delay is over."""
        while True:
            ready, now = super().select(timeout), time.monotonic()
            self._due = {key.fd: self._due.get(key.fd, now + _delay()) for key, _ in ready}
            found = [(key, events) for key, events in ready if self._due[key.fd] <= now]
            for key, _ in found:
                del self._due[key.fd]
            if found or not ready or timeout == 0:
                return found
            time.sleep(0.002)
            if timeout is not None:  # Without a timeout, the caller expects a ready socket.
                return []


def _submit_late(
    executor: ThreadPoolExecutor, call: Callable[..., Any], /, *args: Any, **kwargs: Any
) -> Future[Any]:
    def late() -> Any:
        time.sleep(_delay())
        return call(*args, **kwargs)

    return _submit(executor, late)


# mypy does not allow replacing these, but that is the purpose here.
selectors.DefaultSelector = LateSelector  # type: ignore[misc, assignment]
ThreadPoolExecutor.submit = _submit_late  # type: ignore[method-assign, assignment]
