"""The part of a member that serves clients: it forwards proposals and answers queries."""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable, Coroutine, Iterable, Sequence
from math import inf
from time import monotonic
from typing import TYPE_CHECKING, Any, Final, TypeAlias, cast
from weakref import WeakValueDictionary

import msgspec

from wraft.core import Node, Overloaded, RaftError, Refused, Status, Stopped
from wraft.core.errors import StateFailed
from wraft.core.unstable import (
    Answer,
    ClientPort,
    Codec,
    Count,
    Outcome,
    changed_defaults,
    commands_of,
    decode_session_commands,
    encode_failure,
    releases_of,
    with_defaults,
)
from wraft.node._errors import (
    PermissionDenied,
    exit_code_of,
    name_of_error,
)
from wraft.node._service.budget import POLL_INTERVAL, Budget
from wraft.node._service.messages import (
    DENIED,
    PAGE_BYTES,
    Answered,
    Answers,
    Applied,
    Ask,
    Call,
    Connection,
    ErrorResponse,
    Forget,
    FromMember,
    Hello,
    LeaderChanged,
    NextPage,
    Page,
    Propose,
    Rejected,
    SnapshotInstalled,
    Switched,
    Welcome,
    decode_from_client,
    encode,
)
from wraft.node._service.queries import Queries
from wraft.node._service.rights import ALL_RIGHTS, Caller, Rights, session_name
from wraft.node._service.tokens import Tokens
from wraft.transport.common.client_token import Admission, Verdict

if TYPE_CHECKING:
    from wraft.transport.tcp import ClientConnection

_MAX_ERROR_CHARACTERS: Final = 10_000
_MAX_MESSAGE: Final = PAGE_BYTES + 1024
"""Fits any batch or query. Messages from tokens are limited because decoding cannot be paused."""
_MAX_DENIED: Final = 4096
_MAX_REASON: Final = 200
"""The limits on the number and length of outcomes that are sent for a rejected batch."""

TOKEN_LEASE: Final = 10.0
"""Seconds for which a member trusts what it knows about tokens, from the start of a linearizable
read. That outlasts an election, and bounds how long a cut-off member serves a revoked token."""
_RENEW_AFTER: Final = 3.0
_REVIEW_INTERVAL: Final = 0.5
_CHECK_TIMEOUT: Final = 5.0
"""Seconds that a new client waits for a leader: less than the TCP `CONNECT_TIMEOUT`."""
_RESPONSE_GRACE: Final = 2.0
"""Seconds to finish responding after a token has ended: a command may revoke its own token."""

Handle: TypeAlias = Callable[[bytes, Caller], Awaitable[object]]
"""Authorizes and executes an encoded CLI request, and returns its result."""


class ClientServer:
    """Serves all clients of a member, in the event loop of its node."""

    def __init__(self, handle: Handle) -> None:
        self.handle = handle
        self.node: Node[Any] | None = None
        self.queries: Queries | None = None
        self.state: object = None
        """Only for its class: `Node.state` may have to migrate the data first."""
        self.served: set[ServedClient] = set()
        self._budgets: WeakValueDictionary[str, Budget] = WeakValueDictionary()
        self._leaders: tuple[str | None, ...] = ()

    def start(self, node: Node[Any], transports: Iterable[object]) -> None:
        """Serve the clients that connect to those of these transports that accept any."""
        self.node = node
        self.state = node.state
        self.queries = Queries(node)
        self._leaders = _leaders_for_clients(node.status())
        node.observe_status(self._on_status)
        gate = _Gate(node, self)
        for transport in transports:
            if serve_clients := getattr(transport, "serve_clients", None):  # as TCP does
                serve_clients(gate.serve, gate.admit)

    def serve(self, connection: Connection, caller: Caller) -> ServedClient:
        """Serve a client that has connected. Before `start`, only commands are served."""
        budget = self._budgets.setdefault(caller.id, Budget()) if caller.id else Budget()
        served = ServedClient(self, connection, caller, budget)
        self.served.add(served)
        return served

    def _on_status(self, status: Status) -> None:
        clients = (served for served in tuple(self.served) if served.is_client)
        if status.error is not None or status.state.error is not None:
            # Other members can serve the clients. Commands get the response of this one.
            for served in clients:
                served.close_for(f"this member has stopped: {status.error or status.state.error}")
        elif status.node_id in status.comparison.corrupt_members:
            for served in clients:  # Their watches follow this state.
                served.close("this member's state differs from the cluster's")
        elif (leaders := _leaders_for_clients(status)) != self._leaders:
            self._leaders = leaders
            for served in clients:
                served.send_leader(status)


class _Gate:
    """Admits network clients, and serves each one for as long as its token is known to be valid."""

    def __init__(self, node: Node[Any], server: ClientServer) -> None:
        self._node = node
        self._server = server
        self._holders: set[ServedClient] = set()
        """The clients that authenticated with a token."""
        self._tokens = Tokens(node)
        self._confirmed = -inf
        """This member knows of every revocation made before this time."""
        self._renewing: asyncio.Task[bool] | None = None
        self._timer: asyncio.TimerHandle | None = None
        node.observe_status(lambda _: self._review_all())

    async def admit(self, token_id: str) -> Admission:
        """Look up a token. A member that is behind may not know of new or revoked tokens."""
        is_current = await self._confirm()
        admission = self._tokens.admission(token_id)
        if is_current or admission.verdict is Verdict.REVOKED:
            return admission
        return Admission(Verdict.UNAVAILABLE, admission.verifier)

    def serve(self, connection: ClientConnection) -> ServedClient:
        """Serve an authenticated client."""
        if not connection.token:
            return self._server.serve(
                connection, Caller("", f"the cluster key from {connection.host}", ALL_RIGHTS)
            )
        token = self._tokens.find(connection.token)
        name = f" ({token.name})" if token and token.name else ""
        by = f"token {connection.token}{name} from {connection.host}"
        served = self._server.serve(
            connection, Caller(connection.token, by, token.rights if token else Rights())
        )
        self._holders.add(served)
        self._review(served)
        if self._timer is None:
            self._timer = asyncio.get_running_loop().call_later(_REVIEW_INTERVAL, self._tick)
        return served

    async def _confirm(self) -> bool:
        """Renew `TOKEN_LEASE`, and return whether that succeeded."""
        started = monotonic()
        try:
            await self._tokens.catch_up(_CHECK_TIMEOUT)
        except RaftError:
            return False
        self._confirmed = max(self._confirmed, started)
        return True

    def _tick(self) -> None:
        self._timer = None
        self._review_all()
        if self._holders:
            self._timer = asyncio.get_running_loop().call_later(_REVIEW_INTERVAL, self._tick)
            is_due = monotonic() - self._confirmed >= _RENEW_AFTER
            if is_due and (self._renewing is None or self._renewing.done()):
                self._renewing = asyncio.create_task(self._confirm())

    def _review_all(self) -> None:
        self._holders &= self._server.served
        for served in self._holders:
            self._review(served)

    def _review(self, served: ServedClient) -> None:
        token_id = served.caller.id
        lease_ends = self._confirmed + TOKEN_LEASE
        verdict, seconds_left = self._tokens.validity(token_id)
        if verdict is not Verdict.ACCEPTED:
            served.dismiss(verdict.explain(token_id))
        elif lease_ends <= monotonic():
            served.dismiss(Verdict.UNAVAILABLE.explain(token_id))
        else:
            served.serve_until(min(lease_ends, monotonic() + seconds_left))


def _why_rejected(hello: Hello, state: object, codec: Codec, *, is_draft: bool) -> str | None:
    releases = releases_of(type(state))
    if hello.app != (own := releases.app):
        return f"the state of this member is {own}, not {hello.app}"
    release = hello.release
    is_known = release is not None and release in (*releases.all, releases.own)
    if is_known and (not is_draft or releases.converts_commands):
        return None  # `wraft release` has compared the defaults, or the hook supplies them.
    # A later release compares the parameters of its commands with its own copy of this one.
    is_later = not is_draft and release is not None and release.number > releases.number
    handled = {*codec.queries, *(commands_of(type(state)) if is_later else ())}
    for name in changed_defaults(hello.defaults, codec.defaults):
        if name.partition(".")[0] not in handled:
            return (
                f"this client's {own} has another default for {name} than the cluster, which "
                "would use its own instead: give the client the cluster's code, or release the "
                "change and update the members first"
            )
    if is_draft or release is None:
        return None
    # A client without its current folder has too low a number. A higher one may be a new release.
    is_converted_here = releases.converts_commands and release.number < releases.number
    if is_converted_here or (hello.converts_commands and release.number <= releases.number):
        return (
            f"this client's {own} is none of the releases, so its commands could be converted "
            "wrongly: give it released code, together with the current _releases folder"
        )
    return None


def _query_defaults(hello: Hello, codec: Codec) -> dict[str, dict[str, bytes]]:
    """Return the client's defaults that differ from this member's, by query and parameter."""
    found: dict[str, dict[str, bytes]] = {}
    for name in changed_defaults(hello.defaults, codec.defaults):
        method, _, parameter = name.partition(".")
        if method in codec.queries:
            found.setdefault(method, {})[parameter] = hello.defaults[name]
    return found


def _leaders_for_clients(status: Status) -> tuple[str | None, str | None]:
    """Return the leader to report to local and to remote clients. None makes a client leave.

    A lagging member cannot answer queries. One with other libraries than its leader's answers them
    slowly, but a local client has nowhere else to go.
    """
    leader = None if status.node_id in status.peers.lagging_members else status.leader
    return leader, None if status.comparison.has_other_runtime else leader


class _Read(msgspec.Struct, frozen=True):
    ask: Ask
    reserved: int
    """See `Budget.reserve`."""


class ServedClient:
    """A connected client. Implements wraft.core's `RemoteClient` and the transport's `Served`.

    Messages are never dropped silently. If one cannot be sent, the connection is closed, which
    tells the client that it may have missed something.
    """

    def __init__(
        self, server: ClientServer, connection: Connection, caller: Caller, budget: Budget
    ) -> None:
        self.caller = caller
        self._server = server
        self._node = server.node
        self._connection = connection
        self._budget = budget
        self._turns = asyncio.Lock()
        self._is_closing = False
        self._until = inf
        self._dismissal = ""
        self._port: ClientPort | None = None
        self._is_older = False
        """Whether the client has an earlier release than this member."""
        self._query_defaults: dict[str, dict[str, bytes]] = {}
        self._has_read = False
        """Whether this member is known to have everything that the client saw elsewhere."""
        self._queries: dict[int, asyncio.Task[None]] = {}
        self._next_reads: deque[_Read] = deque()
        """The reads that will share the next confirmation of the leader."""
        self._reading: set[asyncio.Task[None]] = set()
        self._sending = asyncio.Lock()
        self._paging = asyncio.Lock()
        self._page_received = asyncio.Event()

    @property
    def is_client(self) -> bool:
        """Whether it has sent `Hello`, which CLI commands do not."""
        return self._port is not None

    def close_after_response(self) -> None:
        """Close the connection now, or after responding to a CLI request in progress."""
        self._is_closing = True
        if self.is_client or not self._queries:
            self.close("this member is stopping")

    def serve_until(self, time: float) -> None:
        """Accept messages until this `monotonic` time. Timers do not fire in a frozen process."""
        if not self._dismissal:
            self._until = time

    def dismiss(self, reason: str) -> None:
        """Stop accepting messages and close the connection, letting a CLI request finish first."""
        if self._dismissal:
            return
        self._until = -inf
        self._dismissal = reason
        if self.is_client or not self._queries:
            self.close(reason)
        else:
            asyncio.get_running_loop().call_later(_RESPONSE_GRACE, self.close, reason)

    def send(self, message: FromMember) -> None:
        """Send a message, or close the connection."""
        if not self._connection.send(encode(message)):
            self.close("this client reads too slowly")

    def send_leader(self, status: Status) -> None:
        """Name the leader, or none if the client should look for another member."""
        local, remote = _leaders_for_clients(status)
        self.send(LeaderChanged(remote if self.caller.id else local))

    def close(self, reason: str) -> None:
        self._connection.close(reason)
        self.on_closed()

    def close_for(self, error: object) -> None:
        """Close the connection. An error may quote the state, so only its readers get the text."""
        is_secret = isinstance(error, str | Stopped | StateFailed) and not self.caller.may_read
        self.close("this member has stopped: see its log" if is_secret else str(error))

    def on_closed(self) -> None:
        self._server.served.discard(self)
        if self._port is not None:
            self._port.close()
        for task in *self._queries.values(), *self._reading:
            task.cancel()

    # --- what the client sends --------------------------------------------------------------------

    def on_message(self, message: bytes) -> None:
        if monotonic() >= self._until:
            self.close(self._dismissal or "this member has to check the token again")
            return
        if len(message) > _MAX_MESSAGE and self.caller.id:
            self.close(f"a message has {len(message)} bytes, but the limit is {_MAX_MESSAGE}")
            return
        try:
            self._handle(message)
        except msgspec.DecodeError as error:
            self.close(
                f"this member cannot decode a message, which may be from another version: {error}"
            )
        except RaftError as error:
            self.close_for(error)

    def _handle(self, data: bytes) -> None:
        match decode_from_client(data):
            case Hello(client, _, release) as hello if (
                self._port is None and self._node is not None
            ):
                status = self._node.status()
                is_draft = status.state.is_draft
                codec = cast("Queries", self._server.queries).codec
                if reason := _why_rejected(hello, self._server.state, codec, is_draft=is_draft):
                    self.send(Rejected(reason))
                    return
                self._query_defaults = _query_defaults(hello, codec)
                own = releases_of(type(self._server.state))
                self._is_older = release is not None and release.number < own.number
                self._port = port = ClientPort(
                    self._node.host, session_name(self.caller.id, client), self
                )
                self.send(Welcome(port.proposed_at, port.release, *port.cluster, self.caller.id))
                self.send_leader(status)
            case Propose(request, batch) if self._port is not None:
                if not self.caller.id or self._admit(self._port, request, batch):
                    self._port.propose(request, batch)
            case Ask() as ask if self._port is not None and self._node is not None:
                self._on_ask(self._node, ask, len(data))
            case Call(number, request):
                self._start(number, len(data), self._respond(number, request))
            case Forget(number):
                task = self._queries.get(number)
                if task is not None:
                    task.cancel()
            case NextPage():
                self._page_received.set()
            case other:
                self.close(f"an unexpected {type(other).__name__}")

    def _on_ask(self, node: Node[Any], ask: Ask, size: int) -> None:
        if ask.method in self._query_defaults:
            query = with_defaults(ask.query, self._query_defaults[ask.method])
            ask, size = msgspec.structs.replace(ask, query=query), max(size, len(query))
        if ask.wait:
            self._start(ask.number, size, self._watch(node, ask))
        else:
            self._add_read(node, ask, size)

    def _admit(self, port: ClientPort, request: Count, data: bytes) -> bool:
        """Return whether the caller may propose a batch. If not, all of its commands fail."""
        batch = decode_session_commands(data)
        try:
            self.caller.check_batch(port, request, batch)
        except PermissionDenied as error:
            outcome = Outcome.failure(DENIED + str(error)[:_MAX_REASON].encode())
            count = min(len(batch.commands), _MAX_DENIED)
            self.send(Applied(request, (outcome,) * count, port.proposed_at))
            return False
        return True

    def _start(self, number: int, size: int, work: Coroutine[Any, Any, None]) -> None:
        if (earlier := self._queries.pop(number, None)) is not None:
            earlier.cancel()  # Otherwise it would escape the limit, and outlive the connection.
        try:
            reserved = self._budget.reserve(size)
        except Overloaded as error:
            work.close()
            self.send(_error_response(number, error))
            return
        self._queries[number] = task = asyncio.create_task(work)

        def forget(_: object) -> None:
            self._budget.release(reserved)
            if self._queries.get(number) is task:
                del self._queries[number]

        task.add_done_callback(forget)

    async def _respond(self, number: int, data: bytes) -> None:
        async def respond() -> bytes:
            return encode(await self._server.handle(data, self.caller))

        response = None
        try:
            await self._send_answer(number, await self._budget.run(respond(), self._turns))
        except (RaftError, TypeError, ValueError) as error:
            response = _error_response(number, error)
        if response is not None:  # The error's traceback would keep the result in memory.
            await self._send_when_possible(response)
        if self._is_closing:
            self.close("this member is stopping")

    def _add_read(self, node: Node[Any], ask: Ask, size: int) -> None:
        """Reads that arrive together share a task, because that costs more than most queries."""
        reads = self._next_reads
        try:
            reads.append(_Read(ask, self._budget.reserve(size)))
        except Overloaded as error:
            self.send(_error_response(ask.number, error))
            return
        if len(reads) > 1:
            return
        self._reading.add(task := asyncio.create_task(self._answer_reads(node, reads)))

        def forget(_: object) -> None:
            self._reading.discard(task)
            while reads:
                self._budget.release(reads.pop().reserved)

        task.add_done_callback(forget)

    async def _answer_reads(self, node: Node[Any], reads: deque[_Read]) -> None:
        self._next_reads = deque()  # A later read needs a later confirmation.
        failure = None
        try:
            await self._budget.run(self._confirm_leader(node), self._turns)
        except RaftError as error:
            failure = error

        async def answer(ask: Ask) -> None:
            await self._answer(ask.number, self._run_read(ask, failure))

        queries = cast("Queries", self._server.queries)
        while reads and not queries.is_guarded(reads[0].ask.method):
            await answer(reads[0].ask)
            self._budget.release(reads.popleft().reserved)
        if reads:  # Concurrently, so that they share a comparison.
            await asyncio.gather(*(answer(read.ask) for read in reads))

    async def _run_read(self, ask: Ask, failure: RaftError | None) -> bytes:
        if ask.query:
            self.caller.check_read()
        if failure is not None:
            raise failure.with_traceback(None)
        queries = cast("Queries", self._server.queries)
        if not ask.query:
            return b""
        return await queries.answer(ask, self.caller.id, is_older=self._is_older)

    async def _watch(self, node: Node[Any], ask: Ask) -> None:
        async def wait_for_change() -> bytes:
            self.caller.check_read()
            if not self._has_read:
                await self._confirm_leader(node)
            queries = cast("Queries", self._server.queries)
            return await queries.wait_for_change(ask, self.caller.id, is_older=self._is_older)

        await self._answer(ask.number, wait_for_change())

    async def _confirm_leader(self, node: Node[Any]) -> None:
        await node.admin.confirm_leader()
        self._has_read = True

    async def _answer(self, number: int, work: Coroutine[Any, Any, bytes]) -> None:
        response = None
        try:
            await self._send_answer(number, await self._budget.run(work, self._turns))
        except (Stopped, StateFailed) as error:
            self.close_for(error)  # Another member can answer.
        except (RaftError, ValueError) as error:
            response = _error_response(number, error)
        if response is not None:  # As in `_respond`.
            await self._send_when_possible(response)

    async def _send_answer(self, number: int, data: bytes) -> None:
        self._budget.unsent_bytes += len(data)
        try:
            if len(data) <= PAGE_BYTES:
                await self._send_when_possible(Answered(number, data))
            else:
                await self._send_pages(number, data)
        finally:
            self._budget.unsent_bytes -= len(data)

    async def _send_pages(self, number: int, data: bytes) -> None:
        async with self._paging:
            for start in range(0, len(data), PAGE_BYTES):
                end = start + PAGE_BYTES
                self._page_received.clear()
                await self._send_when_possible(Page(number, data[start:end], end >= len(data)))
                await self._page_received.wait()

    async def _send_when_possible(self, answer: Answered | Page | ErrorResponse) -> None:
        message = encode(answer)
        if not self._sending.locked() and self._connection.send(message):
            return
        async with self._sending:  # Only one of the waiting answers polls.
            while not self._connection.send(message):  # noqa: ASYNC110 - nothing reports it
                await asyncio.sleep(POLL_INTERVAL)

    # --- results of its proposals -----------------------------------------------------------------

    def on_answers(self, answers: Sequence[Answer]) -> None:
        self.send(Answers(tuple(answers)))

    def on_applied(
        self, first: Count, outcomes: Sequence[Outcome], attempt: bytes, proposed_at: int
    ) -> None:
        has_expired = any(outcome.has_expired for outcome in outcomes)
        window = self._port.window if self._port else 0
        self.send(
            Applied(first, tuple(outcomes), proposed_at, attempt if has_expired else b"", window)
        )

    def on_snapshot_installed(self) -> None:
        self.send(SnapshotInstalled())

    def on_release(self, number: int) -> None:
        self.send(Switched(number))


def _error_response(number: int, error: Exception) -> ErrorResponse:
    refusal = encode_failure(error) if isinstance(error, Refused) else b""
    message = str(error)[:_MAX_ERROR_CHARACTERS].encode(errors="backslashreplace").decode()
    return ErrorResponse(number, name_of_error(error), message, exit_code_of(error), refusal)
