"""The part of ``Node`` for commands and linearizable reads."""

import asyncio
import logging
from abc import ABC, abstractmethod
from collections.abc import Callable
from typing import Any, Generic, TypeVar

from wraft.core.config import Config
from wraft.core.driver import admin
from wraft.core.driver.driver import Driver
from wraft.core.driver.durable_queue import DurableQueue, QueuedCommand
from wraft.core.driver.reads import PendingRead
from wraft.core.errors import CommandFailed, RaftError
from wraft.core.observability.metrics import Metrics
from wraft.core.state_machine.sessions import Outcome
from wraft.core.state_machine.state_machine import StateMachine
from wraft.core.types import RequestId

Command = TypeVar("Command")
Result = TypeVar("Result")
T = TypeVar("T")

_log = logging.getLogger("wraft.core")


class RequestCalls(ABC, Generic[Command, Result]):
    """Methods that ``Node`` inherits."""

    config: Config
    _machine: StateMachine[Command, Result]
    _queue: DurableQueue
    _metrics: Metrics | None
    _clock: Callable[[], float]

    @abstractmethod
    def _started(self) -> Driver:
        """Return the driver.

        :raises Stopped: this node was never started
        :raises WrongThread: this is not the thread of the node
        """

    @abstractmethod
    def _running_loop(self) -> asyncio.AbstractEventLoop:
        """Return the event loop of the node.

        :raises WrongThread: this coroutine runs on another one
        """

    # --- commands ------------------------------------------------------------------------------

    async def propose(
        self,
        command: Command,
        *,
        timeout: float | None = None,  # noqa: ASYNC109 - it ends in an error, not a cancellation
    ) -> Result:
        """Replicate ``command``, apply it once on every member, and return the result of ``apply``.

        Any member can propose. While there is no leader, or a new one, the node repeats the
        proposal until the timeout. If the call is cancelled, the command may still be applied.

        :param timeout: in seconds; the default is ``Config.propose_timeout``
        :raises NoLeader: no leader was found in time; the command is not applied
        :raises OutcomeUnknown: no answer in time; it may be applied already, later or never
        :raises CommandFailed: ``apply`` raised an exception, on every member
        :raises ClusterVersionTooLow: a member cannot apply the command until it is updated
        :raises StateFailed: no member can apply the log, perhaps because of this command. It
            may be applied later
        :raises Overloaded: too much is pending; nothing was proposed
        :raises ProposalTooLarge: see ``Config.max_proposal_bytes``; nothing was proposed
        :raises TypeError: ``apply`` does not take this command; nothing was proposed
        :raises StorageFailed: this member stopped meanwhile; the outcome is unknown
        :raises StoppedMeanwhile: likewise, because the program stopped it
        :raises Stopped: this member does not run; nothing was proposed
        """
        # A future costs a third of an anyio.Event.
        answered: asyncio.Future[Outcome | RaftError] = self._running_loop().create_future()

        def done(answer: Outcome | RaftError) -> None:
            if not answered.done():  # It may be cancelled.
                answered.set_result(answer)

        driver = self._started()
        request = self._submit(driver, command, timeout, done)
        try:
            answer = await answered
        except asyncio.CancelledError:
            driver.forget(request)
            raise
        if isinstance(answer, RaftError):
            raise admin.add_advice(driver, answer)
        return self._machine.decode_result(answer)

    def submit(
        self,
        command: Command,
        done: Callable[[Result | RaftError], None],
        *,
        timeout: float | None = None,
    ) -> None:
        """Like ``propose``, with a callback instead of a task.

        ``done`` is called once, perhaps before this returns. What it raises is logged.

        :raises Overloaded, ProposalTooLarge, Stopped, TypeError: see ``propose``; ``done`` is not
            called
        """

        def answer(outcome: Outcome | RaftError) -> None:
            result: Result | RaftError
            if isinstance(outcome, RaftError):
                result = admin.add_advice(self._started(), outcome)
            else:
                try:
                    result = self._machine.decode_result(outcome)
                except CommandFailed as error:
                    result = error
            _call_logged("submit", done, result)

        self._submit(self._started(), command, timeout, answer)

    def _submit(
        self,
        driver: Driver,
        command: Command,
        timeout: float | None,
        done: Callable[[Outcome | RaftError], None],
    ) -> RequestId:
        if self._metrics is not None:
            done = self._metrics.proposing(done, self._clock)
        seconds = self.config.propose_timeout if timeout is None else timeout
        data = self._machine.encode_command(command)
        return driver.submit(data, seconds, done, self._machine.version_needed_by(command))

    def enqueue(
        self, command: Command, done: Callable[[Result | RaftError], None] | None = None
    ) -> QueuedCommand:
        """Store ``command``, and apply it once, as soon as there is a majority.

        It has no timeout. It survives a restart if the node has a ``queue``. Queued commands are
        applied in their order; ``driver.durable_queue`` explains how.

        :param done: called once, perhaps before this returns, when this member has applied the
            command, or with an error if it was refused: ``CommandFailed``,
            ``ClusterVersionTooLow``, or ``SessionExpired`` if nobody knows whether it was applied.
            Not called if the member stops before. What it raises is logged
        :raises Overloaded, ProposalTooLarge, Stopped, TypeError: see ``propose``
        :raises StorageFailed: the ``queue`` refused the command; it is not applied
        """
        driver = self._started()
        driver.require_running()
        item = self._queue.add(command, done)
        driver.propose_queued()
        return item

    @property
    def queued(self) -> tuple[QueuedCommand, ...]:
        """The commands of ``enqueue`` that wait or were refused, in order.

        Also those from before a restart: set their ``done`` to get their results.
        """
        self._started()
        return tuple(self._queue.commands.values())

    def discard(self, item: QueuedCommand) -> None:
        """Remove a refused command from ``queued``. One that waits stays."""
        self._started()
        self._queue.discard(item)

    # --- reads ---------------------------------------------------------------------------------

    async def read(
        self,
        query: Callable[[Any], T],
        *,
        timeout: float | None = None,  # noqa: ASYNC109 - it ends in an error, not a cancellation
    ) -> T:
        """Return ``query(state)`` for a state that is up to date (linearizable).

        The state contains every command that was acknowledged before this call, and everything that
        earlier reads have returned. Any member can read, also a learner. A read writes nothing: the
        leader confirms by a round of heartbeats that it still leads. Reads at the same time share
        it.

        :param query: called once. It must be quick and must not change the state. What it raises is
            raised here. Annotate its parameter to let a type checker check it
        :param timeout: in seconds; the default is ``Config.propose_timeout``
        :raises NoLeader: no leader confirmed the read in time
        :raises Overloaded: too many reads are pending
        :raises StateFailed: this member cannot apply an entry, so its state is out of date
        :raises StorageFailed, Stopped: this member does not run, or stopped meanwhile
        """
        answered: asyncio.Future[None] = self._running_loop().create_future()
        results: list[T] = []
        errors: list[Exception] = []

        def done(error: RaftError | None) -> None:
            if answered.done():
                return  # It was cancelled.
            if error is not None:
                errors.append(admin.add_advice(self._started(), error))
            else:
                try:
                    results.append(query(self._machine.state))
                except Exception as failure:  # noqa: BLE001 - the user's code
                    errors.append(failure)
            answered.set_result(None)

        read = self._read(timeout, done)
        try:
            await answered
        except asyncio.CancelledError:
            self._started().forget_read(read)
            raise
        if errors:
            raise errors[0]
        return results[0]

    def submit_read(self, done: Callable[[Any], None], *, timeout: float | None = None) -> None:
        """Like ``read``, with a callback instead of a task.

        ``done`` is called once, perhaps before this returns: with the state, which it must not
        change or keep, or with a ``RaftError``. What it raises is logged.

        :raises Overloaded, Stopped: see ``read``; ``done`` is not called
        """

        def answer(error: RaftError | None) -> None:
            state = self._machine.state
            result = state if error is None else admin.add_advice(self._started(), error)
            _call_logged("submit_read", done, result)

        self._read(timeout, answer)

    def _read(self, timeout: float | None, done: Callable[[RaftError | None], None]) -> PendingRead:
        driver = self._started()
        if self._metrics is not None:
            done = self._metrics.reading(done, self._clock)
        return driver.read(self.config.propose_timeout if timeout is None else timeout, done)


def _call_logged(name: str, callback: Callable[[T], None], argument: T) -> None:
    try:
        callback(argument)
    except Exception:  # noqa: BLE001 - the user's code; the member must not stop for it
        _log.exception("a callback of %s failed", name)
