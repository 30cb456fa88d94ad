"""Support for clients that are not members, such as short-lived scripts.

Such a client batches and retries its commands with ``Proposals``, as a member does. It sends each
``Proposed`` to any member, which passes it to a ``ClientPort`` and returns the ``Answer``.
"""

from __future__ import annotations

import asyncio
import os
import sys
import threading
from collections.abc import Callable, Coroutine
from contextlib import suppress
from functools import partial
from threading import get_ident
from typing import TYPE_CHECKING, Any, Final, TypeVar

from wraft.core._consensus.effects import Proposed
from wraft.core._driver.health import active_version
from wraft.core._types import RequestId, generation_of
from wraft.core._wire.messages import Header
from wraft.core.errors import OutcomeUnknown, Stopped

if TYPE_CHECKING:  # A client should not load the algorithm.
    from wraft.core._driver.driver import Driver
    from wraft.core._driver.remote_clients import RemoteClient


T = TypeVar("T")

_LOOP_ENDED: Final = "the event loop of this node has ended"
_SECONDS_BETWEEN_CHECKS: Final = 1.0
"""How often a blocked call checks that the node's event loop is still running."""


def active_gevent() -> Any:
    """Return the module ``gevent`` if it has replaced threads with greenlets, or else None."""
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


def call_cancellable(
    call: Callable[[Callable[[], Coroutine[Any, Any, T]]], T],
    start: Callable[[], Coroutine[Any, Any, T]],
) -> T:
    """Return ``call(start)``, and cancel the coroutine if the blocked caller is interrupted."""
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


class NodeThread:
    """The thread that runs a node or a client. Create it in a coroutine on that thread."""

    __slots__ = ("_process", "ident", "loop")

    def __init__(self) -> None:
        self.loop = asyncio.get_running_loop()
        self.ident = get_ident()
        self._process = os.getpid()

    def run(self, start: Callable[[], Coroutine[Any, Any, T]]) -> T:
        """Await ``start()`` in this thread, and return its result.

        :raises RuntimeError, Stopped, OutcomeUnknown: see ``BlockingNode``
        """
        if os.getpid() != self._process:
            raise Stopped("the node runs in the process that this one was forked from")
        if not self.loop.is_running():
            raise Stopped(_LOOP_ENDED)
        if get_ident() == self.ident:
            raise RuntimeError(
                "this thread runs the node: use the node itself, and await its calls"
            )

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


class ClientPort:
    """Accepts one client's batches until ``close``. Created by ``Node.serve_client``."""

    def __init__(self, driver: Driver, name: str, client: RemoteClient) -> None:
        self._driver = driver
        self.name = name
        """The name of the client's session."""
        self._client = client
        driver.clients.add(name, client)

    @property
    def proposed_at(self) -> int:
        """The value for the client to pass to ``Proposals.take``. A stale value is safe."""
        return self._driver.machine.sessions.command_count

    @property
    def release(self) -> int:
        """The value for the client to pass to ``Proposals.on_release``."""
        return active_version(self._driver.machine, self._driver.health)

    @property
    def window(self) -> int:
        """The value for the client's ``Proposals.window``."""
        return self._driver.throttle.window

    @property
    def cluster(self) -> tuple[str, int]:
        """The id of this member's cluster, and its ``Configuration.forced_at``.

        The id is "" until the member has joined and received the latest forced recovery's entry.
        """
        raft = self._driver.raft
        configuration = raft.configuration
        if configuration.generation != generation_of(raft.term):
            return "", 0
        header = Header(configuration.cluster, survivor=configuration.survivor)
        return header.cluster_id, configuration.forced_at

    def propose(self, request: RequestId, data: bytes) -> None:
        """Propose a batch that the client's ``Proposals`` returned. See ``Proposed``.

        :raises Stopped: this member has stopped
        :raises StateFailed: this member's replay differed
        """
        self._driver.propose_for(self._client, Proposed(request, data))

    def close(self) -> None:
        """Unregister the client. Commands that it has proposed may still be applied."""
        self._driver.clients.remove(self.name, self._client)
