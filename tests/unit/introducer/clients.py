"""Clients of a real introducer, over WebSockets."""

import asyncio
import contextlib
import itertools
import json
from types import TracebackType
from typing import Any, Self

import anyio
import pytest
from websockets.asyncio.client import ClientConnection, connect
from websockets.exceptions import ConnectionClosed

from tests.unit.introducer.simulated_server import ANN, BOB, ROOM, join, joined, signal
from wraft.introducer import Server

TIMEOUT = 60
"""Seconds until a test that waits in vain fails."""


class Client:
    """One WebSocket: `async with Client(server) as client: ...`."""

    def __init__(self, server: Server, query: str = "", **options: Any) -> None:
        self._connecting = connect(server.url + query, ping_interval=None, max_size=None, **options)
        self.websocket: ClientConnection

    async def __aenter__(self) -> Self:
        self.websocket = await self._connecting
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        traceback: TracebackType | None,
    ) -> None:
        self.websocket.transport.resume_reading()
        await self.websocket.close()

    async def send(self, frame: dict[str, Any]) -> None:
        await self.websocket.send(json.dumps(frame))

    async def receive(self) -> dict[str, Any]:
        with anyio.fail_after(TIMEOUT):
            frame: dict[str, Any] = json.loads(await self.websocket.recv(decode=True))
            return frame

    async def join(self, member: str, room: str = ROOM) -> list[str]:
        """Join a room, and return the members that were there."""
        await self.send(join(member, room))
        welcome = await self.receive()
        assert welcome["type"] == "welcome"
        members: list[str] = welcome["members"]
        return members

    async def wait_closed(self) -> tuple[list[str], int, str]:
        """Return the codes of all refusals, the close code and its reason."""
        codes: list[str] = []
        with anyio.fail_after(TIMEOUT), contextlib.suppress(ConnectionClosed):
            while True:
                frame = json.loads(await self.websocket.recv(decode=True))
                if frame["type"] == "refused":
                    codes.append(frame["code"])
        return codes, self.websocket.close_code or 0, self.websocket.close_reason or ""


async def join_both(ann: Client, bob: Client) -> None:
    """Let two clients join, with no frame left to receive."""
    await ann.join(ANN)
    assert await bob.join(BOB) == [ANN]
    assert await ann.receive() == joined(BOB)


async def can_signal(sender: Client, receiver: Client, to: str) -> bool:
    """Whether a signal arrives, as the next frame of the receiver."""
    await sender.send(signal(to, {"number": 7}))
    return (await receiver.receive()).get("body") == {"number": 7}


def event_of(monkeypatch: pytest.MonkeyPatch, owner: type, name: str, calls: int) -> anyio.Event:
    """Return an event that is set when a method has been called so many times."""
    original = getattr(owner, name)
    event = anyio.Event()
    counter = itertools.count(1)

    def counted(*arguments: Any) -> Any:
        if next(counter) == calls:
            event.set()
        return original(*arguments)

    monkeypatch.setattr(owner, name, counted)
    return event


async def request(server: Server, path: str, *headers: str) -> tuple[int, dict[str, str], str]:
    """Send an HTTP GET. Return the status, the headers and the body."""
    with anyio.fail_after(TIMEOUT):
        reader, writer = await asyncio.open_connection("127.0.0.1", server.port)
        lines = (f"GET {path} HTTP/1.1", "Host: localhost", *headers, "", "")
        writer.write("\r\n".join(lines).encode())
        head = (await reader.readuntil(b"\r\n\r\n")).decode()
        status, *fields = head.strip().split("\r\n")
        values = {
            name.lower(): value for name, _, value in (field.partition(": ") for field in fields)
        }
        body = await reader.readexactly(int(values.get("content-length", "0")))
        writer.close()
        await writer.wait_closed()
        return int(status.split()[1]), values, body.decode()
