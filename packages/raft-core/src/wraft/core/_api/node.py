"""`Node`, the main entry point: a cluster member that runs on an asyncio event loop."""

from __future__ import annotations

import asyncio
import logging
import time
from collections.abc import Awaitable, Callable, Coroutine, Iterable, Iterator
from contextlib import AsyncExitStack, contextmanager, suppress
from dataclasses import dataclass, field
from functools import cache, partial
from inspect import iscoroutine
from math import inf
from random import Random
from secrets import randbits, token_hex
from threading import get_ident
from traceback import walk_tb
from typing import TYPE_CHECKING, Any, Final, Generic, Protocol, Self, TypeVar, overload

import anyio
from msgspec.structs import replace

from wraft.core._api.admin import Admin
from wraft.core._api.reference_clock import ReferenceClock
from wraft.core._checks import (
    check_flag,
    check_methods,
    check_node_id,
    check_not_importing,
    check_optional,
    check_plain,
    check_type,
    checked_timeout,
)
from wraft.core._commands import (
    Call,
    Outcome,
    Query,
    QueryOf,
    as_query,
)
from wraft.core._concurrency.callbacks import finish, resolve
from wraft.core._concurrency.threads import NodeThread, running_loop, wrong_thread
from wraft.core._config import MAX_PROPOSAL_BYTES, STABLE, TRANSIENT, Advice, Config
from wraft.core._consensus.extensions.amnesia import recovery_warning
from wraft.core._consensus.extensions.keepers import is_uploading
from wraft.core._consensus.log import Restored
from wraft.core._consensus.raft import Raft
from wraft.core._driver import control, inbound, stopping
from wraft.core._driver.agreement.findings import CorruptState
from wraft.core._driver.assembly import Member, Ports
from wraft.core._driver.driver import Driver
from wraft.core._driver.health import StateHealth
from wraft.core._driver.peers.peers import NeededPeers
from wraft.core._driver.requests.durable_queue import DurableQueue
from wraft.core._driver.requests.proposals import Proposals
from wraft.core._driver.requests.reads import StateCopy
from wraft.core._driver.state.background import BackgroundRunner
from wraft.core._driver.trust import Trust
from wraft.core._driver.view import view_of
from wraft.core._journal.drafts import open_draft
from wraft.core._journal.startup import open_journal, record_start
from wraft.core._local_state.replica import LocalReplica
from wraft.core._observability.notifications import Notifications
from wraft.core._release import check_state
from wraft.core._state_machine import MAX_RESULT_BYTES, Observers, StateMachine
from wraft.core._types import ALL_MEMBERS, NodeId, Role, is_keeper
from wraft.core._values import copy_result
from wraft.core._wire.messages import MAX_DATAGRAM_BYTES
from wraft.core.errors import (
    CommandFailed,
    InvalidConfig,
    InvalidState,
    InvalidUse,
    RaftError,
    Stopped,
    StorageError,
    StorageFailed,
    TimedOut,
    TooLarge,
    TransportFailed,
)
from wraft.core.events import Event
from wraft.core.host import Host
from wraft.core.interfaces import (
    BoundedStorage,
    Command_contra,
    FencingTransport,
    HasApplyState,
    KeepingTransport,
    QueueStorage,
    Result_co,
    S_co,
    SelectiveTransport,
    SizedState,
    State,
    Storage,
    Transport,
)
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.core.status import Status, status_of_member

if TYPE_CHECKING:
    from wraft.core._local_state.checks import StateChecks

C = TypeVar("C")
T = TypeVar("T")

_log = logging.getLogger("wraft.core")

_MAX_CLIENT_NAME: Final = 100
_MIN_TIMEOUT: Final = 0.001
_MESSAGE_OVERHEAD: Final = 16 * 1024
"""The bytes that a message may need in addition to its commands, entries or results."""


@dataclass(frozen=True, kw_only=True)
class Environment:
    """The arguments of a `Node` that only tests and hosts, such as `wraft.node.Member`, pass.

    :param rng: randomizes timeouts; seed it in tests. Ids never come from it
    :param clock: a monotonic clock, in seconds. Timeouts depend on it, but safety does not
    :param wall_clock: seconds since 1970; supplies `Context.now` while this member is the leader
    :param reference_clock: returns a server's seconds since 1970, or None. A voter without keepers
        checks `wall_clock` against it, and if it is alone, waits up to 3 s for the first answer
    :param applying: shared memory holding two integers of format "Q": the index of the entry being
        applied, or 0, and a counter that grows between its commands. It lets another thread or
        process identify the entry if a command hangs or kills the process
    :param checks: detects nondeterminism in `state`; slow, so use it only in tests. By default, a
        draft has checks that log what they find
    :param advice: the remedies that error messages name
    :param background: without it, a member pauses for the snapshots and digests of a large state
    :raises InvalidConfig: an argument has the wrong type
    """

    rng: Random | None = None
    clock: Callable[[], float] = time.monotonic
    wall_clock: Callable[[], float] = time.time
    reference_clock: Callable[[], Awaitable[float | None]] | None = None
    applying: memoryview | None = None
    checks: StateChecks | None = None
    advice: Advice = field(default_factory=Advice)
    background: BackgroundRunner | None = None

    def __post_init__(self) -> None:
        check_type("rng", self.rng, Random | None, "a random.Random")
        check_type("clock", self.clock, Callable, "a function")
        check_type("wall_clock", self.wall_clock, Callable, "a function")
        if self.reference_clock is not None:
            check_type("reference_clock", self.reference_clock, Callable, "an async function")
        check_type("applying", self.applying, memoryview | None, "a memoryview")
        check_type("advice", self.advice, Advice, "an Advice")


class Node(Generic[S_co]):
    """A member of a cluster: `async with Node(...) as node: await node.propose(command)`.

    `Node(Tickets())` is a cluster of one, in memory, and a draft. A member of a larger cluster
    needs a `node_id`, a `storage` and a `transport`.

    A node needs asyncio, and belongs to the thread of one event loop; other threads use
    `blocking`. It runs until the `async with` block exits, or from `start` until `stop`.
    It cannot be restarted: create a new node, with a new state, for each start.

    :param state: a new State, which becomes this member's replica; see `state`
    :param node_id: this member's permanent id, which must match the journal. If it begins with a
        name, the member can replace one of that name that lost its storage (`name_of`). Without
        a `transport`, the default is the `node_id` attribute of the storage, or "local"
    :param storage: keeps the journal. Without a `transport`, the default is a `MemoryStorage`
    :param transport: connects to the other members. Without one, the node starts its own cluster
    :param draft: whether the cluster is a draft (`docs/how_to/drafts.md`), whose State can be
        edited without releases, and whose commands are checked, which is slow. This converts the
        real data of a sole member. The default is True only without `storage` and `transport`
    :param bootstrap: start a new cluster if the journal is empty. Only one member may ever do this;
        the others wait for a leader to add them. A service that restarts with the same arguments
        should call `Admin.bootstrap` at an operator's request instead, because after losing its
        storage it would start a second cluster
    :param queue: stores the commands of `Host.enqueue`, so that they survive a restart
    :param keep_corrupt: saves this member's state before a repair replaces it with the cluster's
        (`docs/explanation/corruption.md`). As long as it raises, the member keeps its state and
        serves no reads. By default, the corrupt state is discarded
    :param snapshot_on_exit: take a snapshot of a confirmed state when the block exits, so that the
        next start does not replay the log with changed code. An upload to a keeper gets
        `Config.storage_timeout` to finish first, or else keeps its snapshot for the next start.
        The default is True, except for a real member whose storage is volatile
    :param environment: clocks, randomness and checks, for tests and hosts
    :raises InvalidConfig: an argument has the wrong type, or `transport` cannot carry messages as
        large as `config` allows
    :raises InvalidState: `state` is unusable, for example because a command lacks annotations.
        The message lists all problems
    """

    _owner: asyncio.Task[Any] | None = None
    """The task that started the node. An event loop refers to its tasks only weakly, so one that
    waits forever in the `async with` block would otherwise be collected, and stop the member."""
    _reference: ReferenceClock | None = None

    def __init__(
        self,
        state: S_co,
        *,
        node_id: NodeId | None = None,
        storage: Storage | None = None,
        transport: Transport | None = None,
        draft: bool | None = None,
        config: Config | None = None,
        bootstrap: bool = False,
        queue: QueueStorage | None = None,
        keep_corrupt: Callable[[CorruptState], None] = lambda _state: None,
        snapshot_on_exit: bool | None = None,
        environment: Environment | None = None,
    ) -> None:
        check_type("draft", draft, bool | None, "True, False or None")
        check_type("snapshot_on_exit", snapshot_on_exit, bool | None, "True, False or None")
        check_flag("bootstrap", bootstrap)
        if transport is None:
            draft = storage is None if draft is None else draft
            node_id = getattr(storage, "node_id", "local") if node_id is None else node_id
            storage = MemoryStorage() if storage is None else storage
            transport, bootstrap = MemoryNetwork().transport(), True
        if storage is None or node_id is None:
            raise InvalidConfig(
                "a node with a transport also needs a storage and a node_id, because it must "
                "remember its votes. To store nothing, pass MemoryStorage() and a new random id"
            )
        _check_parts(state, node_id, storage, transport)
        check_type("config", config, Config | None, "a Config")
        if queue is not None:
            check_methods("queue", queue, ("items", "__setitem__", "__delitem__"))
        check_type("environment", environment, Environment | None, "an Environment")
        environment = environment or Environment()
        check_type("keep_corrupt", keep_corrupt, Callable, "a function")
        self.config = _with_defaults(config or Config(), storage, transport)
        self.node_id = node_id
        _check_max_payload(self.config, transport.max_payload)
        observers = Observers(
            on_failed=partial(_log_failure, set()), applying=environment.applying or [0, 0]
        )
        self._machine = _make_machine(
            state,
            observers,
            environment.checks,
            is_draft=bool(draft),
            is_lazy=not self.config.switch_immediately,
        )
        self._programs = self._machine.programs
        self._programs.data_directory = environment.advice.data_directory
        self._health = StateHealth()
        self._storage = storage
        self._transport = transport
        self._bootstrap = bootstrap
        self._queue_storage: QueueStorage = {} if queue is None else queue
        self._keep_corrupt = keep_corrupt
        if snapshot_on_exit is None:
            snapshot_on_exit = bool(draft or not self.config.is_volatile)
        self._snapshot_on_exit = snapshot_on_exit
        self._rng = Random() if environment.rng is None else _SeededTimeouts(environment.rng)
        self._clock = environment.clock
        self._environment = environment
        self._notifications = Notifications(observers)
        self._replica = LocalReplica(
            state, self._machine, self._health, self._clock, self._notifications.on_state_replaced
        )
        self.admin = Admin(self.config, self._started, self._running_loop, self.read, self._replica)
        """Administrative operations, such as membership changes and leadership transfer."""
        self.host = Host(
            self._started, self._replica, environment.wall_clock, has_queue=queue is not None
        )
        """What a program that runs members for others needs, such as `wraft.web`."""
        self._driver: Driver | None = None
        self._thread: NodeThread | None = None
        self._thread_ident = 0
        self._timer = _Timer()
        self._disconnecting: asyncio.Future[None] | None = None
        self._starting_or_stopping = asyncio.Lock()
        self._is_stopped = False
        self._exit = AsyncExitStack()

    # --- start and stop ------------------------------------------------------------------------

    async def __aenter__(self) -> Self:
        """Call `start`, and return this node."""
        await self.start()
        self._owner = asyncio.current_task()
        return self

    async def __aexit__(self, *_: object) -> None:
        """Call `stop`."""
        await self.stop()

    async def start(self) -> None:
        """Load the journal, connect, and take part in the cluster until `stop`.

        Prefer `async with`. This is for code that has no enclosing block, such as a notebook or
        a page's script. The node continues after the calling task has ended.

        :raises StorageError: the journal is unusable and was left unchanged; see
            `JournalDamaged`, `WrongJournal` and `StorageFailed`
        :raises UnsupportedVersion: a later version wrote the journal, or a draft's data no longer
            fits its State
        :raises InvalidState: the State must be released first, or lacks its `_releases` folder
        :raises WrongApp: the journal belongs to another app, or only it or this node is a draft
        :raises Superseded: another copy of this journal has been used
        :raises TransportFailed: the transport cannot start
        :raises InvalidConfig: the storage breaks its contract; the message says how
        :raises InvalidUse: the event loop is not asyncio's
        :raises Stopped: this node has already been started
        """
        running_loop()
        async with self._starting_or_stopping:
            if self._driver is not None:
                raise Stopped("a node cannot be restarted: create a new one, with a new state")
            check_not_importing("member")
            with self._warning_if_slow(self._why_not_started):
                await self._start()

    def _why_not_started(self) -> str:
        if self._driver is None:
            return "its storage has not returned from load, or has not called done for a write"
        return "its transport has not returned from start, which must not wait for peers"

    @contextmanager
    def _warning_if_slow(self, reason: Callable[[], str]) -> Iterator[None]:
        """A slow disk or a frozen page may still recover, so this does not give up."""
        seconds = self.config.storage_timeout

        def warn() -> None:
            _log.warning("member %s has waited %g s: %s", self.node_id, seconds, reason())

        warning = asyncio.get_running_loop().call_later(seconds, warn)
        try:
            yield
        finally:
            warning.cancel()

    async def _start(self) -> None:
        self._thread = NodeThread()
        self._thread_ident = self._thread.ident
        self._replica.start(self._thread)
        async with AsyncExitStack() as stack:
            stack.push_async_callback(self._close_storage)
            releases, is_volatile = self._programs.releases, bool(self.config.is_volatile)
            restored = await open_journal(
                self._storage,
                self.node_id,
                bootstrap=self._bootstrap,
                cluster=token_hex(8),
                app=releases.app,
                release=releases.pinned,
                check_release=partial(
                    releases.require_number,
                    is_volatile=is_volatile,
                    data_directory=self._environment.advice.data_directory,
                ),
                check_bootstrap=partial(releases.require_releasable, is_volatile=is_volatile),
            )
            if releases.is_draft:
                await open_draft(self._storage, restored, self._machine, self.config)
                _log.info(
                    "member %s runs as a draft: edits to its State are not checked", self.node_id
                )
            refused = None
            if isinstance(self._transport, FencingTransport):
                refused = await record_start(self._storage, restored, token_hex(8))
            driver = self._driver = self._make_driver(restored)
            if isinstance(self._transport, FencingTransport) and refused is None:
                number = restored.incarnation.start
                nonces = restored.incarnation.nonces
                self._transport.set_incarnation(number, nonces, driver.on_superseded)
            self._notifications.start(driver)
            # The transport may call back, and so set the timer, even if its start fails.
            stack.push_async_callback(self._halt_and_disconnect, driver)
            if refused is None:
                await self._start_transport(driver)
            self._exit = stack.pop_all()
        driver.tick()
        if refused is not None:
            driver.halt(refused)

    async def stop(self) -> None:
        """Stop the member, if it is running. Its state stays readable.

        Cancellation is deferred until the storage and transport are closed.

        A leader first records the effect of its last commands in the log, and one that has just
        been deposed waits for its successor to do so. That takes at most four election timeouts.
        If another voter is connected, a leader then transfers leadership, which takes at most one.
        """
        if self._thread is not None and self._thread.loop.is_closed():
            return  # The task is being garbage-collected, so nothing can be awaited.
        async with self._starting_or_stopping:
            if self._driver is None or self._is_stopped:
                return
            self._started()  # It checks the thread.
            self._is_stopped = True
            try:
                if self._programs.own.mirror is not None and self._health.blocked is None:
                    self._programs.own.mirror.check()
                await self._transfer_before_stop()
            finally:
                self._owner = None
                await self._exit.aclose()

    # --- commands ------------------------------------------------------------------------------

    @overload
    async def propose(self, command: Call[S_co, T], *, timeout: float | None = None) -> T: ...
    @overload
    async def propose(
        self: HasApplyState[C, T], command: C, *, timeout: float | None = None
    ) -> T: ...
    async def propose(self, command: Any, *, timeout: float | None = None) -> Any:
        """Replicate `command`, apply it exactly once on every member, and return its result.

        Any member can propose. If there is no leader or the leader changes, the node retries until
        the timeout. If the call is cancelled, the command may still be applied.

        :param timeout: in seconds; the default is `Config.propose_timeout`
        :raises NoLeader: no leader was found in time, or the cluster did not switch in time to the
            release that the command needs; the command is not applied
        :raises OutcomeUnknown: the call timed out, this member stopped, or no member can apply the
            log; the command may have been applied, or may be applied later
        :raises ResultLost: the command was applied, so do not repeat it, but its result is missing
        :raises Refused: the State refused the command and is unchanged
        :raises CommandFailed: the command raised an exception, on every member
        :raises Overloaded: too many requests are pending; nothing was proposed
        :raises TooLarge: the encoded command exceeds 256 KiB; nothing was proposed
        :raises InvalidConfig: the State does not accept this command, or an argument would not
            arrive unchanged; nothing was proposed
        :raises StateFailed: this member's replay differed, or it is the only member and cannot
            apply the log; nothing was proposed
        :raises Stopped: this member is not running; nothing was proposed
        """
        # A future costs a third of an anyio.Event.
        answered: asyncio.Future[Outcome | RaftError] = self._running_loop().create_future()

        def done(answer: Outcome | RaftError) -> None:
            if not answered.done():
                answered.set_result(answer)

        driver = self._started()
        seconds = self.config.propose_timeout if timeout is None else checked_timeout(timeout)
        request = driver.submit(self._machine.codec.encode_command(command), seconds, done)
        try:
            answer = await answered
        except asyncio.CancelledError:
            driver.requests.proposals.forget(request)
            raise
        if isinstance(answer, RaftError):
            raise driver.requests.explain(answer)
        return self._machine.codec.decode_outcome(answer, command)

    @overload
    async def propose_many(
        self,
        commands: Iterable[Call[S_co, T]],
        *,
        timeout: float | None = None,
        client: str | None = None,
    ) -> list[T | RaftError]: ...
    @overload
    async def propose_many(
        self: HasApplyState[C, T],
        commands: Iterable[C],
        *,
        timeout: float | None = None,
        client: str | None = None,
    ) -> list[T | RaftError]: ...
    async def propose_many(
        self, commands: Iterable[Any], *, timeout: float | None = None, client: str | None = None
    ) -> list[Any]:
        """Replicate `commands` in one log entry, and return a result or an error for each.

        This is cheaper than one task per command. Every member applies the commands exactly once
        and in order, with no other proposal in between. They are not a transaction: if one fails,
        the list contains its `Refused` or `CommandFailed`, and the others are still applied.

        An exception from this call applies to the whole batch; see `propose`. After
        `OutcomeUnknown` or a cancellation, either all of the commands reach the log or none do.

        :param timeout: in seconds, for the whole batch; the default is `Config.propose_timeout`
        :param client: the name, up to 100 characters, of a non-member on whose behalf to propose.
            `Context.sender` is then "client:" followed by this name
        :raises TooLarge: the batch exceeds 256 KiB (counting 5 extra bytes per command) or 16,384
            commands; nothing was proposed
        """
        check_type("commands", commands, Iterable, "a list of commands")
        check_type("client", client, str | None, "a string")
        if client is not None and len(client) > _MAX_CLIENT_NAME:
            raise InvalidConfig(
                f"client has {len(client)} characters, the limit is {_MAX_CLIENT_NAME}"
            )
        driver = self._started()
        machine = self._machine
        commands = tuple(commands)
        answered: asyncio.Future[list[Outcome] | RaftError] = self._running_loop().create_future()
        requests = driver.submit_many(
            [machine.codec.encode_command(command) for command in commands],
            self.config.propose_timeout if timeout is None else checked_timeout(timeout),
            partial(resolve, answered),
            "" if client is None else f"client:{client}",
        )
        try:
            answer = await answered
        except asyncio.CancelledError:
            driver.requests.proposals.forget(*requests)
            raise
        if isinstance(answer, RaftError):
            raise driver.requests.explain(answer)
        return list(map(machine.codec.result_or_error, answer, commands, strict=False))

    # --- reads ---------------------------------------------------------------------------------

    @overload
    async def read(self, query: Callable[[S_co], T], *, timeout: float | None = None) -> T: ...
    @overload
    async def read(self, query: QueryOf[S_co, T], *, timeout: float | None = None) -> T: ...
    async def read(self, query: Any, *, timeout: float | None = None) -> Any:
        """Perform a linearizable read: return `query(state)` for an up-to-date state.

        The state reflects every command that was acknowledged before this call, and everything that
        earlier reads have seen. Any member can read, including learners. Nothing is written: the
        leader confirms its leadership with a round of heartbeats, which concurrent reads share.
        If this member's libraries or Python differ from the leader's, the read also waits until the
        leader has confirmed the state that it sees.

        :param query: a `@query`, or any function of `state`. It must be fast, and its
            exceptions propagate. You get a deep copy of its result, so select only what you need
        :param timeout: in seconds; the default is `Config.propose_timeout`
        :raises NoLeader: no leader confirmed the read in time
        :raises Overloaded: too many reads are pending
        :raises QueryFailed: the `@query` modifies the State. Its change is undone
        :raises StateFailed: this member's state is stale because it cannot apply an entry, or
            differs from the cluster's (`Status.comparison`)
        :raises StorageFailed, Stopped: this member is not running, or stopped during the read
        """
        answered: asyncio.Future[None] = self._running_loop().create_future()
        query = as_query(query)
        if not callable(query) and query is not None:
            raise InvalidConfig(f"query is {query!r:.200}, but must be a @query or a function")
        seconds = self.config.propose_timeout if timeout is None else checked_timeout(timeout)
        if isinstance(query, Query) and self._replica.query_guard.is_needed_for(
            type(query).__name__
        ):
            return await self._read_guarded(query, seconds)
        results: list[Any] = []
        errors: list[Exception] = []

        def done(replica: LocalReplica[S_co], error: RaftError | None) -> None:
            if answered.done():
                return  # It was cancelled.
            if error is not None:
                errors.append(self._started().requests.explain(error))
            elif query is not None:  # `Admin.confirm_leader` needs no state, and so no migration.
                try:
                    results.append(self._machine.codec.run(_evaluate, replica, query))
                except Exception as failure:  # noqa: BLE001 - the user's code
                    errors.append(failure)
            answered.set_result(None)

        def on_copy(copy: StateCopy) -> None:
            done(self._replica.of_copy(copy.machine), None)

        answer = partial(done, self._replica)
        read = self._started().read(seconds, answer, None if query is None else on_copy)
        try:
            await answered
        except asyncio.CancelledError:
            self._started().requests.reads.forget(read)
            raise
        if errors:
            raise errors[0]
        return results[0] if results else None

    async def _read_guarded(self, query: Query[Any, Any], seconds: float) -> object:
        """Run a query in its turn, by which time unconfirmed commands may have been applied."""
        run, guard = partial(self._machine.codec.run, _evaluate), self._replica.query_guard
        name, deadline = type(query).__name__, self._clock() + seconds

        def work() -> list[object]:
            return [run(self._replica, query)] if self.host.may_show_state else []

        await self.admin.confirm_leader(timeout=seconds)
        while not (results := await guard.run(name, work, "", deadline - self._clock())):
            seconds = max(deadline - self._clock(), _MIN_TIMEOUT)
            if state := await self.host.confirmed_state(timeout=seconds):
                return run(state(is_private=True), query)
        return results[0]

    # --- state and status ----------------------------------------------------------------------

    @property
    def state(self) -> S_co:
        """This member's replica, which each command changes. It may be stale: see `read`.

        It mirrors a private State, from which all results, snapshots and backups are made. If you
        modify it, the node undoes that and reports it in `Status.state.undone_change`: for a
        small state at the next access, and otherwise within a second per megabyte.

        Until the cluster switches to this member's release, each access after a change migrates the
        whole state. A `@query` that the active release has avoids this cost.

        :raises StateFailed: that migration has failed
        """
        return self._replica.state

    def now(self) -> float:
        """Estimate the `Context.now` of a command that is proposed now.

        This is the member's wall clock, corrected if its peers disagree by more than 10 seconds.
        If the log is ahead of that, time is counted from the latest applied entry.

        :raises Stopped: this node was never started
        """
        return self._started().parts.log_clock.stamp(self._clock()) / 1e6

    def status(self) -> Status:
        """Return this member's view of the cluster.

        :raises Stopped: it was never started
        """
        return status_of_member(view_of(self._started()))

    async def wait(
        self, condition: Callable[[Status], object], *, timeout: float | None = None
    ) -> Status:
        """Wait until `condition(status)` is true, and return that status.

        For example, `await node.wait(lambda status: status.fault_tolerance > 0)`. The condition
        is checked immediately and after every change, so it may also look at `state`. It can
        miss a change that is undone before the waiting task runs.

        :param timeout: in seconds; by default, there is no limit
        :raises TimedOut: the message names the cause if the cluster is unavailable
        :raises Stopped: this member is not running, and the condition is false
        """
        check_type("condition", condition, Callable, "a function")
        if timeout is not None:
            checked_timeout(timeout)
        self._running_loop()
        driver = self._started()
        changed = asyncio.Event()
        unsubscribe = self._notifications.observe_steps(changed.set)
        try:
            with anyio.move_on_after(timeout):
                while not _holds(condition, status := self.status()):
                    if driver.error is not None:
                        raise Stopped(f"cannot wait: {driver.error}")
                    await changed.wait()
                    changed.clear()
                return status
        finally:
            unsubscribe()
        cause = driver.requests.why_unavailable()
        reason = f"the condition is still false after {timeout:g} s"
        raise TimedOut(reason if cause is None else f"{reason}; {cause}")

    def observe_applied(self, callback: Callable[[Any, Any], None]) -> Callable[[], None]:
        """Call `callback(command, result)` after each command that this member applies.

        After a restart, it is called again for the commands since the last snapshot. Commands of an
        earlier release pass through `migrate_command`. Both arguments are copies, and its
        exceptions are logged. Returns a function that unsubscribes.
        """
        return self._notifications.observe_applied(callback)

    def observe_state(self, callback: Callable[[], None]) -> Callable[[], None]:
        """Call `callback()` when the state changes, once per batch of applied commands.

        Unlike `observe_applied`, it is also called when a snapshot replaces the state. Returns a
        function that unsubscribes.
        """
        return self._notifications.observe_state(callback)

    def observe_status(self, callback: Callable[[Status], None]) -> Callable[[], None]:
        """Call `callback(status)` when the status changes significantly.

        That covers the role, leader, term, members, connections, error, recovering or corrupt
        members, the quota alarm, and `Admin.metadata`. Returns a function that unsubscribes.
        """
        return self._notifications.observe_status(callback)

    def observe_events(self, callback: Callable[[Event], None]) -> Callable[[], None]:
        """Call `callback(event)` with each event from now on (`wraft.core.events`).

        Returns a function that unsubscribes.
        """
        return self._notifications.observe_events(callback)

    # --- messages that are not replicated ------------------------------------------------------

    def send_message(self, data: bytes, to: NodeId | None = None) -> None:
        """Send unreplicated data to other members, such as the position of the user's cursor.

        Messages are neither stored nor retried: they arrive at most once, and possibly out of
        order. They need no majority, and reach every voter or learner that is connected to this
        member or to the leader.

        Sending is limited to 400 sends and 256 KiB per second, counting each receiver. Beyond that,
        messages are buffered and sent in batches. If the buffer exceeds 256 messages or 64 KiB, the
        oldest are dropped.

        :param data: at most 16 KiB
        :param to: the id of another member, or None for all other members
        :raises TooLarge: nothing was sent
        :raises InvalidConfig: `data` is not bytes, or `to` is not the id of another member
        :raises Stopped: this member is not running
        """
        check_type("data", data, bytes, "bytes")
        if to is not None:
            check_node_id(to, "to")
        if to == self.node_id:
            raise InvalidConfig(f"to is {to!r}, but must be another member")
        if len(data) > MAX_DATAGRAM_BYTES:
            raise TooLarge(
                f"the message has {len(data)} bytes, but the limit is {MAX_DATAGRAM_BYTES}"
            )
        driver = self._started()
        if driver.error is not None:
            raise Stopped(f"this member cannot send messages: {driver.error}")
        driver.send_datagram(data, to or ALL_MEMBERS)

    def observe_messages(self, callback: Callable[[NodeId, bytes], None]) -> Callable[[], None]:
        """Call `callback(sender, data)` with each message that another member sends to this one.

        Exceptions from it are logged. Returns a function that unsubscribes.
        """
        return self._notifications.observe_messages(callback)

    # --- other threads -------------------------------------------------------------------------

    def blocking(self) -> BlockingNode[S_co]:
        """Return a blocking API for other threads: `node.blocking().propose(command)`.

        :raises Stopped: this node was never started
        """
        if self._thread is None:
            raise Stopped(
                "this node is not started: use it in an async with block, or await start()"
            )
        return BlockingNode(self, self._thread)

    # --- the driver, the transport and the event loop ------------------------------------------

    def _make_driver(self, restored: Restored) -> Driver:
        config = self.config
        proposals = Proposals(
            config,
            f"{self._rng.getrandbits(64):016x}",
            first=self._rng.getrandbits(47),
            sender=self.node_id,
            converter=self._programs.own.converter,
        )
        raft = Raft(
            config,
            restored,
            rng=self._rng,
            now=self._clock(),
            app=self._programs.releases.app,
            release=self._programs.releases.pinned,
        )
        if raft.amnesia.recovering or raft.amnesia.recovered_alone:
            _log.warning("member %s %s", self.node_id, recovery_warning(raft))
        trust = Trust(raft, self._machine, self._health)
        queue = DurableQueue(
            self._queue_storage,
            self._machine,
            trust,
            config,
            client=token_hex(8),
            first=randbits(47),
            sender=self.node_id,
            is_owner=self.host.is_owner,
        )
        member = Member(
            restored=restored,
            raft=raft,
            machine=self._machine,
            trust=trust,
            proposals=proposals,
            queue=queue,
        )
        return Driver(member, self._ports())

    def _ports(self) -> Ports:
        if (read := self._environment.reference_clock) is not None:
            self._reference = ReferenceClock(read, self._started)
        return Ports(
            storage=self._storage,
            send=self._transport.send,
            clock=self._clock,
            wall_clock=self.host.wall_clock,
            ask_reference=None if self._reference is None else self._reference.ask,
            pumped=self._on_pumped,
            on_datagram=self._notifications.on_datagram,
            on_needed_peers=_peer_chooser(self._transport),
            keep_corrupt=self._keep_corrupt,
            current_thread=get_ident,
            on_other_thread=self._halt_from_other_thread,
            advice=self._environment.advice,
            background=self._environment.background,
        )

    async def _start_transport(self, driver: Driver) -> None:
        try:
            if isinstance(self._transport, KeepingTransport):
                self._transport.observe_limits(driver.on_keeper_limit)
            await self._transport.start(
                self.node_id,
                partial(inbound.deliver, driver),
                partial(inbound.peers_changed, driver),
            )
        except RaftError:
            raise
        except Exception as error:
            reason = error.strerror if isinstance(error, OSError) else None
            raise TransportFailed(reason or str(error) or repr(error)) from error

    def _halt_from_other_thread(self, callback: str) -> None:
        error = (StorageFailed if callback == "done" else TransportFailed)(wrong_thread(callback))

        def halt() -> None:
            driver = self._started()
            if driver.error is None:
                _log.error("member %s stops: %s", self.node_id, error)
                driver.halt(error)

        if self._thread is not None:
            with suppress(RuntimeError):  # The event loop has closed.
                self._thread.loop.call_soon_threadsafe(halt)

    async def _transfer_before_stop(self) -> None:
        driver = self._started()
        try:
            stopping.close_term(driver)
            with suppress(TimedOut, Stopped):
                seconds = stopping.closing_timeout(driver)
                await self.wait(lambda _: stopping.is_term_closed(driver), timeout=seconds)
            with anyio.move_on_after(self.config.storage_timeout):
                while self._snapshot_on_exit and is_uploading(driver.raft):  # noqa: ASYNC110 - rare
                    await anyio.sleep(self.config.heartbeat_interval)
            if driver.error is None and driver.raft.role is Role.LEADER:
                seconds = self.config.election_timeout
                await self.admin.transfer_leadership(by="its shutdown", timeout=seconds)
        except RaftError as error:
            _log.info("member %s does not transfer its leadership: %s", self.node_id, error)
        finally:
            self._snapshot_on_exit &= not is_uploading(driver.raft)
            self.admin.step_down()
            if self._snapshot_on_exit:
                control.request_snapshot(driver)

    async def _halt_and_disconnect(self, driver: Driver) -> None:
        self._replica.close()
        if self._reference is not None:
            self._reference.cancel()
        driver.halt(Stopped("this node was stopped"))
        await finish(self._disconnect())

    def _disconnect(self) -> asyncio.Future[None]:
        if self._disconnecting is None:
            self._disconnecting = asyncio.ensure_future(
                self._shut_down("its transport's stop", self._transport.stop, TransportFailed)
            )
        return self._disconnecting

    async def _close_storage(self) -> None:
        closing = self._shut_down("its storage's close", self._storage.close, StorageError)
        await finish(asyncio.ensure_future(closing))

    async def _shut_down(
        self, name: str, method: Callable[[], Awaitable[None]], failure: type[RaftError]
    ) -> None:
        try:
            with self._warning_if_slow(lambda: f"{name} has not returned"):
                await method()
        except RaftError:
            raise
        except Exception as error:
            raise failure(f"member {self.node_id}: {name} raised {error!r}") from error

    def _on_pumped(self) -> None:
        driver = self._driver or self._started()
        if driver.deadline < self._timer.time:
            self._timer.set(driver)
        elif driver.error is not None:
            self._timer.cancel()
            self._replica.stop_checking()
            self._disconnect()  # Let the peers see immediately that this member has stopped.
        if self._notifications.is_active:
            self._notifications.notify(driver)

    def _started(self) -> Driver:
        """Return the driver.

        :raises Stopped: this node was never started
        :raises InvalidUse: this is not the thread of the node
        """
        driver = self._driver
        if driver is None:
            raise Stopped(
                "this node is not started: use it in an async with block, or await start()"
            )
        if get_ident() != self._thread_ident and self._is_loop_running():
            raise InvalidUse("another thread runs this node: call `node.blocking()` instead")
        return driver

    def _is_loop_running(self) -> bool:
        return self._thread is not None and self._thread.loop.is_running()

    def _running_loop(self) -> asyncio.AbstractEventLoop:
        """Return the node's event loop.

        :raises InvalidUse: this coroutine runs on another one
        """
        loop = asyncio.get_running_loop()
        thread = self._thread
        if thread is not None and loop is not thread.loop:
            raise InvalidUse("another event loop runs this node: call `node.blocking()` instead")
        return loop


class _WrapsApplyState(Protocol[Command_contra, Result_co]):
    @property
    def _node(self) -> HasApplyState[Command_contra, Result_co]: ...


class BlockingNode(Generic[S_co]):
    """A thread-safe, blocking interface to a `Node`, returned by `Node.blocking`.

    Each call runs in the node's thread, and continues there if the calling thread is interrupted.
    It raises the same exceptions as the method of `Node`, as well as:

    :raises InvalidUse: called from the node's own thread, which would deadlock
    :raises Stopped: the node's event loop has ended, or the node belongs to the parent of this
        forked process; nothing was done
    :raises OutcomeUnknown: the event loop ended during the call
    """

    def __init__(self, node: Node[S_co], thread: NodeThread) -> None:
        self._node = node
        self._thread = thread

    @overload
    def propose(self, command: Call[S_co, T], *, timeout: float | None = None) -> T: ...
    @overload
    def propose(self: _WrapsApplyState[C, T], command: C, *, timeout: float | None = None) -> T: ...
    def propose(self, command: Any, *, timeout: float | None = None) -> Any:
        """Replicate `command` and return its result. See `Node.propose`."""
        return self._thread.run(lambda: self._node.propose(command, timeout=timeout))

    @overload
    def read(self, query: Callable[[S_co], T], *, timeout: float | None = None) -> T: ...
    @overload
    def read(self, query: QueryOf[S_co, T], *, timeout: float | None = None) -> T: ...
    def read(self, query: Any, *, timeout: float | None = None) -> Any:
        """Return a copy of `query(state)`, which runs in the node's thread. See `Node.read`."""
        return self._thread.run(lambda: self._node.read(query, timeout=timeout))

    def status(self) -> Status:
        """Return this member's view of the cluster. See `Node.status`."""

        async def status() -> Status:
            return self._node.status()

        return self._thread.run(status)

    def call(self, start: Callable[[], Coroutine[Any, Any, T]]) -> T:
        """Await `start()` in the node's thread, and return its result.

        Use it for other methods of `Node`: `call(lambda: node.propose_many(commands))`.
        """
        return self._thread.run(start)


class _Timer:
    """Ticks a driver at its deadline.

    Most deadlines are postponed before they are reached, so call `set` only if the driver's
    deadline is earlier than `time`, when the timer next fires.
    """

    def __init__(self) -> None:
        self.time = inf
        self._handle: asyncio.Handle | None = None

    def set(self, driver: Driver) -> None:
        self.cancel()
        self.time = driver.deadline
        delay = driver.deadline - driver.clock()
        loop = asyncio.get_running_loop()
        if delay > 0:
            self._handle = loop.call_later(delay, self._fire, driver)
        else:
            self._handle = loop.call_soon(self._fire, driver)

    def cancel(self) -> None:
        if self._handle is not None:
            self._handle.cancel()

    def _fire(self, driver: Driver) -> None:
        self._handle = None
        self.time = inf
        if driver.deadline > driver.clock():
            self.set(driver)
        else:
            driver.tick()


class _SeededTimeouts(Random):
    """Draws timeouts from a test's generator, but never the bits that identify a request or a term.

    With the same seed, a restarted member would take the answers to earlier requests for new ones.
    """

    def __init__(self, timeouts: Random) -> None:
        super().__init__()
        self._timeouts = timeouts

    def random(self) -> float:
        return self._timeouts.random()


def _evaluate(replica: LocalReplica[Any], query: Callable[[Any], object]) -> object:
    return copy_result(replica.query(query))


def _holds(condition: Callable[[Status], object], status: Status) -> bool:
    result = condition(status)
    if iscoroutine(result):  # It would always count as true.
        result.close()
        raise InvalidConfig("condition is async, but must be a plain function")
    return bool(result)


def _peer_chooser(transport: Transport) -> Callable[[NeededPeers], None] | None:
    if not isinstance(transport, SelectiveTransport):
        return None
    return lambda peers: transport.choose_peers(peers.needed, accept_others=peers.accept_others)


def _check_parts(state: State, node_id: NodeId, storage: Storage, transport: Transport) -> None:
    check_node_id(node_id)
    if is_keeper(node_id):
        raise InvalidConfig(f"node_id is {node_id!r}, but that prefix is reserved for keepers")
    check_methods("storage", storage, ("load", "append", "checkpoint", "close"))
    check_methods("transport", transport, ("start", "send", "stop"))
    check_plain("storage", storage, ("append", "checkpoint", "drop_last"))
    check_plain("storage", storage, ("free_space", "can_store_checkpoint"))
    check_plain(
        "transport", transport, ("send", "set_incarnation", "choose_peers", "observe_limits")
    )
    check_type("transport.max_payload", getattr(transport, "max_payload", None), int, "an int")
    check_optional("state", state, SizedState)
    check_optional("storage", storage, BoundedStorage)
    check_optional("transport", transport, FencingTransport, SelectiveTransport)


def _with_defaults(config: Config, storage: Storage, transport: Transport) -> Config:
    """Fill in the settings whose defaults depend on what the parts declare."""
    if config.is_volatile is None:
        config = replace(config, is_volatile=bool(getattr(storage, "is_volatile", False)))
    if config.voter_priority is None:
        is_transient = any(getattr(part, "is_transient", False) for part in (storage, transport))
        config = replace(config, voter_priority=TRANSIENT if is_transient else STABLE)
    return config


def _make_machine(
    state: State,
    observers: Observers,
    checks: StateChecks | None,
    *,
    is_draft: bool,
    is_lazy: bool,
) -> StateMachine:
    """Check a State, and create its state machine.

    :raises InvalidState: the state is unusable
    """
    try:
        check_state(state, is_draft=is_draft)
    except InvalidState as error:
        raise error.with_traceback(None) from None  # The message names the author's lines.
    if is_draft and checks is None:
        from wraft.core._local_state.checks import StateChecks  # noqa: PLC0415 - not for production

        checks = StateChecks(partial(_log.error, "%s"))
    new_machine = StateMachine if checks is None else checks.machine
    machine = new_machine(
        state, observers=observers, is_shared=True, is_lazy=is_lazy, is_draft=is_draft
    )
    if machine.programs.releases.pinned is None:
        _warn_without_source(type(state))
    return machine


@cache
def _warn_without_source(kind: type) -> None:
    _log.warning("%s has no source file, so edits to it are not detected", kind.__name__)


def _log_failure(logged: set[object], error: Exception) -> None:
    """Log a command's traceback once per failing line, so that proposers cannot flood the log."""
    place = frozenset((frame.f_code, line) for frame, line in walk_tb(error.__traceback__))
    if place not in logged and not isinstance(error, CommandFailed):
        logged.add(place)
        trace = error.__traceback__
        while trace and trace.tb_frame.f_globals.get("__name__", "").startswith("wraft.core."):
            trace = trace.tb_next  # Begin with the author's code.
        shown = type(error), error, trace or error.__traceback__
        _log.warning("a command has failed; repeats are not logged", exc_info=shown)


def _check_max_payload(config: Config, max_payload: int) -> None:
    limits = (config.max_append_bytes, MAX_PROPOSAL_BYTES, config.snapshot_chunk_bytes)
    needed = max(*limits, MAX_RESULT_BYTES) + _MESSAGE_OVERHEAD
    if max_payload < needed:
        raise InvalidConfig(
            f"the max_payload of the transport is {max_payload}, but must be at least {needed} for "
            "the largest command or result, max_append_bytes and snapshot_chunk_bytes"
        )
