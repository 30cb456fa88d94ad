"""The connection between a client and a member, as seen from either end."""

import asyncio
from collections import Counter
from collections.abc import Awaitable, Callable
from typing import Final, Protocol, TypeAlias
from weakref import WeakValueDictionary

import msgspec

from wraft.transport.common import ConnectionSettings, LossReason
from wraft.transport.common.client_token import Admission, Verdict
from wraft.transport.common.framing import FrameError
from wraft.transport.common.peer_protocol import PeerProtocol
from wraft.transport.common.time_share import TimeShare
from wraft.transport.tcp._addresses import AddressBook, Addresses
from wraft.transport.tcp._connection import TlsConnection
from wraft.transport.tcp._control_frames import Claim, PeerInfo

_MAX_CLIENTS: Final = 1024
_MAX_BUFFERED: Final = 64 * 2**20
"""Bytes that all connections of one token may buffer."""


class ClientConnection:
    """One end of a connection between a client and a member.

    :param on_connected: called once, when messages can be sent
    :param on_ended: called once with the reason, unless `close` ends the connection
    """

    def __init__(
        self,
        connection: TlsConnection,
        *,
        own: str,
        peer: str,
        settings: ConnectionSettings,
        clock: Callable[[], float],
        on_connected: Callable[[ClientConnection], None],
        on_ended: Callable[[str], None],
        token: str = "",
    ) -> None:
        self.token = token
        """On the member's side, the id of the client's token, or "" if it used the cluster key."""
        self.host = connection.peer_host()
        """The IP address of the other end."""
        self.on_message: Callable[[bytes], None] = lambda _: None
        """Called with each message. Set it in `on_connected`."""
        self.peer = peer
        """The id of the client or the member at the other end."""
        self._connection = connection
        self._on_connected = on_connected
        self._on_ended = on_ended
        self._protocol = PeerProtocol(
            own,
            peer,
            connection,
            settings=settings,
            clock=clock,
            deliver=self._deliver,
            on_connected=self._connected,
            on_ended=self._ended,
            on_incarnation_frame=lambda *_: None,
        )
        self.tick = self._protocol.tick
        """Call it with the time every `ping_interval` seconds."""
        self.send = self._protocol.send
        """Send a message. Returns False if it is too large, the queue is full, or the connection
        has ended."""
        connection.may_hold = True
        connection.receive = self._protocol.receive
        connection.on_drained = self._protocol.on_drained
        self._protocol.on_opened()

    @property
    def memory(self) -> int:
        """Bytes that are buffered in both directions."""
        return self._protocol.memory + len(self._connection.unparsed)

    def close(self, reason: str) -> None:
        """End the connection, and tell the other end the reason. Idempotent."""
        self._protocol.close(reason)
        self._connection.close()

    def lose(self, detail: str) -> None:
        """Report that the underlying TLS connection has ended."""
        self._protocol.end(LossReason.CLOSED, detail)

    def _deliver(self, _peer: str, message: bytes) -> None:
        self.on_message(message)

    def _connected(self, _protocol: PeerProtocol) -> None:
        self._connection.settle()
        self._on_connected(self)

    def _ended(self, _protocol: PeerProtocol, reason: LossReason, detail: str) -> None:
        self._connection.error = detail if reason is LossReason.BYE else f"{reason}: {detail}"
        self._connection.close()
        self._on_ended(self._connection.error)


# --------------------------------------------------------------------------------- the member's end


class Served(Protocol):
    """A connected client, in the program that serves it."""

    def on_message(self, message: bytes) -> None:
        """The client has sent a message."""

    def on_closed(self) -> None:
        """The client is gone. Not called after `ClientConnection.close`."""


Admit: TypeAlias = Callable[[str], Awaitable[Admission]]
"""Looks up a token id for a client that is not authenticated yet. Must not raise."""


async def admit_none(_token: str) -> Admission:
    """Report every token as unavailable: the default until a member serves clients."""
    return Admission(Verdict.UNAVAILABLE)


class ServedClients:
    """The clients of a member.

    The member only passes their messages to the program that serves them.
    """

    def __init__(
        self,
        member: str,
        clock: Callable[[], float],
        settings: ConnectionSettings,
        handshakes: TimeShare,
    ) -> None:
        self.serve: Callable[[ClientConnection], Served] | None = None
        """Called with each new client. None: this member serves none."""
        self.admit: Admit = admit_none
        self._member = member
        self._clock = clock
        self._settings = settings
        self._handshakes = handshakes
        self._clients: dict[TlsConnection, ClientConnection] = {}
        self._checks: dict[TlsConnection, asyncio.Task[None]] = {}
        self._shares: WeakValueDictionary[str, TimeShare] = WeakValueDictionary()
        """The time for processing what each token sends."""

    def is_checking(self, connection: TlsConnection) -> bool:
        """Whether this connection has begun with a token. It gets no second try."""
        return connection in self._checks

    def check_token(
        self,
        connection: TlsConnection,
        frame: bytes,
        book: AddressBook,
        on_proved: Callable[[TlsConnection], None],
    ) -> None:
        """Handle a token client's first frame. The limits for strangers apply until it is verified.

        :raises FrameError: it is malformed, or not the first
        """
        if self.is_checking(connection):
            raise FrameError("it has sent a second token")
        claim = Claim(frame, *connection.ends)

        async def check() -> None:
            admission = await self.admit(claim.hello.token)
            await self._handshakes.wait()
            if connection.settled.done():  # It was closed meanwhile.
                return
            with self._handshakes:
                verdict, answer = claim.answer(admission, self._member, book.entries)
            connection.send_control(answer)
            if verdict is Verdict.ACCEPTED:
                connection.is_proved = True
                connection.throttle(self._shares.setdefault(claim.hello.token, TimeShare()))
                on_proved(connection)
                self.add(connection, claim.hello.client, book.entries, claim.hello.token)
            else:
                connection.close()

        self._checks[connection] = asyncio.create_task(check())

    def add(
        self, connection: TlsConnection, peer: str, book: dict[str, Addresses], token: str = ""
    ) -> None:
        """Add a client that has proved this token or, if `token` is empty, the cluster key."""

        def connected(client: ClientConnection) -> None:
            if self.serve is None:
                client.close("this member serves no clients")
                return
            served = self.serve(client)
            client.on_message = served.on_message
            on_closed.append(served.on_closed)

        def ended(_reason: str) -> None:
            self._clients.pop(connection, None)
            for call in on_closed:
                call()

        on_closed: list[Callable[[], None]] = []
        connection.send_control(_encode(book))
        client = ClientConnection(
            connection,
            own=self._member,
            peer=peer,
            settings=self._settings,
            clock=self._clock,
            on_connected=connected,
            on_ended=ended,
            token=token,
        )
        self._clients[connection] = client
        if len(self._clients) > _MAX_CLIENTS:
            # The token with the most connections loses its newest, so it cannot lock others out.
            counts = Counter(client.token for client in self._clients.values())
            newest = max(
                reversed(self._clients),
                key=lambda connection: counts[self._clients[connection].token],
            )
            self._evict(newest, f"this member has {_MAX_CLIENTS} clients already")

    def inform(self, book: dict[str, Addresses]) -> None:
        """Tell all clients new addresses of members."""
        if self._clients:
            info = _encode(book)
            for connection in self._clients:
                connection.send_control(info)

    def tick(self, now: float) -> None:
        """Tick all connections, and evict the fullest ones of any token that buffers too much."""
        buffered: Counter[str] = Counter()
        for connection, client in sorted(self._clients.items(), key=lambda item: item[1].memory):
            buffered[client.token] += client.memory
            if buffered[client.token] > _MAX_BUFFERED:
                self._evict(connection, "the connections of this token buffer too much data")
            else:
                client.tick(now)

    def on_lost(self, connection: TlsConnection, detail: str) -> None:
        """A connection ended, perhaps that of a client."""
        client = self._clients.get(connection)
        if client is not None:
            client.lose(detail)

    def on_released(self, connection: TlsConnection) -> None:
        """A connection is closed, perhaps by the program that served its client."""
        self._clients.pop(connection, None)
        if (check := self._checks.pop(connection, None)) is not None:
            check.cancel()

    def close(self) -> None:
        for client in tuple(self._clients.values()):
            client.close("the member is stopping")

    def _evict(self, connection: TlsConnection, reason: str) -> None:
        """End a connection, notify the program that serves it, and free its buffers immediately."""
        self._clients[connection].lose(reason)
        connection.abort()


def _encode(book: dict[str, Addresses]) -> bytes:
    return msgspec.json.encode(PeerInfo(needed=False, book=book))
