"""The WebSocket to the introducer."""

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import closing, suppress

import pytest
from websockets.asyncio.server import Server, ServerConnection, serve

from tests.waiting import eventually
from wraft.transport.common.dialing import loopback_address
from wraft.transport.webrtc.native import NativeSocket

pytestmark = pytest.mark.real_clock


class Client:
    """A `NativeSocket` and its reports."""

    def __init__(self, url: str, received: Callable[[str], None] | None = None) -> None:
        self.reports: list[str] = []
        self.on_received = received or self.reports.append
        self._closing: list[asyncio.Task[None]] = []
        self.socket = NativeSocket(url, self, on_closing=self._closing.append)

    def on_opened(self) -> None:
        self.reports.append("opened")

    def on_closed(self) -> None:
        self.reports.append("closed")

    async def close(self) -> None:
        self.socket.close()
        await asyncio.gather(*self._closing)

    async def wait_for(self, *reports: str) -> None:
        await eventually(lambda: self.reports == [*reports])


class EchoServer:
    """A server that sends everything back, unless it does not read."""

    def __init__(self) -> None:
        self.received: list[str | bytes] = []
        self.connections: list[ServerConnection] = []
        self.server: Server
        self.reads = True

    async def handle(self, connection: ServerConnection) -> None:
        self.connections.append(connection)
        if not self.reads:
            await connection.wait_closed()
            return
        async for message in connection:
            self.received.append(message)
            await connection.send(message)

    @property
    def url(self) -> str:
        host, port = next(iter(self.server.sockets)).getsockname()
        return f"ws://{host}:{port}/v1"


@pytest.fixture
async def server(request: pytest.FixtureRequest) -> AsyncIterator[EchoServer]:
    made = EchoServer()
    host = getattr(request, "param", "127.0.0.1")
    async with serve(made.handle, host, 0, close_timeout=0.1) as made.server:
        yield made
        for connection in made.connections:
            connection.transport.abort()


@pytest.fixture
async def client(server: EchoServer) -> Client:
    made = Client(server.url)
    await made.wait_for("opened")
    return made


# 127.0.0.2 is an address of this machine that the client does not take for one.
@pytest.mark.parametrize("server", ["127.0.0.1", "127.0.0.2"], indirect=True)
async def test_texts_are_sent_and_received_in_order(client: Client) -> None:
    for text in "one", "two", "three":
        client.socket.send(text)
    await client.wait_for("opened", "one", "two", "three")
    await client.close()


async def test_close_sends_what_waits_and_reports_nothing(
    server: EchoServer, client: Client
) -> None:
    client.socket.send("last")
    await client.close()
    assert server.received == ["last"]
    assert client.reports == ["opened"]


async def test_a_binary_frame_ends_the_connection(server: EchoServer, client: Client) -> None:
    await server.connections[0].send(b"bytes")
    await client.wait_for("opened", "closed")
    await client.close()


@pytest.mark.parametrize("is_orderly", [True, False])
async def test_the_end_of_the_connection_is_reported_once(
    server: EchoServer, client: Client, is_orderly: bool
) -> None:
    if is_orderly:
        await server.connections[0].close()
    else:
        server.connections[0].transport.abort()
    await client.wait_for("opened", "closed")
    await client.close()
    assert client.reports == ["opened", "closed"]


@pytest.mark.parametrize(
    "url",
    ["ws://127.0.0.1:1/v1", "ws://127.0.0.1:x/v1", "ws://", f"ws://{'a' * 70}.localhost:1/"],
)
async def test_an_address_that_cannot_be_opened_is_reported_as_closed(url: str) -> None:
    client = Client(url)
    await client.wait_for("closed")
    await client.close()
    assert client.reports == ["closed"]


async def test_an_error_of_the_receiver_is_logged_and_ends_the_connection(
    server: EchoServer, caplog: pytest.LogCaptureFixture
) -> None:
    def fail(text: str) -> None:
        raise RuntimeError(text)

    client = Client(server.url, received=fail)
    client.socket.send("unlucky")
    await client.wait_for("opened", "closed")
    assert "RuntimeError: unlucky" in caplog.text
    await client.close()


async def test_closed_while_it_opens_it_reports_nothing(server: EchoServer) -> None:
    client = Client(server.url)
    await client.close()
    assert client.reports == []
    accepted = asyncio.Queue[asyncio.StreamWriter]()
    silent = await asyncio.start_server(lambda _, it: accepted.put_nowait(it), "127.0.0.1", 0)
    client = Client(f"ws://127.0.0.1:{silent.sockets[0].getsockname()[1]}/v1")
    writer = await accepted.get()  # the handshake is never answered
    await client.close()
    assert client.reports == []
    writer.close()
    silent.close()


async def test_close_does_not_wait_for_a_server_that_does_not_read(server: EchoServer) -> None:
    server.reads = False
    client = Client(server.url)
    await client.wait_for("opened")
    for _ in range(100):
        client.socket.send("x" * 100_000)
    async with asyncio.timeout(10):
        await client.close()
    assert client.reports == ["opened"]


@pytest.mark.parametrize(
    "url,host",
    [
        ("ws://wraft1.localhost:8001/v1", "127.0.0.1"),
        ("ws://localhost/v1", "127.0.0.1"),
        ("ws://[::1]:8001/v1", "::1"),
        ("wss://introducer.example/v1", None),
        ("ws://notlocalhost/v1", None),
    ],
)
def test_every_name_of_this_machine_has_its_address(url: str, host: str | None) -> None:
    assert loopback_address(url) == host


async def test_an_endless_answer_to_the_handshake_ends_the_connection() -> None:
    """The library takes quadratic time for a body of many chunks."""
    sent: list[int] = []

    async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.readuntil(b"\r\n\r\n")
        writer.write(b"HTTP/1.1 503 No\r\nTransfer-Encoding: chunked\r\n\r\n")
        count = 0
        with closing(writer), suppress(ConnectionError):
            while not reader.at_eof():
                writer.write(b"400\r\n" + bytes(1024) + b"\r\n")
                count += 1
                await writer.drain()
                await asyncio.sleep(0.001)
        sent.append(count)

    async with await asyncio.start_server(answer, "127.0.0.1", 0) as server:
        client = Client(f"ws://127.0.0.1:{server.sockets[0].getsockname()[1]}/v1")
        await client.wait_for("closed")
        await client.close()
        assert (await eventually(lambda: sent))[0] < 100
