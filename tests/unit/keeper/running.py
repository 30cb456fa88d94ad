"""An introducer with a keeper, and its members, in the process of a test."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from tests.unit.introducer.clients import request
from tests.unit.introducer.options import parse
from tools.harness.keeper_client import TIMEOUT, KeeperClient
from wraft.core import Config, Context, Node
from wraft.core.memory import MemoryStorage
from wraft.introducer import Server
from wraft.keeper import Limits
from wraft.transport.common import Kind, new_key
from wraft.transport.keeper.frames import Rejection
from wraft.transport.keeper.native import NativeKeeperTransport

KEY = new_key(kind=Kind.KEPT)
CONFIG = Config(
    heartbeat_interval=0.02,
    election_timeout=5,  # A new leader may use the reserve.
    propose_timeout=60,
    storage_timeout=60,
)
LIMITS = Limits(copy_bytes=10**9, total_bytes=10**12, address_copies=1, days=30, room_members=2)


def keeper(location: Path | str, *options: str, **limits: float) -> Server:
    """Return the server of `wraft introducer --keep` with these options, and these `Limits`."""
    settings = parse(["--keep", str(location), *options]).settings
    return Server(("127.0.0.1", 0), replace(settings, limits=replace(settings.limits, **limits)))


async def health(server: Server) -> int:
    """Return the HTTP status of `/healthz`."""
    status, _, _ = await request(server, "/healthz")
    return status


async def close_code(client: KeeperClient) -> int | None:
    """Wait until the keeper has closed the connection."""
    async with asyncio.timeout(TIMEOUT):
        await client.socket.wait_closed()
    return client.socket.close_code


async def last_refusal(client: KeeperClient) -> Rejection:
    """Return the refusal with which the keeper closes the connection."""
    refusal = await client.expect(Rejection)
    await close_code(client)
    return refusal


def ignore_limits(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let a copy fill up: leaders do not observe a keeper's limit, and its reserve is small."""
    monkeypatch.setattr(NativeKeeperTransport, "observe_limits", lambda *_: None)
    monkeypatch.setattr("wraft.keeper._stored_copy.SMALLEST_RESERVE", 0)


class Text:
    """A text. A command that begins with "+" adds to it, and any other one replaces it."""

    def __init__(self) -> None:
        self.text = ""

    def apply(self, command: str, context: Context) -> int:
        self.text = self.text + command[1:] if command.startswith("+") else command
        return len(self.text)

    def snapshot(self) -> bytes:
        return self.text.encode()

    def restore(self, data: bytes) -> None:
        self.text = data.decode()


@asynccontextmanager
async def member(
    port: int, name: str, storage: MemoryStorage, *, is_first: bool = False, **options: Any
) -> AsyncIterator[tuple[Node[Text], NativeKeeperTransport]]:
    transport = NativeKeeperTransport(KEY, f"ws://127.0.0.1:{port}/keeper/v1")
    async with Node(
        Text(),
        node_id=name * 16,
        storage=storage,
        transport=transport,
        config=CONFIG,
        bootstrap=is_first,
        **options,
    ) as node:
        if is_first:
            await node.propose("")
            await transport.keep(node.admin, timeout=60)
        yield node, transport
