"""A client and a member of the same machine exchange messages over the control socket."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest

from tests.unit.core.cluster import eventually
from tests.unit.node.control.echo import Echo
from wraft.node import Client, NotConnected
from wraft.node.control.local_link import MAX_MESSAGE, LocalConnector
from wraft.node.control.requests import Failed, Request, Response
from wraft.node.control.server import ControlServer


async def refuse(_request: Request) -> Response:
    return Failed(1, "Refused", "this member only serves clients")


async def test_messages_of_any_size_arrive_until_one_end_closes_the_link(tmp_path: Path) -> None:
    server = ControlServer(tmp_path, refuse, Echo)
    await server.start()
    received: list[bytes] = []
    ends: list[str] = []
    connector = LocalConnector(tmp_path)
    link = await connector.connect(received.append, ends.append)
    messages = [b"", b"small", bytes(MAX_MESSAGE)]
    for message in messages:
        assert link.send(message)
    await eventually(lambda: len(received) == len(messages))
    assert received == messages
    link.send(b"close")
    await eventually(lambda: bool(ends))
    assert ends == ["the member has closed the connection"]
    assert not link.send(b"late")
    await server.close(0)


async def test_a_member_that_stops_closes_the_links(tmp_path: Path) -> None:
    server = ControlServer(tmp_path, refuse, Echo)
    await server.start()
    ended: asyncio.Future[str] = asyncio.get_running_loop().create_future()
    connector = LocalConnector(tmp_path)
    received: list[bytes] = []
    link = await connector.connect(received.append, ended.set_result)
    link.send(b"hello")
    await eventually(lambda: bool(received))
    await server.close(10)
    assert await ended
    with pytest.raises(ConnectionError, match="has no member yet"):
        await connector.connect(lambda _: None, ended.set_result)


async def test_a_damaged_data_directory_is_an_error_at_once(tmp_path: Path) -> None:
    (tmp_path / "member.json").write_text("nonsense")
    with pytest.raises(NotConnected, match="damaged"):
        async with Client(data_directory=tmp_path, timeout=1):
            pass
