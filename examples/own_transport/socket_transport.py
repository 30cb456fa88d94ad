"""A Transport over Unix sockets in one folder, and three members that use it.

Peers are not authenticated, so the folder must not be accessible to other users.
"""

import asyncio
import secrets
import tempfile
from collections.abc import Callable
from contextlib import AsyncExitStack, suppress
from pathlib import Path
from weakref import WeakSet

from msgspec import Struct

from wraft.core import Context, Node, command
from wraft.core.memory import MemoryStorage


class SocketTransport:
    """Connects members by name. `wraft.core.Transport` says what each method must guarantee."""

    max_payload = 1024 * 1024

    def __init__(self, folder: str) -> None:
        self._folder = Path(folder)
        self._writers: dict[str, asyncio.StreamWriter] = {}
        self._connections: WeakSet[asyncio.StreamWriter] = WeakSet()  # also those in a handshake
        self._tasks: list[asyncio.Task[None]] = []
        self._server: asyncio.Server | None = None

    async def start(
        self,
        node_id: str,
        deliver: Callable[[str, bytes], None],
        peers_changed: Callable[[frozenset[str]], None],
    ) -> None:
        self._node_id, self._deliver, self._peers_changed = node_id, deliver, peers_changed
        self._server = await asyncio.start_unix_server(self._accept, self._folder / node_id)
        self._tasks = [asyncio.create_task(self._connect())]

    async def _connect(self) -> None:
        """Connect to the members whose names sort before ours, and reconnect when needed."""
        while True:
            for path in self._folder.iterdir():
                if path.name < self._node_id and path.name not in self._writers:
                    try:  # This never waits for the peer. Over TCP, dial in a task with a timeout.
                        reader, writer = await asyncio.open_unix_connection(path)
                    except OSError:
                        continue  # the member is not running
                    self._connections.add(writer)
                    writer.write(self._node_id.encode() + b"\n")
                    serving = self._serve(path.name, reader, writer)
                    self._tasks.append(asyncio.create_task(serving))
            await asyncio.sleep(0.05)

    async def _accept(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._connections.add(writer)
        peer = b""
        if self._server is not None:
            with suppress(OSError):
                peer = await reader.readline()
        if peer and self._server is not None:
            await self._serve(peer.decode().strip(), reader, writer)
        else:  # One side has stopped in the meantime.
            writer.close()

    async def _serve(
        self, peer: str, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        self._writers[peer] = writer
        self._peers_changed(frozenset(self._writers))
        try:
            while head := await reader.readexactly(4):
                self._deliver(peer, await reader.readexactly(int.from_bytes(head, "big")))
        except OSError, asyncio.IncompleteReadError:
            pass
        finally:
            writer.transport.abort()
            if self._writers.get(peer) is writer:
                del self._writers[peer]
                self._peers_changed(frozenset(self._writers))

    def send(self, peer: str, payload: bytes) -> bool:
        if len(payload) > self.max_payload:
            raise ValueError(f"{len(payload)} bytes are over {self.max_payload}")
        writer = self._writers.get(peer)
        if writer is None or writer.transport.get_write_buffer_size() > 4 * self.max_payload:
            return False
        writer.write(len(payload).to_bytes(4, "big") + payload)
        return True

    async def stop(self) -> None:
        self._deliver = lambda *_: None
        self._peers_changed = lambda *_: None
        for task in self._tasks:
            task.cancel()
        for writer in self._connections:
            writer.transport.abort()  # `close` would wait until the peer has read everything.
        self._writers = {}
        server, self._server = self._server, None
        if server is not None:
            # asyncio leaks a connection that it is accepting just as the server closes.
            asyncio.get_running_loop().remove_reader(server.sockets[0])
            await asyncio.sleep(0)
            server.close()
        await asyncio.gather(*self._tasks, return_exceptions=True)


class Settings(Struct):
    """A small State to try it with."""

    items: dict[str, str] = {}

    @command
    def put(self, _context: Context, key: str, value: str) -> str | None:
        """Set a key, and return its previous value."""
        previous = self.items.get(key)
        self.items[key] = value
        return previous


async def main() -> None:
    """Start three members and replicate a command."""
    async with AsyncExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory())
        nodes = [
            Node(
                Settings(),
                node_id=secrets.token_hex(8),
                storage=MemoryStorage(),
                transport=SocketTransport(folder),
                bootstrap=number == 0,
            )
            for number in range(3)
        ]
        for node in nodes:
            await stack.enter_async_context(node)
        await nodes[2].propose(Settings.put("colour", "red"))
        print(await nodes[1].read(lambda state: state.items))


if __name__ == "__main__":
    asyncio.run(main())
