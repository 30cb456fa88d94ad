"""The real keeper behind a WebSocket on which a test sees all frames, and can change them."""

import asyncio
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from pathlib import Path
from typing import Any, Self

from websockets.asyncio.server import ServerConnection, serve
from websockets.exceptions import ConnectionClosed

from tests.unit.core.kept_cluster import CONFIG, Items
from tests.waiting import eventually
from tools.harness.ports import free_ports
from wraft.core import Node, Viewer
from wraft.core.memory import MemoryStorage
from wraft.keeper import KeeperServer, Limits
from wraft.transport.common import ConnectionSettings, Kind, new_key, new_node_id
from wraft.transport.keeper import (
    KeeperEvent,
    KeeperInfo,
    SourceStatus,
    follow,
    frames,
    view_key_of,
)
from wraft.transport.keeper.native import NativeKeeperTransport, NativePlatform

SETTINGS = ConnectionSettings(ping_interval=0.05, dead_after=60)
LIMITS = Limits(copy_bytes=2**24, total_bytes=2**28, address_copies=9, days=30, room_members=9)

Tamper = Callable[[frames.KeeperFrame], Sequence[frames.KeeperFrame]]


class TappedKeeper:
    def __init__(self, folder: Path, **options: Any) -> None:
        self.folder = folder
        self.traffic: list[bytes] = []
        """All frames, of both directions."""
        self.tamper: Tamper = lambda frame: [frame]
        """Returns what is sent instead of a frame."""
        self.links: list[_Link] = []
        self._options = {
            "limits": LIMITS,
            "is_own_host": lambda host: host == frames.host_of(self.url),
            **options,
        }
        (self._port,) = free_ports(1)
        """No other program gets it between `stop` and `start`."""
        self._stack = AsyncExitStack()

    @property
    def url(self) -> str:
        return f"ws://127.0.0.1:{self._port}{frames.PATH}"

    async def start(self) -> None:
        enter = self._stack.enter_async_context
        self.server = await enter(KeeperServer(str(self.folder), **self._options))
        await enter(serve(self._serve, "127.0.0.1", self._port, max_size=None, close_timeout=0.1))

    async def stop(self) -> None:
        await self._stack.aclose()

    async def restart(self, **options: Any) -> None:
        await self.stop()
        self._options |= options
        await self.start()

    async def _serve(self, websocket: ServerConnection) -> None:
        link = _Link(self)
        self.links.append(link)
        connection = self.server.connect(link, None)
        writer = asyncio.create_task(link.write(websocket))
        try:
            with suppress(ConnectionClosed):
                while True:
                    self.traffic.append(await websocket.recv(decode=False))
                    self.server.on_frame(connection, self.traffic[-1])
        finally:
            self.server.on_closed(connection)
            self.links.remove(link)
            writer.cancel()


class _Link:
    def __init__(self, keeper: TappedKeeper) -> None:
        self._keeper = keeper
        self.outgoing: asyncio.Queue[bytes | None] = asyncio.Queue()

    def send(self, frame: bytes) -> None:
        self._keeper.traffic.append(frame)
        for changed in self._keeper.tamper(frames.decode_keeper_frame(frame)):
            self.outgoing.put_nowait(frames.encode_frame(changed))

    def close(self, code: int = 0, reason: str = "") -> None:
        self.outgoing.put_nowait(None)

    def hold(self) -> None: ...
    def release(self) -> None: ...
    def admit(self, largest_frame: int | None) -> None: ...

    async def write(self, websocket: ServerConnection) -> None:
        with suppress(ConnectionClosed):
            while (frame := await self.outgoing.get()) is not None:
                await websocket.send(frame)
            await websocket.close()


class Visit:
    """A member while it runs."""

    def __init__(self, node: Node[Items], transport: NativeKeeperTransport) -> None:
        self.node = node
        self.transport = transport

    @property
    def error(self) -> str:
        return self.transport.keepers[0].error or ""

    @property
    def items(self) -> list[str]:
        assert isinstance(self.node.state, Items)
        return self.node.state.items

    async def keep(self, **options: Any) -> None:
        await self.transport.keep(self.node.admin, **{"timeout": 60, **options})


async def look_at(transport: NativeKeeperTransport) -> tuple[KeeperInfo, ...]:
    """Return what each keeper tells a newcomer, which joins no cluster."""
    await transport.start(new_node_id(), lambda _peer, _message: None, lambda _peers: None)
    try:
        await eventually(
            lambda: all(keeper.connected or keeper.error for keeper in transport.keepers)
        )
        return transport.keepers
    finally:
        await transport.stop()


class Room:
    """Keepers, and the members of one cluster key, which have no other network."""

    def __init__(self, folder: Path) -> None:
        self.key = new_key(kind=Kind.KEPT)
        self.config = CONFIG
        self.keepers: list[TappedKeeper] = []
        self.storages: dict[str, MemoryStorage] = {}
        self.events: list[KeeperEvent] = []
        self._folder = folder

    async def add_keeper(self, **options: Any) -> TappedKeeper:
        keeper = TappedKeeper(self._folder / str(len(self.keepers)), **options)
        self.keepers.append(keeper)
        await keeper.start()
        return keeper

    def transport(self, **options: Any) -> NativeKeeperTransport:
        urls = [keeper.url for keeper in self.keepers]
        options = {"on_event": self.events.append, "settings": SETTINGS, **options}
        return NativeKeeperTransport(self.key, urls, **options)

    @asynccontextmanager
    async def visit(
        self, name: str, *, bootstrap: bool = False, **options: Any
    ) -> AsyncIterator[Visit]:
        transport = self.transport(**options)
        async with Node(
            Items(),
            node_id=id_of(name),
            storage=self.storages.setdefault(name, MemoryStorage()),
            transport=transport,
            config=self.config,
            bootstrap=bootstrap,
        ) as node:
            yield Visit(node, transport)

    async def begin(self, *items: str) -> None:
        """Let ann start a kept cluster with these items, and leave."""
        if not self.keepers:
            await self.add_keeper()
        async with self.visit("ann", bootstrap=True) as ann:
            await ann.keep()
            for item in items:
                await ann.node.propose(item)

    async def add(self, name: str, item: str) -> list[str]:
        async with self.visit(name) as member:
            return await member.node.propose(item)

    async def close(self) -> None:
        for keeper in self.keepers:
            await keeper.stop()


def id_of(name: str) -> str:
    return f"{name}-00000000"


class Endpoint:
    """A transport without a node."""

    def __init__(self, name: str, transport: Any) -> None:
        self.id = id_of(name)
        self.transport = transport
        self.received: list[tuple[str, bytes]] = []
        self.peers: frozenset[str] = frozenset()

    async def __aenter__(self) -> Self:
        await self.transport.start(
            self.id,
            lambda *message: self.received.append(message),
            lambda peers: setattr(self, "peers", peers),
        )
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.transport.stop()

    async def meet(self, other: "Endpoint") -> None:
        await eventually(lambda: other.id in self.peers and self.id in other.peers)


class Watcher:
    def __init__(self) -> None:
        self.viewer = Viewer(Items())
        self.status = SourceStatus()

    async def sees(self, *items: str) -> None:
        await eventually(lambda: self.viewer.state.items == [*items] and self.status.is_live)


@asynccontextmanager
async def watch(room: Room) -> AsyncIterator[Watcher]:
    watcher, platform = Watcher(), NativePlatform()
    key, urls = await view_key_of(room.key, platform), [keeper.url for keeper in room.keepers]
    task = asyncio.create_task(
        follow(watcher.viewer, key, urls, platform, report=lambda s: setattr(watcher, "status", s))
    )
    try:
        yield watcher
    finally:
        task.cancel()
        await asyncio.wait([task])
