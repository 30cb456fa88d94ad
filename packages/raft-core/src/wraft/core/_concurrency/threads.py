"""Lets other threads, and the greenlets of gevent, wait for the thread of an event loop."""

from __future__ import annotations

import asyncio
import os
import sys
import threading
from collections.abc import Callable, Coroutine
from functools import partial
from threading import get_ident
from typing import Any, Final, TypeVar

from wraft.core.errors import InvalidUse, OutcomeUnknown, Stopped

T = TypeVar("T")

_LOOP_ENDED: Final = "the event loop of this node has ended"
_SECONDS_BETWEEN_CHECKS: Final = 1.0
"""How often a blocked call checks that the node's event loop is still running."""


def active_gevent() -> Any:
    """Return the module `gevent` if it has replaced threads with greenlets, or else None."""
    monkey = sys.modules.get("gevent.monkey")
    return sys.modules["gevent"] if monkey and monkey.is_module_patched("threading") else None


class Latch:
    """An event that one thread sets, and for which other threads or gevent's greenlets wait.

    It shares no lock between threads: an ordinary one would block all greenlets, and one of
    gevent's belongs to a single thread.
    """

    def __init__(self) -> None:
        self.is_set = False
        self._process = os.getpid()
        self._waiters: list[Callable[[], object]] = []

    def set(self) -> None:
        """Wake all waiters."""
        self.is_set = True
        for wake in self._waiters:
            wake()

    def wait(self, can_be_set: Callable[[], bool] = lambda: True) -> None:
        """Wait until it is set. Give up in a forked process, where greenlets continue."""
        if gevent := active_gevent():
            event = gevent.event.Event()
            self._waiters.append(partial(gevent.get_hub().loop.run_callback_threadsafe, event.set))
        else:
            event = threading.Event()
            self._waiters.append(event.set)
        while not self.is_set and os.getpid() == self._process and can_be_set():
            event.wait(_SECONDS_BETWEEN_CHECKS)


def running_loop() -> asyncio.AbstractEventLoop:
    """Return the current event loop.

    :raises InvalidUse: the caller runs under another framework, such as trio
    """
    try:
        return asyncio.get_running_loop()
    except RuntimeError:
        raise InvalidUse(
            "WRaft needs asyncio, and does not run under trio: use asyncio.run, or anyio's "
            '"asyncio" backend'
        ) from None


def wrong_thread(callback: str) -> str:
    """Describe the mistake of a storage or a transport that calls back from another thread."""
    part = "storage" if callback == "done" else "transport"
    return (
        f"the {part} called {callback} from another thread than the event loop's: use "
        f"loop.call_soon_threadsafe({callback}, ...)"
    )


class NodeThread:
    """The thread that runs a node or a client. Create it in a coroutine on that thread."""

    __slots__ = ("_process", "ident", "loop")

    def __init__(self) -> None:
        self.loop = running_loop()
        self.ident = get_ident()
        self._process = os.getpid()

    def run(self, start: Callable[[], Coroutine[Any, Any, T]]) -> T:
        """Await `start()` in this thread, and return its result.

        :raises InvalidUse, Stopped, OutcomeUnknown: see `BlockingNode`
        """
        if os.getpid() != self._process:
            raise Stopped("the node runs in the process that this one was forked from")
        if not self.loop.is_running():
            raise Stopped(_LOOP_ENDED)
        if get_ident() == self.ident:
            raise InvalidUse("this thread runs the node: use the node itself, and await its calls")

        async def call() -> T:
            return await start()

        def begin() -> None:
            tasks.append(self.loop.create_task(call()))
            tasks[0].add_done_callback(end)

        def end(task: asyncio.Task[T]) -> None:
            if not task.cancelled():
                task.exception()  # Otherwise asyncio logs it if the caller was interrupted.
            done.set()

        tasks: list[asyncio.Task[T]] = []
        done = Latch()
        try:
            self.loop.call_soon_threadsafe(begin)
        except RuntimeError:
            raise Stopped(_LOOP_ENDED) from None
        done.wait(self.loop.is_running)
        if not tasks or not tasks[0].done() or tasks[0].cancelled():
            raise OutcomeUnknown(_LOOP_ENDED)
        return tasks[0].result()
