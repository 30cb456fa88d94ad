"""The event loop of `wraft run`: uvloop, which spends less time per message than asyncio's."""

from collections.abc import Callable
from contextvars import Context
from typing import Any, Final

import uvloop

_RESOLUTION: Final = 0.001
"""Seconds. libuv's timers count milliseconds."""


class EventLoop(uvloop.Loop):
    """Rounds short delays up, as asyncio does.

    uvloop rounds them to zero, so code that waits for the rest of a deadline would spin.
    """

    def call_later(  # type: ignore[override]  # uvloop and asyncio declare it differently
        self, delay: float, callback: Callable[..., Any], *args: Any, context: Context | None = None
    ) -> Any:
        if 0 < delay < _RESOLUTION:
            delay = _RESOLUTION
        return super().call_later(delay, callback, *args, context=context)
