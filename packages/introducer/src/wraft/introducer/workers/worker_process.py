"""A worker, as its parent sees it. When the process ends, another one takes its place."""

import asyncio
import logging
import socket
import sys
from collections import deque

import msgspec

from wraft.introducer.monitoring.metrics import Counts, Metrics, add_metrics
from wraft.introducer.options import Options
from wraft.introducer.workers.channel import CONNECTION, STOP, Report

logger = logging.getLogger("wraft.introducer")

_PAUSE = 1.0
"""Seconds between two starts, if the worker cannot run."""
_MAX_WAITING = 1000
"""Connections that can wait for the worker, for example while it starts."""
_NOTHING = Counts(0, 0, 0)


class WorkerProcess:
    """Worker `number`. `run` starts the process and waits for its end."""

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
            self._earlier, self._metrics = self.metrics, Metrics()
            if not self.is_running.is_set():
                raise OSError(f"worker {self._number} ended with status {status}")
            if not self._is_stopping:
                logger.error("worker %d ended with status %d, and restarts", self._number, status)
                await asyncio.sleep(max(0.0, started + _PAUSE - self._loop.time()))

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
            report = msgspec.json.decode(lines[-1], type=Report)
            self.counts, self._metrics = report.counts, report.metrics
            self.is_running.set()
