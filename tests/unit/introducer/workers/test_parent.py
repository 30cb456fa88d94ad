"""An introducer with several processes: `wraft introducer --workers`."""

import asyncio
import json
import os
import signal
import sys
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack
from pathlib import Path

import pytest
from websockets.asyncio.client import connect

from tests.unit.introducer.clients import TIMEOUT, Client, request
from tests.unit.introducer.simulated_server import ANN, BOB, join
from tests.unit.introducer.test_cli import running, stop
from tests.waiting import eventually
from tools.harness.processes import descendants
from wraft.introducer.network.handshake import Handshake
from wraft.introducer.options import parse
from wraft.introducer.workers.parent import Parent

ROOMS = [str(number) * 64 for number in range(8)]

pytestmark = [
    pytest.mark.skipif(sys.platform == "win32", reason="Windows has no workers"),
    pytest.mark.slow,
    pytest.mark.real_clock,
]


@pytest.fixture
def others() -> set[int]:
    """The processes that earlier tests have left running, to share them."""
    return descendants()


@pytest.fixture
async def parent(others: set[int]) -> AsyncIterator[Parent]:
    options = parse(["--workers", "3", "--log-level", "warning"])
    async with Parent(("127.0.0.1", 0), options) as running:
        yield running


@pytest.fixture
async def stack() -> AsyncIterator[AsyncExitStack]:
    async with AsyncExitStack() as clients:
        yield clients


async def enter(stack: AsyncExitStack, parent: Parent, member: str, room: str) -> list[str]:
    """Join a room, and return the members that were there."""
    client = await stack.enter_async_context(Client(parent, f"?room={room[:16]}"))
    return await client.join(member, room)


async def test_members_of_a_room_meet_and_rooms_are_spread(
    parent: Parent, stack: AsyncExitStack
) -> None:
    for room in ROOMS:
        await enter(stack, parent, ANN, room)
        assert await enter(stack, parent, BOB, room) == [ANN]
    await eventually(lambda: parent.counts().members == 2 * len(ROOMS))
    assert all(worker.counts.rooms > 0 for worker in parent._workers)
    health = json.loads((await request(parent, "/healthz"))[2])
    assert health == {"status": "ok", "rooms": 8, "members": 16, "connections": 16}
    assert "introducer_joins_total 16" in (await request(parent, "/metrics"))[2]


async def test_clients_that_name_no_room_in_the_address_meet(parent: Parent) -> None:
    async with Client(parent) as ann, Client(parent) as bob:
        await ann.join(ANN)
        assert await bob.join(BOB) == [ANN]


async def test_an_address_that_connects_too_often_is_cut_off(
    parent: Parent, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Handshake, "may_connect", lambda _self, peer, _now: peer != "127.0.0.1")
    reader, writer = await asyncio.open_connection("127.0.0.1", parent.port)
    async with asyncio.timeout(TIMEOUT):
        assert await reader.read() == b""
    writer.close()


async def test_a_worker_that_dies_is_replaced_and_others_notice_nothing(
    parent: Parent, stack: AsyncExitStack, others: set[int]
) -> None:
    for room in ROOMS:
        await enter(stack, parent, ANN, room)
    workers = descendants() - others
    os.kill(min(workers), signal.SIGKILL)
    await eventually(lambda: bool(descendants() - others - workers))
    found = [await enter(stack, parent, BOB, room) for room in ROOMS]
    assert {tuple(one) for one in found} == {(ANN,), ()}


async def test_silent_and_slow_clients_delay_nobody(parent: Parent) -> None:
    silent = [await asyncio.open_connection("127.0.0.1", parent.port) for _ in range(50)]
    reader, writer = await asyncio.open_connection("127.0.0.1", parent.port)
    for part in b"GET /nothi", b"ng HTTP/1.1\r", b"\nHost: a\r\n\r\n":
        writer.write(part)
        await writer.drain()
        assert (await request(parent, "/readyz"))[0] == 200
    assert b" 404 " in await reader.readline()
    for _, one in [*silent, (reader, writer)]:
        one.close()


async def test_a_signal_to_the_command_lets_all_workers_drain() -> None:
    before = descendants()
    options = ("--workers", "2", "--drain-seconds", "3600")
    async with running(*options) as (process, url), connect(url) as websocket:
        await websocket.send(json.dumps(join(ANN)))
        await websocket.recv()
        process.send_signal(signal.SIGTERM)
        async with asyncio.timeout(TIMEOUT):
            assert json.loads(await websocket.recv()) == {"type": "reconnect"}
        await stop(process)
    assert descendants() <= before


async def test_workers_end_if_the_parent_is_killed() -> None:
    async with running("--workers", "2") as (process, _):
        workers = descendants(process.pid)
        assert len(workers) == 2
        process.kill()
        await process.wait()
    await eventually(lambda: not any(Path(f"/proc/{worker}").exists() for worker in workers))
