"""All that the rules may ask of the page."""

import asyncio
from collections.abc import Callable, Coroutine
from typing import Any, Protocol


class Scheduler(Protocol):
    """Runs tasks, and schedules redraws after a fact has changed. `Document` implements it."""

    redraw: Callable[[], None]
    refresh_app: Callable[[], None]

    def spawn(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]: ...
    def is_hidden(self) -> bool: ...
