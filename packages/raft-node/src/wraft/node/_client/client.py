"""`Client` gives programs that are not members access to a cluster's State."""

from __future__ import annotations

import asyncio
import logging
import os
import threading
from collections.abc import (
    AsyncIterator,
    Callable,
    Coroutine,
    Iterable,
    Iterator,
    Sequence,
)
from contextlib import suppress
from functools import partial
from itertools import count
from typing import Any, Final, Generic, Protocol, Self, TypeVar, overload

from msgspec import DecodeError
from msgspec.structs import replace

from wraft.core import Call, NoLeader, OutcomeUnknown, QueryOf, RaftError, Stopped, errors
from wraft.core.interfaces import ApplyState, Command_contra, Result_co, S_co
from wraft.core.unstable import (
    Codec,
    Converter,
    NodeThread,
    Outcome,
    check_no_token,
    check_not_importing,
    check_number,
    check_type,
    releases_of,
    resolve,
)
from wraft.node._client.batches import Batches
from wraft.node._client.leader_affinity import LeaderAffinity
from wraft.node._client.loop_thread import LoopThread, call_cancellable
from wraft.node._client.pending_queries import PendingQueries, TimeLimit
from wraft.node._client.reconnection import Connector, Reconnection, has_token_ended, is_final
from wraft.node._client.shared_watches import SharedWatches
from wraft.node._errors import ClientRejected, NotConnected, PermissionDenied, UnknownQuery
from wraft.node._service.control_socket import LocalConnector, NotRunning
from wraft.node._service.messages import (
    DENIED,
    Answered,
    Answers,
    Applied,
    Ask,
    ErrorResponse,
    Hello,
    LeaderChanged,
    Page,
    Rejected,
    SnapshotInstalled,
    Switched,
    Welcome,
    decode_from_member,
    digest_of,
    encode,
)
from wraft.transport.common.client_token import ClientToken

C = TypeVar("C")
T = TypeVar("T")

_CLOSE_TIMEOUT: Final = 1.0
_LEADER_TIMEOUT: Final = (0.5, 3.0)
"""Seconds before the client leaves a member that has no leader and may be partitioned. The timeout
doubles from the first value to the second for as long as no member has a leader."""
_SILENCE_TIMEOUT: Final = 1.5
"""Seconds without a frame before the client tries another member. Members answer pings even if
their disk is slow, and every part of a large response counts as a frame."""
_CHECK_INTERVAL: Final = 0.5
"""Seconds without an answer to any call after which the client tests its member with a read."""
_CHECK_TIMEOUT: Final = (1.5, 12.0)
"""The minimum and maximum timeout of that read, in seconds. It grows in a slow cluster, where
reconnecting would only add to the load."""

_MEMBERS_TO_TRY: Final = 5
_SEARCH_PAUSE: Final = 5.0
"""Seconds after a search for a query has failed before the next one, which delays other calls."""

_log = logging.getLogger("wraft.node")


class _OfApplyState(Protocol[Command_contra, Result_co]):
    """Annotates `self` in the overloads that take their types from the State's `apply`."""

    @property
    def _blank(self) -> ApplyState[Command_contra, Result_co]: ...


class Client(Generic[S_co]):
    """Connects a program that is not a member to a cluster.

    For example::

        async with Client(Tickets, "db1.example:7400", token) as client:
            await client.propose(Tickets.buy(2))
            print(await client.read(Tickets.remaining))

    In synchronous code, use `client.blocking()`. The client then connects on the first call, and
    reconnects in each forked process. Use `with client` to connect and disconnect explicitly.
    A missing or malformed address or token is reported only on connecting, so a module that creates
    a client can be imported without them.

    The client talks to one member at a time and learns the addresses of the others. It fails over
    if its member stops, is silent for about 2 seconds, has no leader, cannot reach the leader, is
    lagging, or has other libraries than the leader. While it writes a lot, it moves to the leader
    if it can reach it. Each command is still applied only once.

    The client sticks to the first cluster that it reaches, and follows that cluster through a
    forced recovery. If it reaches a member of any other cluster, it logs an error and disconnects.
    If it finds no other member, calls raise `NoLeader` or `OutcomeUnknown` with that reason.

    When the token is revoked or expires, the client stops, and pending and later calls raise
    `Stopped` with the reason.

    :param state: the State's class, with its releases. It may be older or newer than the members'
    :param server: the address of a member, or several separated by commas
    :param token: the token itself (not a file name), from `wraft token create` or `Member.tokens`
    :param data_directory: connect to the local member in this directory instead of to `server`
    :param timeout: the timeout of each call and of the first connection, in seconds. For a large
        response, it applies to each page
    :raises InvalidState: `state` is not the class of a State
    """

    _own_thread: LoopThread | None = None
    _thread: NodeThread
    _running: asyncio.Task[None] | None = None
    _leaving: asyncio.TimerHandle | asyncio.Task[None] | None = None
    _process = 0
    """The process in which this client has connected. A forked child does not inherit its
    thread."""
    _is_stopped = True
    _why_stopped = "this client is not connected: use it in a `with` block"
    _is_served = False
    _leader_timeout = _LEADER_TIMEOUT[0]
    _check_timeout = _CHECK_TIMEOUT[0]
    _cluster = ("", 0)
    """`Welcome.cluster` and `Welcome.forced_at` of the cluster that this client uses."""
    _config_error = ""
    _search_at = 0.0
    _refusal = ""
    """Why the client rejected a member of another cluster. Cleared when it reaches its own."""

    def __init__(
        self,
        state: Callable[[], S_co],
        server: str | Sequence[str] | None = None,
        token: str | None = None,
        *,
        data_directory: str | os.PathLike[str] | None = None,
        timeout: float = 10.0,
    ) -> None:
        if not callable(state):
            raise errors.InvalidState(
                "pass the State's class first: Client(Tickets, server, token)"
            )
        blank = self._blank = state()
        self._codec, self._app = Codec(blank), releases_of(type(blank)).app
        check_number("timeout", timeout)
        try:
            self._connector = _connector_of(server, token, data_directory)
        except ValueError as error:
            self._config_error = str(error)
        self._timeout = timeout
        self._starting: dict[int, threading.Lock] = {}
        """One per process, because a lock that is held during a fork stays locked in the child."""
        self._inherited: set[asyncio.Task[Any]] = set()
        """The tasks of the parent process. If Python collected them, their `finally` would run
        here, and could write to the parent's connection."""

    # --- start and end ----------------------------------------------------------------------------

    async def __aenter__(self) -> Self:
        """Connect.

        :raises NotConnected: no member was reached in time
        :raises ClientRejected: the members rejected the token, or run a different State
        :raises InvalidConfig: the address or the token is missing or malformed
        """
        check_not_importing("client")
        if self._config_error:
            raise errors.InvalidConfig(self._config_error)
        if self._process not in {0, os.getpid()}:
            self._inherited |= asyncio.all_tasks(self._thread.loop)
        self._thread = NodeThread()
        loop = self._thread.loop
        self._process = os.getpid()
        self._leaving = None
        self._is_served = False
        self._welcomed: asyncio.Future[None] = loop.create_future()
        kind = type(self._blank)
        releases = releases_of(kind)
        self._batches = Batches(self._send, Converter(kind, releases.number))
        self._queries = PendingQueries(self._send)
        self._watches = SharedWatches(self._ask)
        self._reconnection = Reconnection(
            self._connector,
            encode(
                Hello(
                    self._batches.client,
                    self._app,
                    releases.own,
                    releases.converts_commands,
                    self._codec.defaults,
                )
            ),
            on_message=self._on_message,
            on_lost=self._on_lost,
            on_failed=self._on_failed,
        )
        self._affinity = LeaderAffinity(self._reconnection, self._batches, self._accepts)
        self._is_stopped = False
        self._running = loop.create_task(self._reconnection.run())
        try:
            async with asyncio.timeout(self._timeout):
                await self._welcomed
        except BaseException as error:
            await self._stop()
            self._process = 0
            if isinstance(error, TimeoutError):
                raise NotConnected(f"no member was reached: {self._error}") from None
            raise
        return self

    async def __aexit__(self, *_: object) -> None:
        """Disconnect, giving commands in flight a second to finish."""
        with suppress(TimeoutError):
            async with asyncio.timeout(_CLOSE_TIMEOUT):
                await self._batches.wait_until_idle()
        await self._stop()

    async def _stop(self) -> None:
        self._halt("this client is closed")
        self._why_stopped = Client._why_stopped
        if self._running is not None:
            await asyncio.wait([self._running])

    def _halt(self, reason: str) -> None:
        self._is_stopped, self._why_stopped = True, reason
        self._batches.fail_all(lambda: OutcomeUnknown(reason))
        self._queries.fail_all(lambda: Stopped(reason))
        self._cancel_leaving()
        if self._running is not None:
            self._running.cancel()

    def __enter__(self) -> Self:
        """Connect in a background thread. Raises the same errors as `__aenter__`."""
        self._connect_in_thread(even_if_closed=True)
        return self

    def _connect_in_thread(self, *, even_if_closed: bool) -> None:
        """Concurrent callers share one attempt, so that their timeouts do not add up."""
        process = os.getpid()
        with self._starting.setdefault(process, threading.Lock()):
            thread = self._own_thread
            if thread is None or not thread.is_alive:
                if self._process == process and not even_if_closed:
                    return
                thread = self._own_thread = LoopThread(self)
        thread.wait_until_entered()

    def __exit__(self, *_: object) -> None:
        """Disconnect and stop the background thread."""
        if self._own_thread is not None and self._own_thread.is_alive:
            self._own_thread.stop()

    def blocking(self) -> BlockingClient[S_co]:
        """Return a blocking API, which is safe with threads, gevent and forks.

        Its first call in each process connects. If that raises `NotConnected`, the next call tries
        again.
        """
        return BlockingClient(self)

    # --- commands ---------------------------------------------------------------------------------

    @overload
    async def propose(self, command: Call[S_co, T], /) -> T: ...
    @overload
    async def propose(self: _OfApplyState[C, T], command: C, /) -> T: ...
    async def propose(self, command: Any, /) -> Any:
        """Apply a command exactly once, and return its result. See `Node.propose` for errors.

        :raises PermissionDenied: the token does not allow it; nothing was proposed
        """
        self._require_running()
        data = self._codec.encode_command(command)
        try:
            outcome = await self._batches.propose(data, self._timeout)
        except (NoLeader, OutcomeUnknown) as error:
            raise self._explained(error) from None
        _check_permission(outcome)
        return self._codec.decode_outcome(outcome, command)

    @overload
    async def propose_many(self, commands: Iterable[Call[S_co, T]], /) -> list[T | RaftError]: ...
    @overload
    async def propose_many(
        self: _OfApplyState[C, T], commands: Iterable[C], /
    ) -> list[T | RaftError]: ...
    async def propose_many(self, commands: Iterable[Any], /) -> list[Any]:
        """Apply commands in order, and return a result or an error for each.

        No other proposal comes in between, but they are not a transaction: see `Node.propose_many`.

        :raises PermissionDenied: the token does not allow it; nothing was proposed
        """
        self._require_running()
        check_type("commands", commands, Iterable, "a list of commands")
        commands = tuple(commands)
        data = [self._codec.encode_command(command) for command in commands]
        try:
            outcomes = await self._batches.propose_many(data, self._timeout)
        except (NoLeader, OutcomeUnknown) as error:
            raise self._explained(error) from None
        if outcomes:
            _check_permission(outcomes[0])
        return [*map(self._codec.result_or_error, outcomes, commands, strict=False)]

    def _explained(self, error: RaftError) -> RaftError:
        if self._is_served:
            return error
        return type(error)(f"{error}; no member is connected: {self._error}")

    # --- queries ----------------------------------------------------------------------------------

    async def read(self, query: QueryOf[S_co, T], /) -> T:
        """Run a `@query` on a member, as a linearizable read, and return its result.

        :raises Refused: the query raised it
        :raises QueryFailed: the query raised another exception or took too long, or no member's
            program has it
        :raises TooLarge: the result exceeds 16 MiB
        :raises NoLeader: no member answered in time
        :raises PermissionDenied: the token does not allow reading the State
        :raises InvalidConfig: this is not a query of the State, or an argument would change
        """
        ask, decode = self._prepare(query)
        return decode(await self._read(ask))

    async def watch(self, query: QueryOf[S_co, T], /) -> AsyncIterator[T]:
        """Yield the result of a `@query`, and then each time that it changes.

        The first result is that of `read`, and so are the errors. After that, the watch outlasts
        any outage and never returns to an earlier state. It skips results if they change hundreds
        of times per second, or if the member has many watches or slow ones.
        """
        ask, decode = self._prepare(query)
        data = None
        while True:
            data, result = await self._next_result(ask, decode, data)
            yield result

    async def _next_result(
        self, ask: Ask, decode: Callable[[bytes], T], data: bytes | None
    ) -> tuple[bytes, T]:
        """Return a watch's result after the one encoded in `data`, with its own encoding."""
        if data is None:
            return (data := await self._read(ask)), decode(data)
        # Equal results may have different encodings, for example on another member.
        previous = decode(data)
        while True:
            self._require_running()
            with suppress(NoLeader):
                data = await self._watches.ask(replace(ask, wait=True, seen=digest_of(data)))
                if (result := decode(data)) != previous:
                    return data, result

    def _prepare(self, given: QueryOf[S_co, T]) -> tuple[Ask, Callable[[bytes], T]]:
        query, data = self._codec.encode_query(given)
        method = query.__command__

        def decode(result: bytes) -> T:
            try:
                decoded: T = self._codec.run(method.decode_result, result)
            except DecodeError as error:
                message = f"the member's {method.name} has another type of result: {error}"
                raise errors.QueryFailed(message) from error
            return decoded

        return Ask(0, data, wait=False, method=method.name), decode

    async def _read(self, ask: Ask) -> bytes:
        self._require_running()
        reason, limit = "no answer in time", TimeLimit(self._timeout)
        while True:
            try:
                return await self._ask(ask, limit)
            except NoLeader as error:
                reason = str(error)
            except TimeoutError:
                if not self._is_served:
                    reason = f"no member is connected: {self._error}"
                raise NoLeader(f"{reason}: nothing was read") from None

    async def _ask(self, ask: Ask, limit: TimeLimit | None = None) -> bytes:
        """During a rolling update, look for a member whose program has the query."""
        attempts = count(1)
        while True:
            try:
                return await self._queries.ask(ask, limit)
            except UnknownQuery as error:
                now = asyncio.get_running_loop().time()
                if now < self._search_at:
                    raise
                if next(attempts) == _MEMBERS_TO_TRY:
                    self._search_at = now + _SEARCH_PAUSE
                    raise
                self._reconnection.leave(str(error))
                self._on_lost()

    def _call(self, start: Callable[[], Coroutine[Any, Any, T]]) -> T:
        self._connect_in_thread(even_if_closed=False)
        return self._thread.run(start)

    def _require_running(self) -> None:
        if self._is_stopped or self._process != os.getpid():
            raise Stopped(self._why_stopped)
        if asyncio.get_running_loop() is not self._thread.loop:
            raise errors.InvalidUse(
                "this client runs in another event loop: use `async with` here, or blocking calls"
            )

    # --- messages from the member -----------------------------------------------------------------

    @property
    def _error(self) -> str:
        return self._refusal or self._reconnection.error or "no answer"

    def _send(self, message: bytes) -> None:
        self._reconnection.send(message)

    def _on_lost(self) -> None:
        self._is_served = False
        self._cancel_leaving()
        self._batches.on_lost()
        self._queries.on_lost()

    def _on_failed(self, error: OSError) -> None:
        if is_final(error):
            kind = NotConnected if isinstance(error, NotRunning) else ClientRejected
            self._fail_connect(kind(str(error)))
        if has_token_ended(error):
            self._halt(str(error))

    def _fail_connect(self, error: NotConnected | ClientRejected) -> None:
        """Fail the initial connection attempt."""
        if not self._welcomed.done():
            self._welcomed.set_exception(error)

    def _on_message(self, data: bytes) -> None:
        match decode_from_member(data):
            case Applied() as applied:
                self._batches.on_applied(applied)
            case Answered() | ErrorResponse() as answer:
                self._queries.on_answer(answer)
            case Page() as page:
                self._queries.on_page(page)
            case Answers() as message:
                self._batches.on_answers(message)
            case LeaderChanged() as change:
                self._batches.on_leader(change)
                self._leave_without_leader(change)
            case Rejected(reason):
                self._fail_connect(ClientRejected(reason))
                self._reconnection.leave(reason)  # Other members have served this client before.
            case SnapshotInstalled():
                self._batches.on_snapshot_installed()
            case Switched(release):
                self._batches.on_release(release)
            case Welcome() as welcome:
                self._on_welcome(welcome)

    def _on_welcome(self, welcome: Welcome) -> None:
        resolve(self._welcomed, None)
        if not welcome.cluster:
            self._reconnection.leave("it is not in a cluster yet (`wraft init` creates one)")
        elif refusal := _why_refused(welcome, *self._cluster):
            if refusal != self._refusal:
                _log.error("%s", refusal)
            self._refusal = refusal
            self._reconnection.leave(refusal)
        else:
            self._cluster, self._refusal = (welcome.cluster, welcome.forced_at), ""
            self._is_served = True
            self._batches.on_welcome(welcome)
            self._queries.on_welcome()

    def _accepts(self, welcome: Welcome) -> bool:
        return bool(welcome.cluster) and _why_refused(welcome, *self._cluster) is None

    def _leave_without_leader(self, change: LeaderChanged) -> None:
        self._cancel_leaving()
        shortest, longest = _LEADER_TIMEOUT

        def leave() -> None:
            self._leader_timeout = min(2 * self._leader_timeout, longest)
            self._reconnection.leave("it has found no leader")

        if change.leader is None:
            self._leaving = asyncio.get_running_loop().call_later(self._leader_timeout, leave)
        else:
            self._leader_timeout = shortest
            self._leaving = asyncio.create_task(self._review_member(change.leader))

    async def _review_member(self, leader: str) -> None:
        async with asyncio.TaskGroup() as group:
            group.create_task(self._affinity.follow(leader))
            await self._leave_without_answers()

    async def _leave_without_answers(self) -> None:
        """Leave a member that hears the leader but cannot reach it.

        A read distinguishes this case from slow disks, which delay writes at every member.
        """
        shortest, longest = _CHECK_TIMEOUT
        clock = asyncio.get_running_loop().time
        while True:
            answers = self._answers
            await asyncio.sleep(_CHECK_INTERVAL)
            is_waiting = self._batches.is_waiting or self._queries.is_reading
            # Keep measuring while the timeout is raised, so that it drops when the cluster
            # recovers.
            if (is_waiting and self._answers == answers) or self._check_timeout > shortest:
                answers, started = self._answers, clock()
                try:
                    async with asyncio.timeout(self._check_timeout):
                        await self._queries.ask(Ask(0, b"", wait=False))
                except TimeoutError, NoLeader:
                    if self._answers == answers:
                        self._reconnection.leave("it gets no answers from its leader")
                except RaftError:
                    pass  # A rejection says nothing about the leader.
                self._check_timeout = min(max(shortest, 2 * (clock() - started)), longest)

    @property
    def _answers(self) -> int:
        return self._batches.answers + self._queries.answers

    def _cancel_leaving(self) -> None:
        if self._leaving is not None:
            self._leaving.cancel()
            self._leaving = None


class BlockingClient(Generic[S_co]):
    """A blocking interface to a `Client`, with the same errors. See `Client.blocking`."""

    def __init__(self, client: Client[S_co]) -> None:
        self._client = client
        self._blank = client._blank  # noqa: SLF001 - for type checkers

    @overload
    def propose(self, command: Call[S_co, T], /) -> T: ...
    @overload
    def propose(self: _OfApplyState[C, T], command: C, /) -> T: ...
    def propose(self, command: Any, /) -> Any:
        """See `Client.propose`."""
        return self.call(lambda: self._client.propose(command))

    @overload
    def propose_many(self, commands: Iterable[Call[S_co, T]], /) -> list[T | RaftError]: ...
    @overload
    def propose_many(
        self: _OfApplyState[C, T], commands: Iterable[C], /
    ) -> list[T | RaftError]: ...
    def propose_many(self, commands: Iterable[Any], /) -> list[Any]:
        """See `Client.propose_many`."""
        batch = tuple(commands)  # In the caller's thread: a generator may query Django's database.
        return self.call(lambda: self._client.propose_many(batch))

    def read(self, query: QueryOf[S_co, T], /) -> T:
        """See `Client.read`."""
        return self.call(lambda: self._client.read(query))

    def watch(self, query: QueryOf[S_co, T], /) -> Iterator[T]:
        """See `Client.watch`. Iterating blocks until the next result.

        The iterator needs no closing, and continues after an exception and in a forked process.
        """
        client, data = self._client, None
        ask, decode = client._prepare(query)  # noqa: SLF001 - the same module

        def receive(_: int) -> T:
            nonlocal data
            start = partial(client._next_result, ask, decode, data)  # noqa: SLF001 - as above
            data, result = call_cancellable(self.call, start)
            return result

        # Not a generator, which an exception would exhaust, and a fork could leave "executing".
        return map(receive, count())

    def call(self, start: Callable[[], Coroutine[Any, Any, T]]) -> T:
        """Await `start()` in the client's thread, and return its result.

        Use it to call asynchronous code that is built on the `Client`.
        """
        return self._client._call(start)  # noqa: SLF001 - the same module


def _check_permission(outcome: Outcome) -> None:
    if outcome.has_failed and outcome.data.startswith(DENIED):
        raise PermissionDenied(outcome.data.removeprefix(DENIED).decode(errors="replace"))


def _why_refused(welcome: Welcome, cluster: str, forced_at: int) -> str | None:
    """Return why a client of `cluster` must not use this member's cluster, or None if it may."""
    # A recovered cluster keeps the first part of its id, and its clients.
    if cluster and welcome.cluster.partition("/")[0] != cluster.partition("/")[0]:
        return (
            f"a member is in the cluster {welcome.cluster}, but this client uses {cluster}, which "
            "has different data. If the new cluster is intended, restart this program"
        )
    if welcome.forced_at < forced_at:
        return (
            f"a member is in the cluster {welcome.cluster}, which {cluster} has replaced: "
            "stop that member, and delete its data"
        )
    return None


def _connector_of(
    server: str | Sequence[str] | None,
    token: str | None,
    data_directory: str | os.PathLike[str] | None,
) -> Connector:
    check_no_token(server=server, data_directory=data_directory)
    # An empty server or token counts as missing: they often come from environment variables.
    if data_directory is not None and not server:
        return LocalConnector(data_directory)
    if server and token and not data_directory:
        return connector(server, ClientToken(token), fail_fast=True)
    raise ValueError("give either server and token, or data_directory")


def connector(
    server: str | Sequence[str],
    credential: ClientToken | Sequence[str],
    *,
    fail_fast: bool = False,
) -> Connector:
    """Return a connector that reaches members over TCP.

    :param credential: a token, or the cluster keys
    :param fail_fast: give up on a silent member sooner. Only for callers that can retry safely
    :raises ValueError: an address is malformed
    """
    # The transport is slow to import, and is not needed to reach a local member.
    from wraft.transport.common import ConnectionSettings  # noqa: PLC0415  see above
    from wraft.transport.tcp.client import TcpClient  # noqa: PLC0415  slow to import

    # After a failover, all pending commands are resent in one burst.
    settings = ConnectionSettings(send_limit=16 * 2**20)
    if fail_fast:
        settings = replace(
            settings, ping_interval=_SILENCE_TIMEOUT / 6, dead_after=_SILENCE_TIMEOUT
        )
    return TcpClient(credential, server, settings=settings)
