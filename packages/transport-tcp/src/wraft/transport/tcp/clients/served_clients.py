"""The clients that are connected to a member.

The member only passes their messages to the program that serves them.
"""

from collections.abc import Callable
from typing import Protocol

import msgspec

from wraft.transport.tcp.clients.client_link import ClientLink
from wraft.transport.tcp.connection import Connection
from wraft.transport.tcp.control_frames import Addresses, PeerInfo
from wraft.transport.tcp.settings import TcpSettings


class Served(Protocol):
    """A connected client, in the program that serves it."""

    def on_message(self, message: bytes) -> None:
        """The client has sent a message."""

    def on_closed(self) -> None:
        """The client is gone. Not called after `ClientLink.close`."""


class ServedClients:
    """The clients of a member."""

    def __init__(self, member: str, clock: Callable[[], float], settings: TcpSettings) -> None:
        self.serve: Callable[[ClientLink], Served] | None = None
        """Called with each new client. None: this member serves none."""
        self._member = member
        self._clock = clock
        self._settings = settings.link
        self._limit = settings.connect.max_clients
        self._links: dict[Connection, ClientLink] = {}

    def add(self, connection: Connection, client: str, book: dict[str, Addresses]) -> None:
        """Take the connection of a client that has proved that it knows the cluster key."""

        def connected(link: ClientLink) -> None:
            if self.serve is None:
                self._close(connection, "this member serves no clients")
                return
            served = self.serve(link)
            link.on_message = served.on_message
            on_closed.append(served.on_closed)

        def ended(_reason: str) -> None:
            self._links.pop(connection, None)
            for call in on_closed:
                call()

        on_closed: list[Callable[[], None]] = []
        link = ClientLink(
            connection,
            own=self._member,
            peer=client,
            settings=self._settings,
            clock=self._clock,
            on_connected=connected,
            on_ended=ended,
        )
        self._links[connection] = link
        connection.send_control(_encode(book))
        if len(self._links) > self._limit:
            self._close(connection, f"this member has {self._limit} clients already")

    def inform(self, book: dict[str, Addresses]) -> None:
        """Tell all clients new addresses of members."""
        if self._links:
            info = _encode(book)
            for connection in self._links:
                connection.send_control(info)

    def tick(self, now: float) -> None:
        """End a round of all links."""
        for link in tuple(self._links.values()):
            link.tick(now)

    def on_lost(self, connection: Connection, detail: str) -> None:
        """A connection ended, perhaps that of a client."""
        link = self._links.get(connection)
        if link is not None:
            link.lose(detail)

    def on_released(self, connection: Connection) -> None:
        """A connection is closed, perhaps by the program that served its client."""
        self._links.pop(connection, None)

    def close(self) -> None:
        """Close all links."""
        for connection in tuple(self._links):
            self._close(connection, "the member stops")

    def _close(self, connection: Connection, reason: str) -> None:
        self._links[connection].close(reason)


def _encode(book: dict[str, Addresses]) -> bytes:
    return msgspec.json.encode(PeerInfo(needed=False, book=book))
