"""The parent: accepts all connections, and passes each one on to the worker of its room."""

import asyncio
import logging
import socket
import sys
import zlib
from collections import deque
from functools import partial
from types import TracebackType
from typing import Self
from urllib.parse import parse_qs

import msgspec

from wraft.introducer.metrics import Counts, Metrics, add_metrics, without_gauges
from wraft.introducer.network.handshake import Handshake
from wraft.introducer.options import Options
from wraft.introducer.room_rules import Introducer
from wraft.introducer.status_pages import METRICS_PATH, StatusPages, answer, path_of, serve_pages
from wraft.introducer.websocket_server import (
    BACKLOG,
    address_of,
    limit_send_buffers,
    make_keeper,
    url_of,
)
from wraft.introducer.workers.first_lines import FirstLines
from wraft.introducer.workers.worker import CONNECTION, STOP, Report
from wraft.transport.common.decoding import JsonDecoder

_PAUSE = 1.0
"""Seconds until connections are accepted again, after the system had no file for one."""


class Parent:
    """Like `websocket_server.Server`, but with workers."""

    def __init__(self, address: tuple[str | None, int], options: Options) -> None:
        self._address = address
        self._options = options
        self._pages = StatusPages(self)
        settings = options.settings
        self._handshake = Handshake(Introducer(settings.limits), self._pages, settings)
        """Only limits the connections of an address. The workers do the rest."""
        self._workers: list[WorkerProcess] = []
        self._tasks: list[asyncio.Task[None]] = []
        self._answers: set[asyncio.Task[None]] = set()
        self._first_lines: FirstLines | None = None
        self._sockets: list[socket.socket] = []
        self._listener: asyncio.Server | None = None
        self._metrics_listener: asyncio.Server | None = None

    @property
    def port(self) -> int:
        """The TCP port, of the first address if there are several."""
        return address_of(self._listener)[1]

    @property
    def url(self) -> str:
        """The URL for clients on this machine, of the first address if there are several."""
        return url_of(self._listener)

    def counts(self) -> Counts:
        """Return how many rooms, members and connections all workers have."""
        counts = [worker.counts for worker in self._workers]
        return Counts(
            rooms=sum(one.rooms for one in counts),
            members=sum(one.members for one in counts),
            connections=sum(one.connections for one in counts),
        )

    @property
    def metrics(self) -> Metrics:
        """What has happened in all workers, also in those that have ended."""
        return add_metrics(worker.metrics for worker in self._workers)

    async def drain(self, seconds: float) -> None:  # noqa: ARG002  the workers know it
        """Let all workers drain. Return when they have ended."""
        self._pages.is_ready = False
        for worker in self._workers:
            worker.stop()
        await asyncio.wait(self._tasks)

    async def __aenter__(self) -> Self:
        try:
            await self._start()
        except BaseException:
            await self.__aexit__(None, None, None)
            raise
        return self

    async def _start(self) -> None:
        loop = asyncio.get_running_loop()
        if keeper := make_keeper(self._options.settings, self._handshake):
            async with keeper:  # Creates the tables, and explains a problem once for all workers.
                pass
        # It never accepts anything: only its sockets are used.
        self._listener = await loop.create_server(
            asyncio.Protocol, *self._address, start_serving=False
        )
        limit_send_buffers(self._listener)
        settings = self._options.settings
        if settings.metrics_address is not None:
            self._metrics_listener = await serve_pages(self._pages, *settings.metrics_address)
        limits = settings.limits
        self._first_lines = FirstLines(limits.join_seconds, self._route, most=limits.connections)
        self._workers = [
            WorkerProcess(number, self._options) for number in range(self._options.workers)
        ]
        self._tasks = [loop.create_task(worker.run()) for worker in self._workers]
        for worker, task in zip(self._workers, self._tasks, strict=True):
            running = loop.create_task(worker.is_running.wait())
            await asyncio.wait({running, task}, return_when=asyncio.FIRST_COMPLETED)
            running.cancel()
            if task.done():
                task.result()  # raises
        for listening in self._listener.sockets:
            accepting = listening.dup()
            accepting.listen(BACKLOG)
            self._sockets.append(accepting)
            loop.add_reader(accepting, self._accept, self._first_lines, accepting)

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        traceback: TracebackType | None,
    ) -> None:
        loop = asyncio.get_running_loop()
        for accepting in self._sockets:
            loop.remove_reader(accepting)
            accepting.close()
        if self._listener is not None:
            self._listener.close()
        if self._first_lines is not None:
            self._first_lines.close()
        if self._metrics_listener is not None:
            self._metrics_listener.close()
        for worker in self._workers:
            worker.stop()
            worker.stop()  # twice: now, without draining
        if self._tasks:
            await asyncio.wait(self._tasks)

    def _accept(self, first_lines: FirstLines, accepting: socket.socket) -> None:
        for _ in range(BACKLOG):
            try:
                connection, peer = accepting.accept()
            except (BlockingIOError, ConnectionError):
                return
            except OSError:  # there are too many open files
                loop = asyncio.get_running_loop()
                loop.remove_reader(accepting)
                again = partial(loop.add_reader, accepting, self._accept, first_lines, accepting)
                loop.call_later(_PAUSE, again)
                return
            address = peer[0] if isinstance(peer, tuple) else ""
            if self._handshake.may_connect(address, asyncio.get_running_loop().time()):
                first_lines.add(connection)
            else:
                connection.close()

    def _route(self, connection: socket.socket, line: bytes) -> None:
        """Choose who serves a connection that begins with this line."""
        # The line alone is a whole request, and the headers do not matter here.
        path, _, query = path_of(line + b"\r\n\r\n").partition("?")
        with_metrics = self._options.settings.metrics_address is None
        if self._pages.find(path) is not None and (path != METRICS_PATH or with_metrics):
            task = asyncio.get_running_loop().create_task(self._answer(connection))
            self._answers.add(task)
            task.add_done_callback(self._answers.discard)
            return
        # Clients without a room in the address meet at the first worker.
        (room,) = parse_qs(query).get("room", [""])[:1]
        number = zlib.crc32(room.encode()) % len(self._workers) if room else 0
        self._workers[number].give(connection)

    async def _answer(self, connection: socket.socket) -> None:
        reader, writer = await asyncio.open_connection(sock=connection)
        await answer(self._pages, reader, writer)


logger = logging.getLogger("wraft.introducer")

_RESTART_PAUSE = 1.0
"""Seconds between two starts, if the worker cannot run."""
_MAX_WAITING = 1000
"""Connections that can wait for the worker, for example while it starts."""
_NOTHING = Counts(0, 0, 0)


class WorkerProcess:
    """Worker `number`, as its parent sees it. When the process ends, another takes its place."""

    def __init__(self, number: int, options: Options) -> None:
        self.counts = _NOTHING
        """What it has reported last."""
        self._metrics = Metrics()
        self._earlier = Metrics()
        """Of the processes before this one."""
        self.is_running = asyncio.Event()
        """Set when it has reported for the first time."""
        self._number = number
        self._options = msgspec.json.encode(options)
        self._loop = asyncio.get_running_loop()
        self._channel: socket.socket | None = None
        self._waiting: deque[tuple[bytes, socket.socket | None]] = deque()
        """Messages, with their connections."""
        self._received = b""
        self._is_stopping = False

    @property
    def metrics(self) -> Metrics:
        """What has happened since `run` began."""
        return add_metrics((self._earlier, self._metrics))

    async def run(self) -> None:
        """Run the worker until `stop` was called and it has ended.

        :raises OSError: it cannot run.
        """
        while not self._is_stopping:
            started = self._loop.time()
            status = await self._run_process()
            self.counts = _NOTHING
            self._earlier, self._metrics = without_gauges(self.metrics), Metrics()
            if not self.is_running.is_set():
                raise OSError(f"worker {self._number} ended with status {status}")
            if not self._is_stopping:
                logger.error("worker %d ended with status %d, and restarts", self._number, status)
                await asyncio.sleep(max(0.0, started + _RESTART_PAUSE - self._loop.time()))

    def give(self, connection: socket.socket) -> None:
        """Let the worker serve a connection."""
        if len(self._waiting) < _MAX_WAITING:
            self._waiting.append((CONNECTION, connection))
            self._send()
        else:
            connection.close()

    def stop(self) -> None:
        """Tell the worker to stop, as with a signal. It is not replaced."""
        self._is_stopping = True
        self._waiting.append((STOP, None))
        self._send()

    async def _run_process(self) -> int:
        ours, theirs = socket.socketpair()
        with ours, theirs:
            process = await asyncio.create_subprocess_exec(
                *(sys.executable, "-m", "wraft.introducer.workers.worker", str(theirs.fileno())),
                stdin=asyncio.subprocess.PIPE,
                pass_fds=[theirs.fileno()],
            )
            theirs.close()
            ours.setblocking(False)
            if process.stdin is not None:  # it is a pipe
                process.stdin.write(self._options)
                process.stdin.close()
            self._channel = ours
            self._loop.add_reader(ours, self._receive, ours)
            self._send()
            try:
                return await process.wait()
            finally:
                self._channel = None
                self._loop.remove_reader(ours)
                self._loop.remove_writer(ours)

    def _send(self) -> None:
        """Send what waits, as far as the worker takes it."""
        while self._waiting and self._channel is not None:
            message, connection = self._waiting[0]
            files = [] if connection is None else [connection.fileno()]
            try:
                socket.send_fds(self._channel, [message], files)
            except BlockingIOError:
                self._loop.add_writer(self._channel, self._send)
                return
            except OSError:
                return  # the process has ended: the next one takes it
            self._waiting.popleft()
            if connection is not None:
                connection.close()  # the worker has its own descriptor
        if self._channel is not None:
            self._loop.remove_writer(self._channel)

    def _receive(self, channel: socket.socket) -> None:
        try:
            data = channel.recv(65_536)
        except BlockingIOError:
            return
        except OSError:
            data = b""
        if not data:
            self._loop.remove_reader(channel)
            return
        *lines, self._received = (self._received + data).split(b"\n")
        if lines:
            report = JsonDecoder(Report).decode(lines[-1])
            self.counts, self._metrics = report.counts, report.metrics
            self.is_running.set()
