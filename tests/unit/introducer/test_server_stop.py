"""Starting and stopping the server."""

import asyncio
import contextlib
import gc

import anyio
import pytest

from tests.unit.introducer.clients import TIMEOUT, Client, join_both
from tests.unit.introducer.simulated_server import ANN, BOB
from wraft import introducer
from wraft.introducer import Limits

pytestmark = pytest.mark.real_clock


async def test_stop_closes_all_connections_and_leaves_no_task() -> None:
    before = asyncio.all_tasks()
    async with contextlib.AsyncExitStack() as clients:
        async with introducer.serve() as server:
            port = server.port
            ann, bob, stranger = [
                await clients.enter_async_context(Client(server)) for _ in range(3)
            ]
            await join_both(ann, bob)
        for client in (ann, bob, stranger):
            assert await client.wait_closed() == ([], 1001, "the introducer is stopping: reconnect")
        async with introducer.serve(port=port) as second, Client(second) as again:
            assert await again.join(ANN) == []
    assert asyncio.all_tasks() == before
    gc.collect()  # an unclosed socket would warn now, and warnings are errors


async def test_stop_does_not_wait_for_sockets_without_a_request() -> None:
    limits = Limits(join_seconds=3600.0, close_seconds=3600.0)
    with anyio.fail_after(TIMEOUT):
        async with introducer.serve(limits=limits) as server:
            reader, writer = await asyncio.open_connection("127.0.0.1", server.port)
            async with Client(server) as ann:  # accepted later, so the first one is accepted, too
                await ann.join(ANN)
        with contextlib.suppress(ConnectionError):
            assert await reader.read() == b""
        writer.close()
        with contextlib.suppress(ConnectionError):
            await writer.wait_closed()


async def test_stop_aborts_clients_that_do_not_read() -> None:
    limits = Limits(close_seconds=0.05, ping_seconds=600.0)
    async with contextlib.AsyncExitStack() as clients:
        with anyio.fail_after(TIMEOUT):
            async with introducer.serve(limits=limits) as server:
                bob = await clients.enter_async_context(Client(server))
                await bob.join(BOB)
                bob.websocket.transport.pause_reading()


async def test_a_used_port_raises_and_leaves_no_task() -> None:
    async with introducer.serve() as server:
        before = asyncio.all_tasks()
        with pytest.raises(OSError, match=str(server.port)):
            await introducer.serve(port=server.port).__aenter__()
        assert asyncio.all_tasks() == before


@pytest.mark.parametrize(
    "host, address",
    [("127.0.0.1", "127.0.0.1"), ("0.0.0.0", "127.0.0.1"), ("::1", "[::1]")],
)
async def test_the_url_has_an_address_for_local_clients(host: str, address: str) -> None:
    try:
        async with introducer.serve(host) as server, Client(server) as ann:
            assert server.url == f"ws://{address}:{server.port}/v1"
            await ann.join(ANN)
    except OSError as error:
        if host != "::1":
            raise
        pytest.skip(f"no IPv6 on this machine: {error}")
