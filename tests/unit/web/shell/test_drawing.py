"""When the page is drawn."""

import asyncio
from collections.abc import Callable
from itertools import pairwise
from types import SimpleNamespace
from typing import Any, cast
from unittest.mock import Mock

import pytest

from wraft.web._shell.session.room import SLOW_AFTER, PendingChanges
from wraft.web._shell.ui.document import FRAME, MIN_INTERVAL, DrawScheduler


class Window:
    """A window whose clock the test moves."""

    def __init__(self) -> None:
        self.now = 1000.0
        self.hidden = False
        self.drawn: list[float] = []
        self._timers: list[tuple[float, Callable[[], None]]] = []
        self.scheduler = DrawScheduler(self._draw, lambda: self.hidden, cast("Any", self))

    def _draw(self) -> None:
        self.drawn.append(self.now)

    def time(self) -> float:
        return self.now

    def call_later(self, delay: float, callback: Callable[[], None]) -> None:
        self._timers.append((self.now + delay, callback))

    def wait(self, seconds: float) -> None:
        end = self.now + seconds
        while self.now < end:
            due = [callback for when, callback in self._timers if when <= self.now]
            self._timers = [timer for timer in self._timers if timer[0] > self.now]
            for callback in due:
                callback()
            self.now += 0.001


@pytest.fixture
def window() -> Window:
    return Window()


def test_a_change_is_drawn_soon_but_not_within_the_call(window: Window) -> None:
    window.scheduler.request()
    assert window.drawn == []
    window.wait(0.002)
    assert window.drawn == [1000.0]
    window.scheduler.request()
    window.wait(1)
    assert len(window.drawn) == 2


def test_a_constant_change_is_drawn_at_the_minimum_interval(window: Window) -> None:
    for _ in range(1000):
        window.scheduler.request()
        window.wait(0.001)
    first, *intervals = [after - before for before, after in pairwise(window.drawn)]
    assert first == pytest.approx(FRAME, abs=0.002)
    assert min(intervals) >= MIN_INTERVAL - 1e-9
    assert len(window.drawn) == pytest.approx(1 / MIN_INTERVAL, abs=1)


def test_a_hidden_window_is_drawn_only_by_a_flush(window: Window) -> None:
    window.hidden = True
    window.scheduler.request()
    window.wait(0.5)
    assert window.drawn == []
    window.scheduler.flush()
    window.scheduler.flush()
    assert len(window.drawn) == 1
    window.hidden = False
    window.scheduler.request()
    window.wait(0.1)
    assert len(window.drawn) == 2


async def test_only_a_change_that_waits_long_is_slow() -> None:
    changes: list[Any] = [SimpleNamespace(error="refused")]
    reports: list[bool] = []
    document = Mock(redraw=lambda: reports.append(waiting.is_slow))
    waiting: PendingChanges = PendingChanges(document, lambda: changes)

    async def write(count: int, *, backlog: int) -> None:
        for _ in range(count):
            changes.append(SimpleNamespace(error=None))
            waiting.watch()
            await asyncio.sleep(SLOW_AFTER / 10)
            del changes[1 : max(1, len(changes) - backlog)]

    await write(50, backlog=2)
    assert reports == []
    await write(50, backlog=20)
    assert reports == [True]
    del changes[1:]
    await asyncio.sleep(2 * SLOW_AFTER)
    assert reports == [True, False]
