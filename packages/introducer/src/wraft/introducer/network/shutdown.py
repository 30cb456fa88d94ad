"""Stops a server when its operator says so: first it drains, and at the second request it ends."""

import asyncio
from typing import Protocol


class Drainable(Protocol):
    """A server that can send its clients elsewhere."""

    async def drain(self, seconds: float) -> None:
        """Do so, spread over this time."""


class Shutdown:
    """The requests to stop."""

    def __init__(self) -> None:
        self._first = asyncio.Event()
        self._second = asyncio.Event()

    def request(self) -> None:
        """Stop, for example after a signal."""
        (self._second if self._first.is_set() else self._first).set()

    async def wait(self, server: Drainable, drain_seconds: float) -> None:
        """Wait for a request, and then until the server has drained. A second one ends that."""
        await self._first.wait()
        if drain_seconds > 0:
            tasks = [
                asyncio.create_task(server.drain(drain_seconds)),
                asyncio.create_task(self._second.wait()),
            ]
            done, left = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
            for task in left:
                task.cancel()
            for task in done:
                task.result()  # raises what has failed
