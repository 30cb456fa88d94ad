"""The interface for a *host*: a program that runs members for other people's States.

`wraft.web` and `wraft.node` are hosts. An application needs nothing from this module.
"""

import logging
from collections.abc import Callable
from functools import partial
from operator import call
from typing import TYPE_CHECKING, Any, Final, Generic, Protocol, TypeVar, overload

from wraft.core._checks import check_flag, check_node_id, check_type, checked_timeout
from wraft.core._commands import Call, Outcome
from wraft.core._config import Advice
from wraft.core._driver import control
from wraft.core._driver.driver import Driver
from wraft.core._driver.requests.durable_queue import OwnerCheck, QueuedCommand
from wraft.core._driver.state.background import BackgroundRunner
from wraft.core._driver.state.entries import apply_to_copy
from wraft.core._journal.startup import prepare_bootstrap
from wraft.core._local_state.confirmed import ConfirmedState, confirmed_copy
from wraft.core._local_state.replica import LocalReplica
from wraft.core._state_machine import Contents, Timeline, Timer
from wraft.core._types import CLOSED, MAX_METADATA_BYTES, MAX_NAME
from wraft.core.errors import RaftError, StateFailed
from wraft.core.interfaces import Command_contra, HasApplyState, Result_co, S_co

if TYPE_CHECKING:
    from wraft.core._local_state.query_guard import QueryGuard

__all__ = [
    "CLOSED",
    "MAX_METADATA_BYTES",
    "MAX_NAME",
    "Advice",
    "BackgroundRunner",
    "Contents",
    "Host",
    "QueuedCommand",
    "Timeline",
    "Timer",
    "prepare_bootstrap",
]

C = TypeVar("C")
T = TypeVar("T")

_log: Final = logging.getLogger("wraft.core")


class _HostsApplyState(Protocol[Command_contra, Result_co]):
    @property
    def _replica(self) -> HasApplyState[Command_contra, Result_co]: ...


class Host(Generic[S_co]):
    """`Node.host`: callbacks instead of tasks, a durable queue, and copies of the state.

    Call these methods from the node's thread. Those that need the log raise `Stopped` if the node
    was never started.
    """

    def __init__(
        self,
        started: Callable[[], Driver],
        replica: LocalReplica[S_co],
        wall_clock: Callable[[], float],
        *,
        has_queue: bool,
    ) -> None:
        self.wall_clock = wall_clock
        """This member's own clock. Unlike `Node.now`, it can go backwards when corrected."""
        self.is_owner: OwnerCheck | None = None
        """If set before the node starts, this decides `Context.is_owner` for queued commands.

        It is called with the cluster's metadata whenever commands are sent, and overrides what
        `enqueue` has stored. A command may wait until the rights or the cluster have changed.
        """
        self._started = started
        self._replica = replica
        self._has_queue = has_queue

    def halt(self, error: RaftError) -> None:
        """Stop this member immediately, for example because its storage is gone.

        Its state remains readable. Pending commands fail with `OutcomeUnknown` and pending reads
        with `error`, whose message becomes `Status.error`. A member that has already stopped
        keeps its first error.

        :raises InvalidConfig: `error` is not a `RaftError`
        """
        check_type("error", error, RaftError, "a RaftError")
        self._started().halt(error)

    # --- callbacks instead of tasks ------------------------------------------------------------

    @overload
    def submit(
        self,
        command: Call[S_co, T],
        done: Callable[[T | RaftError], None],
        *,
        timeout: float | None = None,
    ) -> None: ...
    @overload
    def submit(
        self: _HostsApplyState[C, T],
        command: C,
        done: Callable[[T | RaftError], None],
        *,
        timeout: float | None = None,
    ) -> None: ...
    def submit(
        self, command: Any, done: Callable[[Any], None], *, timeout: float | None = None
    ) -> None:
        """Like `Node.propose`, with a callback.

        `done` is called once, possibly before this returns. Exceptions from it are logged.

        :raises Overloaded, TooLarge, StateFailed, Stopped, InvalidConfig: `done` is not called
        """
        driver = self._started()
        codec = driver.machine.codec

        def answer(outcome: Outcome | RaftError) -> None:
            result: object
            if isinstance(outcome, RaftError):
                result = driver.requests.explain(outcome)
            else:
                try:
                    result = codec.decode_outcome(outcome, command)
                except RaftError as error:
                    result = error
            _call_logged("submit", done, result)

        seconds = (
            driver.raft.config.propose_timeout if timeout is None else checked_timeout(timeout)
        )
        driver.submit(codec.encode_command(command), seconds, answer)

    def submit_read(
        self, done: Callable[[S_co | RaftError], None], *, timeout: float | None = None
    ) -> None:
        """Like `Node.read`, with a callback.

        `done` is called once, possibly before this returns, with either a `RaftError` or
        `Node.state`, which is not copied unless this member's libraries differ from its leader's.
        Exceptions from it are logged.

        :raises Overloaded, Stopped: `done` is not called
        """
        driver = self._started()

        def answer(replica: LocalReplica[S_co], error: RaftError | None) -> None:
            try:
                result = replica.state if error is None else driver.requests.explain(error)
            except StateFailed as failure:
                result = failure
            _call_logged("submit_read", done, result)

        driver.read(
            driver.raft.config.propose_timeout if timeout is None else checked_timeout(timeout),
            partial(answer, self._replica),
            lambda copy: answer(self._replica.of_copy(copy.machine), None),
        )

    # --- the queue -----------------------------------------------------------------------------

    @overload
    def enqueue(
        self,
        command: Call[S_co, T],
        done: Callable[[T | RaftError], None] | None = None,
        *,
        sender: str = "",
        is_owner: bool = False,
    ) -> QueuedCommand: ...
    @overload
    def enqueue(
        self: _HostsApplyState[C, T],
        command: C,
        done: Callable[[T | RaftError], None] | None = None,
        *,
        sender: str = "",
        is_owner: bool = False,
    ) -> QueuedCommand: ...
    def enqueue(
        self,
        command: Any,
        done: Callable[[Any], None] | None = None,
        *,
        sender: str = "",
        is_owner: bool = False,
    ) -> QueuedCommand:
        """Queue `command`, to be applied exactly once as soon as a majority is available.

        Queued commands have no timeout and are applied in order. If the
        node has a `queue`, they survive a restart, and the node accepts them even after it has
        halted, for example because its journal is full. They then wait for the next start.

        :param done: called once, possibly before this returns: with the result when this member has
            applied the command, or with `CommandFailed`, `ResultLost` or `OutcomeUnknown`.
            Not called if the member stops first. Its exceptions are logged
        :param sender: `Context.sender`, instead of this member's id; stored with the command
        :param is_owner: `Context.is_owner`; stored with the command
        :raises Overloaded, TooLarge, Stopped, InvalidConfig: see `Node.propose`
        :raises StorageFailed: the `queue` could not store the command; it is not applied
        :raises InvalidConfig: `sender` is too long, or `is_owner` is not a bool
        """
        check_flag("is_owner", is_owner)
        if sender:
            check_node_id(sender, "sender")
        driver = self._started()
        if not self._has_queue or self._replica.is_closed:
            driver.require_running()
        item = driver.requests.queue.add(command, done, sender, is_owner=is_owner)
        if driver.error is None:
            driver.propose_queued()
        return item

    @property
    def queued(self) -> tuple[QueuedCommand, ...]:
        """The commands from `enqueue` that are pending or were refused, in order.

        This includes commands from before a restart, unless replaying the stored log has applied
        them. Set their `done` to receive their results.
        """
        return self._started().requests.queue.outstanding()

    @property
    def revision(self) -> object:
        """An equal value means that nothing was applied, and that `queued` has at most grown."""
        driver = self._started()
        return driver.raft.applied_index, driver.requests.queue.revision

    def discard(self, item: QueuedCommand) -> None:
        """Remove a refused command from `queued`. Has no effect on a pending command."""
        self._started().requests.queue.discard(item)

    # --- copies of the state -------------------------------------------------------------------

    @property
    def contents(self) -> Contents:
        """A copy of the state with its timers and metadata, for `prepare_bootstrap`."""
        driver = self._started()
        self._replica.migrate()
        machine = driver.machine
        metadata = driver.audit.configuration.metadata_by_name
        return Contents(machine.programs.own.copy_state(), machine.timeline.copy(), metadata)

    @property
    def is_confirmed(self) -> bool:
        """Whether `contents` can be trusted to be what was acknowledged.

        This is also false while the latest commands await the confirmation of a leader that has
        other libraries, which `Status.state.error` does not report.
        """
        trust = self._started().trust
        return not (trust.why_no_snapshot() or trust.has_foreign_effects)

    def salvage(self) -> tuple[Contents, tuple[QueuedCommand, ...]]:
        """Return `contents` with the whole log applied, and the queued commands that it lacks.

        Use this before abandoning a journal: entries that this member does not know to be committed
        may have been acknowledged. It also works after an error has stopped the member.
        """
        driver = self._started()
        log = driver.raft.log
        applied = driver.raft.applied_index
        if driver.health.blocked is not None or not log.base_index <= applied < log.last_index:
            return self.contents, self.queued
        copy = apply_to_copy(log.slice(applied + 1, log.last_index + 1), driver.machine)
        pending = tuple(item for item in self.queued if item.outcome_in(copy.sessions) is None)
        metadata = driver.raft.configuration.metadata_by_name
        return Contents(copy.state, copy.timeline, metadata), pending

    # --- other people's queries, also during an update -----------------------------------------

    def query(
        self, query: Callable[[Any], T], call_slow: Callable[[Callable[[], Any]], Any] = call
    ) -> T:
        """Return `query(node.state)`, or the active release's answer if that has the same form.

        :param call_slow: calls the function that gets the state, if that may have to migrate it
        """
        return self._replica.query(query, call_slow)

    @property
    def may_show_state(self) -> bool:
        """Whether a query may be answered from the current state, after `Admin.confirm_leader`.

        Otherwise it has values that the leader, with other libraries or another Python, has yet to
        confirm: use `confirmed_state`.
        """
        return self._started().trust.is_confirmed

    async def confirmed_state(self, *, timeout: float | None = None) -> ConfirmedState | None:  # noqa: ASYNC109 - it ends in an error, not a cancellation
        """Make a linearizable read, and return a copy of the state that the leader has confirmed.

        Returns None if no copy was needed: check `may_show_state` again. Raises as `Node.read`.
        """
        copy = await confirmed_copy(self._started(), timeout)
        return copy and partial(self._replica.of_copy, copy.machine)

    @property
    def query_guard(self) -> QueryGuard:
        """Runs each `@query` that is not evidently read-only, and checks what it has done."""
        return self._replica.query_guard

    @property
    def active_state(self) -> Any:
        """The state of the release that applies the commands, which needs no migration."""
        return self._replica.active_state

    @property
    def is_own_release_current(self) -> bool:
        """Whether the cluster's latest configuration names the code that this member runs."""
        driver = self._started()
        own = driver.machine.programs.releases.own
        return own is not None and own == driver.raft.configuration.release

    def start_snapshot(self) -> bool:
        """Take a snapshot with `Environment.background`, and report it in `Status.log`.

        Returns False, having done nothing, if only `Admin.take_snapshot` can take one now.
        """
        return control.start_snapshot(self._started())

    def undo_changes(self) -> bool:
        """Undo any change that was made to the state outside a command. Return if there was one.

        It takes about as long as two snapshots.
        """
        return self._replica.undo_changes()


def _call_logged[T](name: str, callback: Callable[[T], None], argument: T) -> None:
    try:
        callback(argument)
    except Exception:  # noqa: BLE001 - the user's code; the member must not stop for it
        _log.exception("a callback of %s failed", name)
