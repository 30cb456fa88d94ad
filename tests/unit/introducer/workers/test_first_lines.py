"""The parent looks at the first line of each request, and leaves it to the worker."""

import asyncio
import socket
from collections.abc import Iterator

import pytest

from tests.unit.introducer.clients import TIMEOUT
from wraft.introducer.workers.first_lines import FirstLines

pytestmark = pytest.mark.real_clock

Pair = tuple[socket.socket, socket.socket]


@pytest.fixture
def pair() -> Iterator[Pair]:
    """The client's and the server's end of a connection."""
    client, server = socket.socketpair()
    with client, server:
        yield client, server


async def test_a_line_that_arrives_in_parts_is_reported_once_and_stays_unread(pair: Pair) -> None:
    client, server = pair
    found = asyncio.Queue[bytes]()
    lines = FirstLines(TIMEOUT, lambda _connection, line: found.put_nowait(line), most=1)
    lines.add(server)
    for part in b"GET /v1", b"?room=7 HTTP/1.1\r", b"\nHost: a\r\n":
        assert found.empty()
        client.send(part)
        await asyncio.sleep(0)
    async with asyncio.timeout(TIMEOUT):
        assert await found.get() == b"GET /v1?room=7 HTTP/1.1"
    assert server.recv(1000) == b"GET /v1?room=7 HTTP/1.1\r\nHost: a\r\n"
    lines.close()
    assert found.empty()


@pytest.mark.parametrize("sent", [b"", b"GET /v1"])
async def test_a_client_without_a_line_is_closed_after_a_time(pair: Pair, sent: bytes) -> None:
    client, server = pair
    client.sendall(sent)
    FirstLines(0.01, lambda *_: pytest.fail("there is no line"), most=1).add(server)
    client.setblocking(False)
    async with asyncio.timeout(TIMEOUT):
        with pytest.raises(ConnectionResetError) if sent else pytest.raises(StopAsyncIteration):
            if not await asyncio.get_running_loop().sock_recv(client, 1):
                raise StopAsyncIteration


async def test_those_that_wait_longest_make_room_for_others() -> None:
    lines = FirstLines(TIMEOUT, lambda *_: pytest.fail("there is no line"), most=2)
    pairs = [socket.socketpair() for _ in range(5)]
    for _, server in pairs:
        lines.add(server)
    assert [server.fileno() == -1 for _, server in pairs] == [True, True, True, False, False]
    lines.close()
    for client, _ in pairs:
        client.close()
