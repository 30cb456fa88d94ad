"""What hostile clients do. A function makes one attempt, and raises only network errors."""

import asyncio
import contextlib
import json
import os
import socket
import struct
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from typing import Any

from websockets.asyncio.client import ClientConnection, connect

from tests.unit.introducer.simulated_server import ANN, BOB, ROOM, join, signal
from wraft.introducer import Server

Attack = Callable[[Server, dict[str, str]], Awaitable[None]]
"""Takes the server, and the headers that a proxy adds for this client."""

OWN_ROOM = "f" * 64
REQUEST = b"GET /v1 HTTP/1.1\r\nHost: localhost\r\n"


@asynccontextmanager
async def raw_socket(server: Server) -> AsyncIterator[asyncio.StreamWriter]:
    _, writer = await asyncio.open_connection("127.0.0.1", server.port)
    try:
        yield writer
        await writer.drain()
        await asyncio.sleep(0.01)
    finally:
        writer.close()


def member(server: Server, headers: dict[str, str]) -> connect:
    return connect(
        server.url, additional_headers=headers, ping_interval=None, max_size=None, close_timeout=0.1
    )


async def join_room(websocket: ClientConnection, name: str, room: str = OWN_ROOM) -> None:
    await websocket.send(json.dumps(join(name, room)))


async def read_all(websocket: ClientConnection) -> None:
    async for _ in websocket:
        pass


# ------------------------------------------------------------------------------ before a WebSocket


async def send_noise(server: Server, headers: dict[str, str]) -> None:
    async with raw_socket(server) as writer:
        writer.write(os.urandom(10_000))


async def send_endless_headers(server: Server, headers: dict[str, str]) -> None:
    async with raw_socket(server) as writer:
        writer.write(REQUEST + b"X-Filler: 1234567890\r\n" * 10_000)


async def send_half_a_request(server: Server, headers: dict[str, str]) -> None:
    async with raw_socket(server) as writer:
        writer.write(REQUEST)


async def reset_the_connection(server: Server, headers: dict[str, str]) -> None:
    async with raw_socket(server) as writer:
        linger = struct.pack("ii", 1, 0)
        writer.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, linger)
        writer.write(REQUEST)


async def request_pages(server: Server, headers: dict[str, str]) -> None:
    for path in b"/metrics", b"/healthz", b"/" + b"x" * 8000:
        async with raw_socket(server) as writer:
            writer.write(b"GET " + path + b" HTTP/1.1\r\n\r\n" * 10)


# --------------------------------------------------------------------------------------- WebSockets


async def never_join(server: Server, headers: dict[str, str]) -> None:
    async with member(server, headers):
        await asyncio.sleep(0.01)


async def join_and_leave(server: Server, headers: dict[str, str]) -> None:
    for name in ANN, BOB:
        async with member(server, headers) as websocket:
            await join_room(websocket, name)


async def open_rooms(server: Server, headers: dict[str, str]) -> None:
    async with contextlib.AsyncExitStack() as stack:
        for _ in range(20):
            websocket = await stack.enter_async_context(member(server, headers))
            await join_room(websocket, ANN, os.urandom(32).hex())


async def signal_to_other_rooms(server: Server, headers: dict[str, str]) -> None:
    async with member(server, headers) as websocket:
        await join_room(websocket, "9" * 16)
        for to in (ANN, BOB) * 50:
            await websocket.send(json.dumps(signal(to, {"forged": ROOM})))
        for _ in range(100):
            assert "forged" not in str(await websocket.recv())


async def flood(server: Server, headers: dict[str, str]) -> None:
    async with member(server, headers) as websocket:
        await join_room(websocket, "9" * 16)
        text = json.dumps(signal(ANN, {"x": "x" * 60_000}))
        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(read_all(websocket))
            for _ in range(50):
                await websocket.send(text)


async def flood_with_pings(server: Server, headers: dict[str, str]) -> None:
    async with member(server, headers) as websocket:
        await join_room(websocket, "9" * 16)
        for _ in range(3000):
            await websocket.ping()


async def never_read(server: Server, headers: dict[str, str]) -> None:
    async with member(server, headers) as silent, member(server, headers) as sender:
        await join_room(silent, "8" * 16, "e" * 64)
        await silent.recv()
        silent.transport.pause_reading()
        await join_room(sender, "9" * 16, "e" * 64)
        text = json.dumps(signal("8" * 16, {"x": "x" * 60_000}))
        for _ in range(10):
            await sender.send(text)
        silent.transport.abort()


async def send_fragments(server: Server, headers: dict[str, str]) -> None:
    async with member(server, headers) as websocket:
        await join_room(websocket, "9" * 16)
        await websocket.send(["x"] * 5000)


def one_frame(frame: Any) -> Attack:
    async def send(server: Server, headers: dict[str, str]) -> None:
        async with member(server, headers) as websocket:
            await join_room(websocket, "9" * 16)
            await websocket.send(frame)
            await read_all(websocket)

    return send


ATTACKS: list[Attack] = [
    send_noise,
    send_endless_headers,
    send_half_a_request,
    reset_the_connection,
    request_pages,
    never_join,
    join_and_leave,
    open_rooms,
    signal_to_other_rooms,
    flood,
    flood_with_pings,
    never_read,
    send_fragments,
    one_frame("{" * 60_000),
    one_frame('{"type":"signal","to":"' + ANN + '","body":' + '{"x":' * 9000 + "1" + "}" * 9001),
    one_frame("x" * 300_000),
    one_frame(b"binary"),
    one_frame("\ud800".encode("utf-8", "surrogatepass").decode("latin-1")),
]
