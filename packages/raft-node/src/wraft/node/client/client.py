"""`Client`: what coordination needs to work without a member in this program."""

from __future__ import annotations

import asyncio
import os
import socket
import threading
from collections.abc import Callable, Coroutine, Sequence
from concurrent.futures import Future
from contextlib import AbstractAsyncContextManager, suppress
from dataclasses import dataclass, field
from functools import cache
from itertools import count
from pathlib import Path
from types import TracebackType
from typing import Any, Final, Self, TypeVar, get_type_hints

from wraft.coordination.state.commands import Command
from wraft.coordination.state.queries import Query
from wraft.core import (
    MsgpackDecoder,
    NoLeader,
    OutcomeUnknown,
    Stopped,
    StoppedMeanwhile,
    errors,
)
from wraft.core.clients import FAILED, NodeThread
from wraft.node.client.batches import Batches
from wraft.node.client.reconnection import Connector, Reconnection
from wraft.node.errors import ClientRefused, NotConnected
from wraft.node.service.control_socket import LocalConnector, NotRunning
from wraft.node.service.messages import (
    Answered,
    Answers,
    Applied,
    Ask,
    Forget,
    Hello,
    LeaderChanged,
    NextPage,
    Page,
    Refused,
    Rejected,
    SnapshotInstalled,
    Welcome,
    decode_from_member,
    encode,
)
from wraft.transport.common.cluster_key import parse_invitation

T = TypeVar("T")

_CLOSE_TIMEOUT: Final = 1.0
_SECONDS_WITHOUT_LEADER: Final = 3.0
"""After this time the client tries another member: this one may be cut off from the others."""


class Client:
    """Uses a cluster with the State `Coordination` from a program that is not a member.

        async with Client("db1.example:7400", cluster_key) as client:
            await Cluster(client).put("colour", "red")

    Programs without `async` use `BlockingCluster(client)`. It connects with the first call, in each
    process that a web server forks. With `with client`, it connects and disconnects there.

    It is connected to one member at a time. If that one stops, it continues with another one, whose
    address it has learned. Each command is applied once, also then.

    :param server: the address of a member, or several with commas between them
    :param cluster_key: the cluster key (not the name of its file), or any member's link
    :param data_directory: the member of this directory on this machine, in place of an address
    :param certificates: as for `Member`, if the members have certificates of their own
    :param name: that of the `Coordination`, if the members have `NamedStates`
    :param owner: the name under which this program has locks; the default is "host:process id"
    :param timeout: seconds that each call may take, also the first connection. A large answer
        comes in pages, and each has this time
    :raises ValueError: the address or the cluster key is malformed
    :raises OSError: a certificate cannot be used
    """

    _own_thread: LoopThread | None = None
    _thread: NodeThread
    _running: asyncio.Task[None] | None = None
    _leaving: asyncio.TimerHandle | None = None
    _is_started = False
    _is_stopped = True

    def __init__(
        self,
        server: str | Sequence[str] | None = None,
        cluster_key: str | None = None,
        *,
        data_directory: str | os.PathLike[str] | None = None,
        certificates: Sequence[str | os.PathLike[str]] | None = None,
        name: str | None = None,
        owner: str | None = None,
        timeout: float = 10.0,
    ) -> None:
        self._connector: Connector
        if data_directory is not None and server is None:
            self._connector = LocalConnector(data_directory)
        elif data_directory is None and server is not None and cluster_key is not None:
            self._connector = connector(server, parse_invitation(cluster_key), certificates)
        else:
            raise ValueError("give either server and cluster_key, or data_directory")
        self._owner = owner
        self._name = name
        self._timeout = timeout
        self._starting = threading.Lock()

    # --- start and end ----------------------------------------------------------------------------

    async def __aenter__(self) -> Self:
        """Connect.

        :raises NotConnected: no member was reached in time
        :raises ClientRefused: the members have another cluster key, or another State
        """
        loop = asyncio.get_running_loop()
        self._thread = NodeThread()
        self._is_started = True
        self._welcomed: asyncio.Future[None] = loop.create_future()
        self._batches = Batches(self._send)
        self._queries = PendingQueries(self._send)
        self._reconnection = Reconnection(
            self._connector,
            encode(Hello(self._batches.client, self._name)),
            on_message=self._on_message,
            on_lost=self._on_lost,
            on_failed=self._on_failed,
        )
        self._is_stopped = False
        self._running = loop.create_task(self._reconnection.run())
        try:
            async with asyncio.timeout(self._timeout):
                await self._welcomed
        except BaseException as error:
            await self._stop()
            self._is_started = False
            if isinstance(error, TimeoutError):
                raise NotConnected(f"no member was reached: {self._problem}") from None
            raise
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        """Disconnect. Commands under way have a second: one may give a lock back."""
        with suppress(TimeoutError):
            async with asyncio.timeout(_CLOSE_TIMEOUT):
                await self._batches.wait_until_idle()
        await self._stop()

    async def _stop(self) -> None:
        self._is_stopped = True
        self._batches.fail_all(lambda: StoppedMeanwhile("this client is closed"))
        self._queries.fail_all(lambda: Stopped("this client is closed"))
        if self._leaving is not None:
            self._leaving.cancel()
        if self._running is not None:
            self._running.cancel()
            await asyncio.wait([self._running])

    def __enter__(self) -> Self:
        """Connect, in a thread of its own. Raises what `__aenter__` raises."""
        self._own_thread = LoopThread(self)
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        """Disconnect, and end the thread."""
        if self._own_thread is not None:
            self._own_thread.stop()

    # --- the calls of a `MemberConnection` --------------------------------------------------------

    @property
    def owner(self) -> str:
        """See `MemberConnection`. A process that was forked from this one has another name."""
        return self._owner or f"{socket.gethostname()}:{os.getpid()}"

    async def propose(self, command: Command, /) -> int:
        """See `MemberConnection`."""
        self._require_running()
        data = encode(command if self._name is None else (self._name, command))
        version: int = getattr(command, "state_version", 0)
        try:
            outcome = await self._batches.propose(data, version, self._timeout)
        except (NoLeader, OutcomeUnknown) as error:
            if self._reconnection.is_connected:
                raise
            raise type(error)(f"{error}; no member is connected: {self._problem}") from None
        if outcome.status == FAILED:
            raise errors.command_failure(outcome.data)
        return _decode_number(outcome.data)

    async def query(self, query: Query[T], /) -> T:
        """See `MemberConnection`."""
        self._require_running()
        reason = "no answer in time"
        try:
            async with asyncio.timeout(self._timeout) as limit:

                def on_page() -> None:
                    if not limit.expired():
                        limit.reschedule(asyncio.get_running_loop().time() + self._timeout)

                while True:
                    try:
                        answer: T = await self._queries.ask(query, wait=False, on_page=on_page)
                    except NoLeader as error:
                        reason = str(error)
                    else:
                        return answer
        except TimeoutError:
            if not self._reconnection.is_connected:
                reason = f"no member is connected: {self._problem}"
            raise NoLeader(f"{reason}: nothing was read") from None

    async def wait(self, query: Query[T | None], /) -> T:
        """See `MemberConnection`. It goes on at another member if this one stops."""
        self._require_running()
        answer: T = await self._queries.ask(query, wait=True)
        return answer

    def call(self, start: Callable[[], Coroutine[Any, Any, T]], /) -> T:
        """See `MemberConnection`."""
        with self._starting:
            if not self._is_started:
                self.__enter__()
        return self._thread.run(start)

    def _require_running(self) -> None:
        if self._is_stopped:
            raise Stopped("this client is not connected: use it in a `with` block")

    # --- what the member says ---------------------------------------------------------------------

    @property
    def _problem(self) -> str:
        return self._reconnection.problem or "no answer"

    def _send(self, message: bytes) -> None:
        self._reconnection.send(message)

    def _on_lost(self) -> None:
        self._batches.on_lost()
        self._queries.on_lost()

    def _on_failed(self, error: OSError) -> None:
        if getattr(error, "is_final", False):
            kind = NotConnected if isinstance(error, NotRunning) else ClientRefused
            self._give_up(kind(str(error)))

    def _give_up(self, error: NotConnected) -> None:
        """End the first attempt to connect."""
        if not self._welcomed.done():
            self._welcomed.set_exception(error)

    def _on_message(self, data: bytes) -> None:
        match decode_from_member(data):
            case Applied() as applied:
                self._batches.on_applied(applied)
            case Answered() | Refused() as answer:
                self._queries.on_answer(answer)
            case Page() as page:
                self._queries.on_page(page)
            case Answers() as message:
                self._batches.on_answers(message)
            case LeaderChanged() as change:
                self._batches.on_leader(change)
                self._leave_without_leader(change)
            case Rejected(reason):
                self._give_up(ClientRefused(reason))
                self._reconnection.leave(reason)  # Other members have served this client before.
            case SnapshotInstalled():
                self._batches.on_snapshot_installed()
            case Welcome() as welcome:
                self._batches.on_welcome(welcome)
                self._queries.on_welcome()
                if not self._welcomed.done():
                    self._welcomed.set_result(None)

    def _leave_without_leader(self, change: LeaderChanged) -> None:
        if self._leaving is not None:
            self._leaving.cancel()
            self._leaving = None
        if change.leader is None:
            self._leaving = asyncio.get_running_loop().call_later(
                _SECONDS_WITHOUT_LEADER, self._reconnection.leave, "it has found no leader"
            )


def connector(
    server: str | Sequence[str],
    key: str,
    certificates: Sequence[str | os.PathLike[str]] | None,
) -> Connector:
    """Return what connects to members over TCP.

    :raises ValueError: an address is malformed
    :raises OSError: a certificate cannot be used
    """
    # The transport takes long to load, and a member of this machine does not need it.
    from wraft.transport.common import LinkSettings  # noqa: PLC0415  see above
    from wraft.transport.tcp import CertificateFiles, TcpClient, TcpSettings  # noqa: PLC0415

    # After a change of members, all commands that may be pending are sent at once.
    return TcpClient(
        key,
        server,
        certificates=CertificateFiles(*map(Path, certificates)) if certificates else None,
        settings=TcpSettings(link=LinkSettings(send_limit=16 * 2**20)),
    )


_ERRORS: Final[dict[str, Callable[[str], Exception]]] = {
    "NoLeader": errors.NoLeader,
    "ValueError": ValueError,
}


@dataclass
class _PendingQuery:
    message: bytes
    answered: asyncio.Future[bytes]
    on_page: Callable[[], None]
    pages: bytearray = field(default_factory=bytearray)


class PendingQueries:
    """Asks each query until there is an answer: again at each member that the client connects to.

    :param send: sends a message to the member, if one is connected
    """

    def __init__(self, send: Callable[[bytes], None]) -> None:
        self._send = send
        self._is_connected = False
        self._numbers = count()
        self._pending: dict[int, _PendingQuery] = {}

    async def ask(
        self, query: Any, *, wait: bool, on_page: Callable[[], None] = lambda: None
    ) -> Any:
        """Return the answer. See `Ask`.

        :param on_page: called when a part of a large answer has come
        :raises NoLeader: the member has found no leader for a while
        """
        number = next(self._numbers)
        message = encode(Ask(number, encode(query), wait))
        answered = asyncio.get_running_loop().create_future()
        self._pending[number] = _PendingQuery(message, answered, on_page)
        if self._is_connected:
            self._send(message)
        try:
            answer = await answered
        except asyncio.CancelledError:
            self._send(encode(Forget(number)))
            raise
        finally:
            del self._pending[number]
        kind: Any = type(query)
        return _decoder_for(kind).decode(answer)

    def on_lost(self) -> None:
        """No member is connected."""
        self._is_connected = False

    def fail_all(self, error: Callable[[], errors.RaftError]) -> None:
        """End all queries."""
        for pending in self._pending.values():
            if not pending.answered.done():
                pending.answered.set_exception(error())

    def on_welcome(self) -> None:
        """A member is connected: ask it everything."""
        self._is_connected = True
        for pending in self._pending.values():
            pending.pages = bytearray()  # This member answers at another revision.
            self._send(pending.message)

    def on_answer(self, answer: Answered | Refused) -> None:
        """Take an answer."""
        pending = self._pending.get(answer.number)
        if pending is None or pending.answered.done():
            return
        if isinstance(answer, Answered):
            pending.answered.set_result(answer.answer)
        else:
            error = _ERRORS.get(answer.error, errors.RaftError)
            pending.answered.set_exception(error(answer.message))

    def on_page(self, page: Page) -> None:
        """Take a part of an answer."""
        self._send(encode(NextPage()))
        pending = self._pending.get(page.number)
        if pending is not None and not pending.answered.done():
            pending.pages += page.data
            pending.on_page()
            if page.is_last:
                pending.answered.set_result(bytes(pending.pages))


_decode_number: Final = MsgpackDecoder(int).decode


@cache
def _decoder_for(query: Any) -> MsgpackDecoder[Any]:
    """Return the decoder for the answers to queries of this type."""
    return MsgpackDecoder(get_type_hints(query.answer)["return"])


class LoopThread:
    """Enters `context` in a new thread, for programs without an event loop. Raises as that does."""

    def __init__(self, context: AbstractAsyncContextManager[object]) -> None:
        self._context = context
        self._entered: Future[tuple[asyncio.AbstractEventLoop, asyncio.Event]] = Future()
        # A daemon: a program that forgets `stop` can end nevertheless.
        self._thread = threading.Thread(target=self._run, name="wraft client", daemon=True)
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
