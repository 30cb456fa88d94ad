"""Asks `Environment.reference_clock` for a driver, which cannot await."""

import asyncio
import logging
from collections.abc import Awaitable, Callable

from wraft.core._driver.driver import Driver
from wraft.core._types import timestamp_of

_log = logging.getLogger("wraft.core")


class ReferenceClock:
    """At most one request is in flight."""

    def __init__(
        self, read: Callable[[], Awaitable[float | None]], started: Callable[[], Driver]
    ) -> None:
        self._read = read
        self._started = started
        self._task: asyncio.Task[None] | None = None

    def ask(self) -> None:
        """Start a request, instead of an earlier one that has hung."""
        self.cancel()
        self._task = asyncio.get_running_loop().create_task(self._ask())

    def cancel(self) -> None:
        """End the request."""
        if self._task is not None:
            self._task.cancel()

    async def _ask(self) -> None:
        try:
            seconds = await self._read()
        except Exception as error:  # noqa: BLE001 - the host's code, which fails while it is offline
            _log.debug("the reference clock cannot be read: %r", error)
            seconds = None
        self._task, driver = None, self._started()
        time = None if seconds is None else timestamp_of(seconds)
        driver.parts.wall_clocks.on_reference(time, driver.clock())
        driver.leave_routine()
        driver.tick()
