"""A worker process. The parent starts it, and gives it the connections of its rooms.

It ignores signals, because Ctrl-C and systemd send them to all processes: the parent tells it when
to stop. It also stops if the parent has gone.
"""

import asyncio
import signal
import socket
import sys
from typing import Final

import msgspec
from msgspec import Struct

from wraft.introducer.metrics import Counts, Metrics
from wraft.introducer.options import Options
from wraft.introducer.process import Shutdown, write_log
from wraft.introducer.websocket_server import Server
from wraft.transport.common.decoding import JsonDecoder

# Parent and worker talk over a pair of Unix sockets. The parent sends one byte at a time, and
# `CONNECTION` comes with a file descriptor. The worker sends lines with a `Report` as JSON.
CONNECTION: Final = b"c"
"""Serve this connection."""
STOP: Final = b"s"
"""Stop, as after a signal: see `Shutdown.request`."""


class Report(Struct, frozen=True):
    """What a worker has counted."""

    counts: Counts
    metrics: Metrics


_REPORT_SECONDS = 1.0


def main() -> None:
    """Run until the parent says so. The number of the socket to it is the only argument."""
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.SIG_IGN)
    options = JsonDecoder(Options).decode(sys.stdin.buffer.read())
    write_log(options.log_level)
    with socket.socket(fileno=int(sys.argv[1])) as channel:
        asyncio.run(_Worker(channel, options).run())


class _Worker:
    def __init__(self, channel: socket.socket, options: Options) -> None:
        channel.setblocking(False)
        self._channel = channel
        self._options = options
        self._server = Server(None, options.settings)
        self._shutdown = Shutdown()
        self._tasks: set[asyncio.Task[None]] = set()

    async def run(self) -> None:
        loop = asyncio.get_running_loop()
        async with self._server:
            reports = loop.create_task(self._report())
            loop.add_reader(self._channel, self._receive)
            await self._shutdown.wait(self._server, self._options.drain_seconds)
            loop.remove_reader(self._channel)
            reports.cancel()

    def _receive(self) -> None:
        """Take what the parent sends, one message at a time: other connections wait, too."""
        try:
            message, files, _, _ = socket.recv_fds(self._channel, 1, 1)
        except BlockingIOError:
            return
        except OSError:
            message, files = b"", []
        if message == CONNECTION:
            connection = socket.socket(fileno=files[0])
            connection.setblocking(False)
            task = asyncio.get_running_loop().create_task(self._server.adopt(connection))
            self._tasks.add(task)
            task.add_done_callback(self._tasks.discard)
            return
        self._shutdown.request()
        if not message:  # the parent has gone, and its clients with it
            self._shutdown.request()
            asyncio.get_running_loop().remove_reader(self._channel)

    async def _report(self) -> None:
        while True:
            report = Report(self._server.counts(), self._server.metrics)
            line = msgspec.json.encode(report) + b"\n"
            await asyncio.get_running_loop().sock_sendall(self._channel, line)
            await asyncio.sleep(_REPORT_SECONDS)


if __name__ == "__main__":
    main()
