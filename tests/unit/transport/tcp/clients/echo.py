"""A member that echoes its clients' messages, and a client that records them."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from tests.unit.transport.tcp.members import KEY, Member
from wraft.transport.common import ConnectionSettings
from wraft.transport.tcp import ClientConnection
from wraft.transport.tcp.client import TcpClient


class Echo:
    """Sends each message back."""

    def __init__(self, link: ClientConnection) -> None:
        self.link = link
        self.is_closed = False

    def on_message(self, message: bytes) -> None:
        assert self.link.send(message)

    def on_closed(self) -> None:
        self.is_closed = True


def serve(member: Member) -> list[Echo]:
    """Serve the clients of a member, and return them."""
    served: list[Echo] = []

    def serve(link: ClientConnection) -> Echo:
        served.append(Echo(link))
        return served[-1]

    member.transport.serve_clients(serve)
    return served


class Client:
    """A client that records what it is told."""

    def __init__(
        self, *addresses: str, key: str = KEY, settings: ConnectionSettings | None = None
    ) -> None:
        self.client = TcpClient(key, addresses, settings=settings)
        self.received: list[bytes] = []
        self.ends: list[str] = []

    @asynccontextmanager
    async def connect(self) -> AsyncIterator[ClientConnection]:
        link = await self.client.connect(self.received.append, self.ends.append)
        yield link
        link.close("the test has ended")
