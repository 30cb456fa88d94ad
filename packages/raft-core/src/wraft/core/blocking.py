"""Calls of a node from other threads, which wait for the answer."""

from __future__ import annotations

import asyncio
import os
from collections.abc import Callable, Coroutine, Iterable
from copy import deepcopy
from functools import partial
from queue import Empty, SimpleQueue
from threading import get_ident
from typing import (
    TYPE_CHECKING,
    Any,
    Final,
    Generic,
    NoReturn,
    Protocol,
    TypeAlias,
    TypeVar,
    overload,
)

from wraft.core.errors import RaftError, Stopped, StoppedMeanwhile, WrongThread
from wraft.core.interfaces import State
from wraft.core.state_machine.commands import Call
from wraft.core.types import NodeId

if TYPE_CHECKING:  # A client uses `NodeThread`, and shall not load the algorithm.
    from wraft.core.observability.status import Status

Command = TypeVar("Command")
Result = TypeVar("Result")
T = TypeVar("T")

Answer: TypeAlias = Callable[[], T]
"""Returns the result of a call, or raises its error, in the thread that waits for it."""

_SECONDS_BETWEEN_CHECKS: Final = 1.0
"""How often a waiting call checks that the node's event loop still runs."""


class NodeThread:
    """The thread that runs a node. Make this in a coroutine of that thread."""

    __slots__ = ("_process", "ident", "loop")

    def __init__(self) -> None:
        self.loop = asyncio.get_running_loop()
        self.ident = get_ident()
        self._process = os.getpid()

    def call(self, start: Callable[[Callable[[Answer[T]], None]], object]) -> T:
        """Call ``start(done)`` in this thread, and wait until ``done`` is called with the answer.

        :raises WrongThread, Stopped, StoppedMeanwhile: see ``BlockingNode``
        """
        if os.getpid() != self._process:
            raise Stopped("the node runs in the process that this one was forked from, not here")
        if not self.loop.is_running():
            raise Stopped("the event loop of this node has ended")
        if get_ident() == self.ident:
            raise WrongThread("this thread runs the node: use the node itself, and await its calls")
        # A future and a task would double the cost of a call from many threads.
        answers: SimpleQueue[Answer[T]] = SimpleQueue()

        def run() -> None:
            try:
                start(answers.put)
            except Exception as error:  # noqa: BLE001 - the thread that waits raises it
                answers.put(partial(_raise, error))

        try:
            self.loop.call_soon_threadsafe(run)
        except RuntimeError:
            raise Stopped("the event loop of this node has ended") from None
        while True:
            try:
                answer = answers.get(timeout=_SECONDS_BETWEEN_CHECKS)
            except Empty:
                if not self.loop.is_running():
                    raise StoppedMeanwhile("the event loop of this node has ended") from None
            else:
                return answer()

    def run(self, start: Callable[[], Coroutine[Any, Any, T]]) -> T:
        """Await ``start()`` in this thread, and return its result. Raises what ``call`` raises."""
        tasks: list[asyncio.Task[T]] = []  # The event loop refers to tasks only weakly.

        def begin(done: Callable[[Answer[T]], None]) -> None:
            tasks.append(asyncio.ensure_future(start()))
            tasks[0].add_done_callback(lambda task: done(task.result))

        try:
            return self.call(begin)
        except asyncio.CancelledError:
            raise StoppedMeanwhile("the event loop of this node has ended") from None


class _Node(Protocol):
    """What ``BlockingNode`` calls of ``Node``, whose module imports this one."""

    @property
    def state(self) -> State[Any, Any]: ...

    def submit(
        self, command: Any, done: Callable[[Any], None], *, timeout: float | None
    ) -> None: ...

    def submit_many(
        self, commands: Iterable[Any], done: Callable[[Any], None], *, timeout: float | None
    ) -> None: ...

    def submit_read(self, done: Callable[[Any], None], *, timeout: float | None) -> None: ...

    def status(self) -> Status: ...

    def send_message(self, data: bytes, to: NodeId | None) -> None: ...


class BlockingNode(Generic[Command, Result]):
    """What ``Node.blocking`` returns. Any number of threads can share it.

    Each call runs in the thread of the node, and raises what the method of ``Node`` raises. It goes
    on there if the calling thread is interrupted. Also:

    :raises WrongThread: the call comes from the node's own thread, which it would block for ever
    :raises Stopped: the node's event loop has ended, or the node runs in the process that this one
        was forked from; nothing was done
    :raises StoppedMeanwhile: the event loop ended during the call
    """

    def __init__(self, node: _Node, thread: NodeThread) -> None:
        self._node = node
        self._thread = thread

    @overload
    def propose(self, command: Call[T], *, timeout: float | None = None) -> T: ...
    @overload
    def propose(self, command: Command, *, timeout: float | None = None) -> Result: ...
    def propose(self, command: Any, *, timeout: float | None = None) -> Any:
        """Replicate ``command`` and return the result of ``apply``. See ``Node.propose``."""

        def start(done: Callable[[Answer[Result]], None]) -> None:
            self._node.submit(
                command, lambda result: done(partial(_require, result)), timeout=timeout
            )

        return self._thread.call(start)

    @overload
    def propose_many(
        self, commands: Iterable[Call[T]], *, timeout: float | None = None
    ) -> list[T | RaftError]: ...
    @overload
    def propose_many(
        self, commands: Iterable[Command], *, timeout: float | None = None
    ) -> list[Result | RaftError]: ...
    def propose_many(self, commands: Iterable[Any], *, timeout: float | None = None) -> list[Any]:
        """Replicate ``commands`` in their order. See ``Node.propose_many``."""
        listed = tuple(commands)  # A generator shall not run in the node's thread.

        def start(done: Callable[[Answer[list[Any]]], None]) -> None:
            self._node.submit_many(
                listed, lambda results: done(partial(_require, results)), timeout=timeout
            )

        return self._thread.call(start)

    def read(self, query: Callable[[Any], T], *, timeout: float | None = None) -> T:
        """Return ``query(state)`` for a state that is up to date. See ``Node.read``.

        ``query`` runs in the thread of the node. Do not return a part of the state that can change.
        """

        def start(done: Callable[[Answer[T]], None]) -> None:
            self._node.submit_read(
                lambda state: done(_attempt(lambda: query(_require(state)))), timeout=timeout
            )

        return self._thread.call(start)

    def state(self) -> State[Command, Result]:
        """Return a copy of this member's replica, which may be behind. The copy is the caller's.

        It needs no leader. The node waits while its state is copied, which takes about a
        microsecond for each value: ``read`` only what you need of a large state.
        """
        return self._run(lambda: deepcopy(self._node.state))

    def status(self) -> Status:
        """Return what this member knows now. See ``Node.status``."""
        return self._run(self._node.status)

    def send_message(self, data: bytes, to: NodeId | None = None) -> None:
        """Send data to the other members. See ``Node.send_message``."""
        self._run(lambda: self._node.send_message(data, to))

    def call(self, start: Callable[[], Coroutine[Any, Any, T]]) -> T:
        """Await ``start()`` in the thread of the node, and return its result.

        For the other methods of ``Node``: ``call(lambda: node.admin.transfer_leadership())``.
        """
        return self._thread.run(start)

    def _run(self, function: Callable[[], T]) -> T:
        def start(done: Callable[[Answer[T]], None]) -> None:
            done(_attempt(function))

        return self._thread.call(start)


def _attempt(function: Callable[[], T]) -> Answer[T]:
    """Call a function here; the answer returns its result or raises its exception."""
    try:
        result = function()
    except Exception as error:  # noqa: BLE001 - the thread that waits raises it
        return partial(_raise, error)
    return lambda: result


def _require(result: T | RaftError) -> T:
    if isinstance(result, RaftError):
        raise result
    return result


def _raise(error: Exception) -> NoReturn:
    raise error
