import asyncio

import pytest

from wraft.transport.webrtc._signalling.frames import SocketOwner
from wraft.transport.webrtc._transport import TokenSocket


class Opened:
    """A socket that was opened."""

    def __init__(self, address: str) -> None:
        self.address = address
        self.calls: list[str] = []

    def send(self, text: str) -> None:
        self.calls.append(text)

    def close(self) -> None:
        self.calls.append("close")


class Owner:
    """Opens the socket, and collects what is reported."""

    def __init__(self) -> None:
        self.opened: list[Opened] = []
        self.reports: list[str] = []

    def open(self, address: str, owner: SocketOwner) -> Opened:
        assert owner is self
        self.opened.append(Opened(address))
        return self.opened[-1]

    def on_opened(self) -> None:
        self.reports.append("opened")

    def on_received(self, text: str) -> None:
        self.reports.append(text)

    def on_closed(self) -> None:
        self.reports.append("closed")


async def run_tasks() -> None:
    for _ in range(3):
        await asyncio.sleep(0)


async def test_each_socket_opens_with_a_new_token() -> None:
    tokens = iter(["a.b-c", "d/e", ""])

    async def get_token() -> str:
        return next(tokens)

    owner = Owner()
    for _ in range(3):
        TokenSocket("wss://a.example/v1?room=0", owner, get_token, owner.open)
        await run_tasks()
    assert [socket.address for socket in owner.opened] == [
        "wss://a.example/v1?room=0&token=a.b-c",
        "wss://a.example/v1?room=0&token=d%2Fe",
        "wss://a.example/v1?room=0",
    ]


async def test_the_open_socket_is_used() -> None:
    async def get_token() -> str:
        return "a"

    owner = Owner()
    socket = TokenSocket("wss://a.example/v1", owner, get_token, owner.open)
    await run_tasks()
    socket.send("text")
    socket.close()
    assert owner.opened[0].calls == ["text", "close"]


async def test_closed_before_the_token_arrives_it_does_not_open() -> None:
    owner = Owner()
    socket = TokenSocket("wss://a.example/v1", owner, asyncio.Event().wait, owner.open)  # type: ignore[arg-type]
    await run_tasks()
    socket.send("lost")
    socket.close()
    await run_tasks()
    assert owner.opened == []
    assert owner.reports == []


async def test_without_an_answer_of_the_site_it_is_closed(caplog: pytest.LogCaptureFixture) -> None:
    async def get_token() -> str:
        raise OSError("https://a.example/token?user=ann")

    owner = Owner()
    TokenSocket("wss://a.example/v1", owner, get_token, owner.open)
    await run_tasks()
    assert owner.reports == ["closed"]
    assert owner.opened == []
    assert caplog.messages == ["no token for the introducer: OSError"]
