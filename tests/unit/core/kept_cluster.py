"""Members that come and go, and their keepers, connected by a `MemoryNetwork`."""

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from typing import Any

import anyio
from msgspec.structs import replace

from tests.waiting import eventually
from wraft.core import Config, Context, Node, Refused
from wraft.core._keeper import Keeper, KeeperRequest, MemoryKeeperStorage
from wraft.core._types import timestamp_of
from wraft.core._wire.codec import decode_any_message, decode_header, encode_header, encode_message
from wraft.core._wire.messages import FetchReply
from wraft.core.memory import MemoryNetwork, MemoryStorage

CONFIG = Config(
    heartbeat_interval=0.02,
    election_timeout=0.2,
    retry_interval=0.1,
    propose_timeout=60,
    max_append_bytes=200,
    snapshot_chunk_bytes=100,
)


class Items:
    """A list."""

    def __init__(self) -> None:
        self.items: list[str] = []

    def apply(self, item: str, context: Context) -> list[str]:
        self.items.append(item)
        return list(self.items)

    def snapshot(self) -> bytes:
        return "\n".join(self.items).encode()

    def restore(self, data: bytes) -> None:
        self.items = data.decode().splitlines()


class RunningKeeper:
    """A keeper on a network in memory."""

    def __init__(self, network: MemoryNetwork, name: str) -> None:
        self.name = name
        self.storage = MemoryKeeperStorage()
        self.wall_clock: Callable[[], float] = lambda: 0.0
        """By default it sends no time."""
        self._network = network

    async def start(self) -> None:
        keeper, transport = Keeper(), self._network.transport()
        self.stop = transport.stop
        connected: set[str] = set()

        def deliver(sender: str, payload: bytes) -> None:
            request = decode_any_message(payload)
            if isinstance(request, KeeperRequest):
                now = asyncio.get_running_loop().time()
                reply = keeper.answer(self.storage, sender, decode_header(payload), request, now)
                if isinstance(reply, FetchReply):
                    reply = replace(reply, time=timestamp_of(self.wall_clock()))
                if reply is not None:
                    header = encode_header(self.storage.state.header)
                    transport.send(sender, encode_message(reply, header))

        def peers_changed(peers: frozenset[str]) -> None:
            for gone in connected - peers:
                keeper.on_disconnected(gone)
            connected.update(peers)

        await transport.start(self.name, deliver, peers_changed)


class People:
    """Members that come and go, and their keepers."""

    def __init__(self, config: Config = CONFIG) -> None:
        self.config = config
        self.network = MemoryNetwork()
        self.keepers: list[RunningKeeper] = []
        self.storages: dict[str, MemoryStorage] = {}
        self.queues: dict[str, dict[int, bytes]] = {}

    @asynccontextmanager
    async def visit(self, name: str) -> AsyncIterator[Node[Items]]:
        is_first = not self.storages
        storage = self.storages.setdefault(name, MemoryStorage())
        async with Node(
            Items(),
            node_id=name,
            storage=storage,
            transport=self.network.transport(),
            config=self.config,
            bootstrap=is_first,
            queue=self.queues.setdefault(name, {}),
        ) as node:
            yield node

    async def keep(self, node: Node[Any], count: int = 1) -> None:
        for _ in range(count):
            self.keepers.append(RunningKeeper(self.network, f"@{len(self.keepers)}"))
            await self.keepers[-1].start()
        await node.admin.set_keepers([keeper.name for keeper in self.keepers[-count:]])

    async def begin(self, count: int = 1) -> None:
        async with self.visit("ann") as ann:
            await ann.propose("first")
            await self.keep(ann, count)

    async def add(self, name: str, item: str) -> list[str]:
        async with self.visit(name) as node:
            return await node.propose(item)


class Devices(People):
    """Pages. Each is killed at the end of its visit, so the next one replays its log."""

    @asynccontextmanager
    async def open(self, name: str, app: Any) -> AsyncIterator[Node[Any]]:
        is_first = not self.storages
        async with Node(
            app(),
            node_id=name,
            storage=self.storages.setdefault(name, MemoryStorage()),
            transport=self.network.transport(),
            config=replace(self.config, switch_immediately=True),
            bootstrap=is_first,
        ) as node:
            yield node
            await anyio.sleep(1)  # until it has stored its commit index
            node.host.halt(Refused("killed"))


async def enter(node: Node[Any], command: Any) -> Any:
    """Propose a command as a page does. Return its result or its error."""
    ended: list[Any] = []
    node.host.enqueue(command, ended.append)
    return (await eventually(lambda: ended))[0]
