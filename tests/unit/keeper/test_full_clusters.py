"""Real members whose keeper has no space for their entries find a way out."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

import pytest

from tests.unit.keeper.running import keeper
from tests.waiting import eventually
from tools.harness.keeper_client import KeeperClient
from wraft.core import Config, Node
from wraft.core.memory import MemoryStorage
from wraft.core.types import CONFIGURATION
from wraft.keeper.copies import COPY_BYTES, OWN_RESERVE
from wraft.transport.common.cluster_key import Kind, new_key
from wraft.transport.keeper.native import NativeKeeperTransport

pytestmark = [pytest.mark.slow, pytest.mark.real_clock]

KEY = new_key(kind=Kind.KEPT)
CONFIG = Config(
    heartbeat_interval=0.02,
    election_timeout=5,  # A new leader may use the reserve.
    propose_timeout=60,
)


class Text:
    """A text. A command that begins with "+" adds to it, and any other one replaces it."""

    def __init__(self) -> None:
        self.text = ""

    def apply(self, command: str) -> int:
        self.text = self.text + command[1:] if command.startswith("+") else command
        return len(self.text)

    def snapshot(self) -> bytes:
        return self.text.encode()

    def restore(self, data: bytes) -> None:
        self.text = data.decode()


@asynccontextmanager
async def member(
    port: int, name: str, storage: MemoryStorage, *, is_first: bool = False
) -> AsyncIterator[tuple[Node[str, int], NativeKeeperTransport]]:
    transport = NativeKeeperTransport(KEY, f"ws://127.0.0.1:{port}/keeper/v1")
    async with Node(
        Text(),
        node_id=name * 16,
        storage=storage,
        transport=transport,
        config=CONFIG,
        bootstrap=is_first,
    ) as node:
        if is_first:
            await node.propose("")
            await transport.keep(node.admin, timeout=60)
        yield node, transport


async def test_a_small_state_stays_below_the_limit_through_snapshots(tmp_path: Path) -> None:
    async with keeper(tmp_path, "--keep-copy-bytes", "20000") as server:
        async with member(server.port, "a", MemoryStorage(), is_first=True) as (ann, _):
            term = ann.status().term
            for number in range(30):
                await ann.propose(str(number).ljust(3000))
            assert ann.status().term == term
        assert server.metrics.keeper_refusals["quota"]
        async with member(server.port, "b", MemoryStorage()) as (bob, _):
            assert await bob.propose("+!") == 3001


async def test_a_command_that_is_too_large_waits_without_a_flood(tmp_path: Path) -> None:
    async with (
        keeper(tmp_path, "--keep-copy-bytes", "20000") as server,
        member(server.port, "a", MemoryStorage(), is_first=True) as (ann, transport),
    ):
        waiting = asyncio.ensure_future(ann.propose("x" * 30_000))
        await eventually(lambda: transport.keepers[0].error)
        assert "limit of 20,000 bytes" in str(transport.keepers[0].error)

        loop = asyncio.get_running_loop()
        began, before = loop.time(), server.metrics.keeper["requests"]
        await eventually(lambda: server.metrics.keeper["requests"] > before + 50)
        heartbeats = (loop.time() - began) / CONFIG.heartbeat_interval
        assert server.metrics.keeper["requests"] - before < 4 * heartbeats + 10
        assert not waiting.done()
        waiting.cancel()


async def test_a_stranger_cannot_use_up_the_reserve_of_another_cluster(tmp_path: Path) -> None:
    async with keeper(tmp_path, "--keep-total-bytes", "500000") as server:
        async with member(server.port, "a", MemoryStorage(), is_first=True) as (ann, _):
            await ann.propose("milk")
        for power in range(21, -1, -1):
            async with KeeperClient(server.port, room=1) as eve:
                await eve.enter()
                await eve.read()
                with pytest.raises(AssertionError, match="is full"):  # noqa: PT012
                    while True:
                        await eve.append(bytes(2**power), kind=CONFIGURATION)
        async with (
            asyncio.timeout(60),
            member(server.port, "b", MemoryStorage()) as (bob, _),
        ):
            assert await bob.read(lambda state: state.text) == "milk"


async def test_a_cluster_above_its_limit_can_be_opened_and_made_smaller(tmp_path: Path) -> None:
    storage = MemoryStorage()
    async with (
        keeper(tmp_path) as server,
        member(server.port, "a", MemoryStorage(), is_first=True) as (ann, _),
    ):
        await ann.propose("x" * 50_000)
    async with keeper(tmp_path, "--keep-copy-bytes", "20000") as server:
        async with member(server.port, "b", storage) as (bob, transport):
            await bob.read(lambda _: None)
            waiting = asyncio.ensure_future(bob.propose("short"))
            await eventually(lambda: transport.keepers[0].error)
        await asyncio.gather(waiting, return_exceptions=True)
        async with member(server.port, "b", storage) as (bob, _):  # as after a reload
            await bob.read(lambda _: None)
            assert await bob.propose("+er") == len("shorter")
        assert server.metrics.keeper["stored_bytes"] < COPY_BYTES + 2 * (OWN_RESERVE + 20_000)
