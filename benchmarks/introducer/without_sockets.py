"""Serves more clients than a process may have open files here.

`python -m benchmarks.introducer.without_sockets` shows whether memory and time for a client grow
with the number of clients. All of the introducer runs but its TCP connections: its WebSockets get
from memory what clients would send, and write into memory. It needs Linux, whose /proc has the
memory of the process.
"""

import asyncio
import os
import time
from typing import Any, Final

from benchmarks.introducer.clients import TEXT, encode_frame, encode_request
from benchmarks.introducer.dialects import ROOM
from benchmarks.introducer.dialects import Introducer as Dialect
from benchmarks.introducer.report import KIB
from benchmarks.introducer.servers import Process
from wraft.introducer.limits import Limits
from wraft.introducer.network.clients import Clients
from wraft.introducer.network.handshake import Handshake
from wraft.introducer.network.websocket import WebSocket
from wraft.introducer.room_rules import Introducer
from wraft.introducer.settings import Settings
from wraft.introducer.status_pages import StatusPages

STEPS: Final = (1_000, 10_000, 50_000, 100_000)
"""So many clients are there at each measurement."""
_SIGNALS: Final = 5_000
_TURN: Final = 100
"""Clients that join before the introducer's timers run."""


class Memory(asyncio.Transport):
    """Keeps only the last that was written."""

    def __init__(self) -> None:
        super().__init__()
        self.written = b""

    def get_extra_info(self, name: str, default: Any = None) -> Any:
        """Return the address of the client."""
        return ("127.0.0.1", 1) if name == "peername" else default

    def is_closing(self) -> bool:
        """Return whether `close` was called."""
        return False

    def write(self, data: bytes | bytearray | memoryview) -> None:
        """Replace what was written before."""
        self.written = bytes(data)

    def abort(self) -> None:
        """Fail, as nothing here is a reason to end a connection."""
        raise ConnectionError(f"the introducer ends a connection after {self.written!r}")


class Benchmark:
    """An introducer with its clients. Make it while an event loop runs."""

    def __init__(self, most: int) -> None:
        limits = Limits(connections=most, rooms=most)
        rules = Introducer(limits)
        settings = Settings(limits=limits)
        self._server = Clients(rules, Handshake(rules, StatusPages(rules), settings), settings)
        self._dialect = Dialect()
        self._clients: list[tuple[WebSocket, Memory]] = []

    async def join(self, total: int) -> float:
        """Let clients join until there are so many. Return the processor time for each."""
        new = total - len(self._clients)
        started = time.process_time()
        while len(self._clients) < total:
            for _ in range(min(_TURN, total - len(self._clients))):
                self._join()
            await asyncio.sleep(0)
        return (time.process_time() - started) / new

    def signal(self, count: int) -> float:
        """Relay so many signals, in all rooms in turn. Return the processor time for each."""
        rooms = len(self._clients) // ROOM
        started = time.process_time()
        for number in range(count):
            sender = number % rooms * ROOM
            signal = self._dialect.signal(sender, sender + 1)
            _read(self._clients[sender][0], encode_frame(TEXT, signal))
            if not self._dialect.is_signal(_payload(self._clients[sender + 1][1])):
                raise ConnectionError("a signal has not arrived")
        return (time.process_time() - started) / count

    def _join(self) -> None:
        client, transport = len(self._clients), Memory()
        websocket = self._server.make_websocket()
        websocket.connection_made(transport)
        _read(websocket, encode_request(self._dialect.path(client), 1))
        _read(websocket, encode_frame(TEXT, self._dialect.join(client)))
        if not self._dialect.is_welcome(_payload(transport)):
            raise ConnectionError(f"the introducer answers {transport.written!r}")
        self._clients.append((websocket, transport))


def _read(websocket: WebSocket, data: bytes) -> None:
    websocket.get_buffer(-1)[: len(data)] = data
    websocket.buffer_updated(len(data))


def _payload(transport: Memory) -> bytes:
    return transport.written[transport.written.index(b"{") :]


async def main() -> None:
    """Measure and print."""
    process = Process(os.getpid(), 0)
    benchmark = Benchmark(STEPS[-1])
    await benchmark.join(ROOM)
    before = process.memory()
    print(" clients  KiB each  us a join  us a signal")
    for total in STEPS:
        join = await benchmark.join(total) * 1e6
        memory = (process.memory() - before) / total / KIB
        signal = benchmark.signal(_SIGNALS) * 1e6
        print(f"{total:8,}{memory:10.1f}{join:11.0f}{signal:13.0f}")


if __name__ == "__main__":
    asyncio.run(main())
