"""Runs a client in a thread of its own, for programs without an event loop."""

from __future__ import annotations

import asyncio
import threading
from concurrent.futures import Future
from contextlib import AbstractAsyncContextManager


class LoopThread:
    """Enters `context` in an event loop in a new thread. Raises what entering it raises."""

    def __init__(self, context: AbstractAsyncContextManager[object]) -> None:
        self._context = context
        self._entered: Future[tuple[asyncio.AbstractEventLoop, asyncio.Event]] = Future()
        # A daemon: a program that forgets `stop` can end nevertheless.
        self._thread = threading.Thread(target=self._run, name="wraft-node client", daemon=True)
        self._thread.start()
        self._loop, self._end = self._entered.result()

    def stop(self) -> None:
        """Leave the context, and end the thread."""
        self._loop.call_soon_threadsafe(self._end.set)
        self._thread.join()

    def _run(self) -> None:
        try:
            asyncio.run(self._main())
        except BaseException as error:
            if self._entered.done():
                raise
            self._entered.set_exception(error)

    async def _main(self) -> None:
        end = asyncio.Event()
        async with self._context:
            self._entered.set_result((asyncio.get_running_loop(), end))
            await end.wait()
