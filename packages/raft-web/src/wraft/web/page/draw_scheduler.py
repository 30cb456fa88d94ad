"""Decides when the page is drawn: soon after a change, and at most 20 times a second."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final, Protocol

MIN_INTERVAL: Final = 0.05
"""Seconds between two drawings. Under load every write changes something, and drawing 60 times a
second would take a fifth of the processor."""


class Scheduler(Protocol):
    """The part of an event loop that is needed."""

    def time(self) -> float: ...
    def call_later(self, delay: float, callback: Callable[[], None], /) -> object: ...


class DrawScheduler:
    """Calls `draw` in a turn of the event loop of its own.

    It requests no animation frame: the browser would render a frame even if nothing changed.

    :param draw: draws whatever changed
    :param is_hidden: whether the window is hidden now
    """

    def __init__(
        self, draw: Callable[[], None], is_hidden: Callable[[], bool], scheduler: Scheduler
    ) -> None:
        self._draw = draw
        self._is_hidden = is_hidden
        self._scheduler = scheduler
        self._requested = False
        self._drawn_at = scheduler.time() - MIN_INTERVAL

    def request(self) -> None:
        """Draw soon. In a hidden window nothing is drawn before `flush`."""
        if not self._requested:
            self._requested = True
            rest = self._drawn_at + MIN_INTERVAL - self._scheduler.time()
            self._scheduler.call_later(max(0.0, rest), self._on_time)

    def flush(self) -> None:
        """Draw now if drawing was requested. Call it now and then, also in a hidden window."""
        if self._requested:
            self._draw_now()

    def _on_time(self) -> None:
        if self._requested and not self._is_hidden():
            self._draw_now()

    def _draw_now(self) -> None:
        self._requested = False
        self._drawn_at = self._scheduler.time()
        self._draw()
