"""The thread that runs a client for a program without an event loop."""

from __future__ import annotations

import asyncio
import atexit
import os
import threading
from collections.abc import (
    Callable,
    Coroutine,
)
from contextlib import AbstractAsyncContextManager, suppress
from functools import partial
from typing import Any

from wraft.core.unstable import (
    Latch,
    active_gevent,
)


class LoopThread:
    """Enters `context` in a new thread, for programs without an event loop."""

    def __init__(self, context: AbstractAsyncContextManager[object]) -> None:
        self._context = context
        self._process = os.getpid()
        self._entered, self._ended = Latch(), Latch()
        self._error: BaseException | None = None
        self._end: Callable[[], object] | None = None
        if gevent := active_gevent():
            gevent.get_hub()  # Two threads can deadlock if both import gevent's event loop.
            atexit.register(self._stop_at_exit)
            # In a greenlet, the event loop would continue in forked processes, and count as running
            # in all other greenlets, where Django would then refuse to use its database.
            gevent.monkey.get_original("_thread", "start_new_thread")(self._run, ())
        else:
            # A daemon thread, so that a program can exit even if it forgets `stop`.
            threading.Thread(target=self._run, name="wraft client", daemon=True).start()

    @property
    def is_alive(self) -> bool:
        """Whether the thread runs, and belongs to this process."""
        return not self._ended.is_set and self._process == os.getpid()

    def wait_until_entered(self) -> None:
        """Wait until the context is entered, or raise its error."""
        if not self._entered.is_set:
            self._entered.wait()
        if self._error is not None:
            raise self._error

    def stop(self) -> None:
        """Leave the context, and wait until the event loop is closed."""
        self._entered.wait()
        with suppress(RuntimeError):  # Another thread has stopped it.
            if self._end is not None:
                self._end()
        self._ended.wait()

    def _stop_at_exit(self) -> None:
        """Python can crash if it exits while another thread is inside a greenlet."""
        if self.is_alive:
            self.stop()

    def _run(self) -> None:
        try:
            asyncio.run(self._main())
        except BaseException as error:
            if self._entered.is_set:
                raise
            self._error = error
        finally:
            if gevent := active_gevent():
                # Each thread has a hub, with open files. It is a greenlet, so `stop` must wait.
                gevent.get_hub().destroy()
                atexit.unregister(self._stop_at_exit)
            self._ended.set()
            self._entered.set()

    async def _main(self) -> None:
        end = asyncio.Event()
        self._end = partial(asyncio.get_running_loop().call_soon_threadsafe, end.set)
        async with self._context:
            self._entered.set()
            await end.wait()


def call_cancellable[T](
    call: Callable[[Callable[[], Coroutine[Any, Any, T]]], T],
    start: Callable[[], Coroutine[Any, Any, T]],
) -> T:
    """Return `call(start)`, and cancel the coroutine if the blocked caller is interrupted."""
    tasks: list[Any] = []
    is_abandoned = False

    async def run() -> T:
        tasks.append(asyncio.current_task())
        if is_abandoned:
            raise asyncio.CancelledError
        return await start()

    try:
        return call(run)
    except BaseException:
        is_abandoned = True
        with suppress(IndexError, RuntimeError):  # It has not started, or its loop has ended.
            tasks[0].get_loop().call_soon_threadsafe(tasks[0].cancel)
        raise
