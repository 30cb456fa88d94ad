"""Clients that break the rules of HTTP and WebSockets cost only their own connection."""

import asyncio
import contextlib
from collections.abc import AsyncIterator

import anyio
import pytest

from tests.unit.introducer.clients import TIMEOUT, Client, can_signal, join_both
from tests.unit.introducer.simulated_server import BOB, left
from tests.waiting import eventually
from wraft import introducer
from wraft.introducer import Limits

pytestmark = pytest.mark.real_clock

REQUEST = (
    b"GET /v1 HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
    b"Sec-WebSocket-Key: MDEyMzQ1Njc4OWFiY2RlZg==\r\nSec-WebSocket-Version: 13\r\n\r\n"
)
CLOSE = b"\x88\x80\0\0\0\0"
NO_JSON = b"\x81\x81\0\0\0\0{"
PING, PONG = b"\x89\x80\0\0\0\0", b"\x8a\x80\0\0\0\0"
FIRST_FRAGMENT, NEXT_FRAGMENT = b"\x01\x80\0\0\0\0", b"\x00\x80\0\0\0\0"


@contextlib.asynccontextmanager
async def connection(
    server: introducer.Server,
) -> AsyncIterator[tuple[asyncio.StreamReader, asyncio.StreamWriter]]:
    """Connect without any protocol."""
    reader, writer = await asyncio.open_connection("127.0.0.1", server.port)
    try:
        with anyio.fail_after(TIMEOUT):
            yield reader, writer
    finally:
        writer.close()
        with contextlib.suppress(ConnectionError):
            await writer.wait_closed()


async def test_a_request_may_arrive_byte_by_byte() -> None:
    async with introducer.serve() as server, connection(server) as (reader, writer):
        for byte in REQUEST:
            writer.write(bytes([byte]))
            await writer.drain()
            await asyncio.sleep(0)
        assert (await reader.readline()).startswith(b"HTTP/1.1 101 ")


@pytest.mark.parametrize("sent", [b"", REQUEST[:-1]], ids=["nothing", "all but the last byte"])
async def test_a_client_without_a_whole_request_is_disconnected(sent: bytes) -> None:
    limits = Limits(join_seconds=0.05, close_seconds=3600.0)
    async with introducer.serve(limits=limits) as server, connection(server) as (reader, writer):
        writer.write(sent)
        with contextlib.suppress(ConnectionError):
            assert await reader.read() == b""


@pytest.mark.parametrize(
    "request_",
    [
        *(REQUEST + CLOSE, REQUEST + b"\xff" * 9, REQUEST + REQUEST),
        REQUEST.replace(b"\r\n\r\n", b"\r\nContent-Length: 9000\r\n\r\n") + b"x" * 9000,
        *(REQUEST.replace(b"/v1", b"/v1?\xc3\xa4"), b"\r\n\r\n", b"x" * 5 + b"\r\n" + b"x" * 9000),
    ],
    ids=["close", "no frame", "two", "body", "UTF-8", "empty", "noise"],
)
async def test_an_invalid_request_ends_its_connection_and_logs_nothing(
    request_: bytes, caplog: pytest.LogCaptureFixture
) -> None:
    limits = Limits(join_seconds=3600.0, close_seconds=3600.0)
    async with introducer.serve(limits=limits) as server, connection(server) as (reader, writer):
        writer.write(request_)
        with contextlib.suppress(ConnectionError):
            assert b" 101 " not in await reader.read()
        assert server.counts().connections == 0
    assert caplog.messages == []


async def test_an_endless_request_is_disconnected() -> None:
    limits = Limits(join_seconds=3600.0, close_seconds=0.05)
    async with introducer.serve(limits=limits) as server, connection(server) as (_, writer):
        writer.write(REQUEST[:-2])
        with pytest.raises(ConnectionError):
            await send_forever(writer, b"X: " + b"x" * 1000 + b"\r\n")


async def send_forever(writer: asyncio.StreamWriter, data: bytes) -> None:
    while True:
        writer.write(data)
        await writer.drain()
        await asyncio.sleep(0.001)


async def test_a_client_that_never_ends_its_connection_is_disconnected() -> None:
    limits = Limits(close_seconds=0.05)
    async with introducer.serve(limits=limits) as server, connection(server) as (reader, writer):
        writer.write(REQUEST)
        await reader.readuntil(b"\r\n\r\n")
        writer.write(CLOSE)
        assert await reader.read() == b"\x88\x00"  # and then the end of the stream
        with pytest.raises(ConnectionError):
            await send_forever(writer, PING)


@pytest.mark.parametrize(
    "first, flood",
    [(b"", PING), (b"", PONG), (FIRST_FRAGMENT, NEXT_FRAGMENT)],
    ids=["pings", "pongs", "fragments"],
)
async def test_empty_frames_cost_tokens_too(first: bytes, flood: bytes) -> None:
    async with (
        introducer.serve(limits=Limits(burst=100, rate=1.0)) as server,
        Client(server) as ann,
        Client(server) as bob,
        Client(server) as cleo,
    ):
        await join_both(ann, bob)
        cleo.websocket.transport.write(first + 200 * flood)
        assert await cleo.wait_closed() == (["too_fast"], 4009, "too_fast")
        assert await can_signal(ann, bob, BOB)


async def test_a_flood_after_a_refusal_is_not_read_to_its_end() -> None:
    limits = Limits(close_seconds=3600.0)
    async with introducer.serve(limits=limits) as server, connection(server) as (reader, writer):
        writer.write(REQUEST)
        await reader.readuntil(b"\r\n\r\n")
        writer.write(NO_JSON + 10_000 * PING)
        answer = await reader.read()  # to the end, though the client does not close
        assert b'"bad_frame"' in answer
        assert answer.count(b"\x8a\x00") < 2000, "only the first reads are parsed"


async def test_pings_of_a_client_that_has_gone_do_not_fill_the_log(
    caplog: pytest.LogCaptureFixture,
) -> None:
    async with introducer.serve() as server:
        async with connection(server) as (reader, writer):
            writer.write(REQUEST)
            await reader.readuntil(b"\r\n\r\n")
            writer.write(900 * PING)
            writer.transport.abort()
        await eventually(lambda: server.counts().connections == 0)
    assert caplog.messages == []


async def test_a_message_of_endless_fragments_is_refused_at_any_rate() -> None:
    async with introducer.serve(limits=Limits(burst=100_000)) as server, Client(server) as ann:
        ann.websocket.transport.write(FIRST_FRAGMENT + 10_000 * NEXT_FRAGMENT)
        assert (await ann.wait_closed())[:2] == ([], 1009)


async def test_a_member_that_closes_only_one_direction_is_lost() -> None:
    async with introducer.serve() as server, Client(server) as ann, Client(server) as bob:
        await join_both(ann, bob)
        bob.websocket.transport.write_eof()
        assert await ann.receive() == left(BOB, "lost")


@pytest.mark.parametrize("sent", [b"", b"GET /x HTTP/1.1\r\n\r\n"], ids=["no request", "no end"])
async def test_clients_that_only_connect_do_not_keep_others_out(sent: bytes) -> None:
    limits = Limits(connections=2, join_seconds=3600.0, close_seconds=3600.0)
    async with contextlib.AsyncExitStack() as stack:
        server = await stack.enter_async_context(introducer.serve(limits=limits))
        idle = [await stack.enter_async_context(connection(server)) for _ in range(20)]
        for _, writer in idle:
            writer.write(sent)
        ann, bob = [await stack.enter_async_context(Client(server)) for _ in range(2)]
        await join_both(ann, bob)
        with contextlib.suppress(ConnectionError):
            await idle[0][0].read()  # to the end
        assert await can_signal(ann, bob, BOB)
