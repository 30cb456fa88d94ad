"""Ticks a driver at its deadline, with the timers of the running event loop (asyncio)."""

import asyncio
from math import inf

from wraft.core.driver.driver import Driver


class Timer:
    """One timer at a time. Most deadlines move later before they are reached.

    ``time`` is when it fires next. Call ``set`` if the driver's deadline is earlier.
    """

    def __init__(self) -> None:
        self.time = inf
        self._handle: asyncio.Handle | None = None

    def set(self, driver: Driver) -> None:
        """Fire at the driver's deadline."""
        self.cancel()
        self.time = driver.deadline
        delay = driver.deadline - driver.clock()
        loop = asyncio.get_running_loop()
        if delay > 0:
            self._handle = loop.call_later(delay, self._fire, driver)
        else:
            self._handle = loop.call_soon(self._fire, driver)

    def cancel(self) -> None:
        """Do not fire."""
        if self._handle is not None:
            self._handle.cancel()

    def _fire(self, driver: Driver) -> None:
        self._handle = None
        self.time = inf
        if driver.deadline > driver.clock():
            self.set(driver)
        else:
            driver.tick()
