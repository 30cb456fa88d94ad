"""All clients of a server: what they send goes to the rules, and what the rules answer, to them.

Clients affect each other only through queues that never block. So a slow client or an exception
concerns only its own connection.

There is one timer for each client. It runs in one of these, one after the other:

- `_requests`: the HTTP request must arrive;
- `_joins`: the client must join a room;
- `_pings`: then the client gets a ping;
- `_pongs`: the ping must be answered, and `_pings` begins again;
- `_ends`: the connection is closed, and must end.

The clients of the keeper have the same timers and queues. Their frames go to `wraft.keeper`.
"""

import asyncio
import logging
from collections import deque
from collections.abc import Iterable
from typing import TYPE_CHECKING

from msgspec.structs import replace
from websockets.frames import Opcode
from websockets.http11 import Request, Response

from wraft.introducer.connection import ClientSocket, Service
from wraft.introducer.limits import BYTES_PER_TOKEN
from wraft.introducer.network.handshake import Handshake, Visitor
from wraft.introducer.network.timeouts import Timeouts
from wraft.introducer.network.websocket import BUFFER_BYTES, WebSocket
from wraft.introducer.refusals import INTERNAL_ERROR, Closing
from wraft.introducer.room_rules import Introducer
from wraft.introducer.settings import Settings
from wraft.introducer.status_pages import make_parser

if TYPE_CHECKING:
    from wraft.keeper import KeeperServer, MemberConnection

logger = logging.getLogger("wraft.introducer")


_READ_FACTOR = 4
"""Frames of up to this many times `Limits.message_bytes` are read, so that the client gets the
refusal `too_large`. At a larger one the library closes the connection with code 1009."""


_KEEPER_QUEUE_BYTES = 8 << 20
"""Can wait for a client of the keeper: twice its largest frame."""


class Clients:
    """All clients, from their TCP connection on. It needs a running event loop."""

    def __init__(
        self,
        introducer: Introducer,
        handshake: Handshake,
        settings: Settings,
        keeper: "KeeperServer | None" = None,
    ) -> None:
        limits = settings.limits
        self._keeper = keeper
        self._keeper_service: Service | None = None
        if keeper is not None:
            self._keeper_service = Service(
                replace(limits, queue_bytes=max(limits.queue_bytes, _KEEPER_QUEUE_BYTES)),
                lambda refusal: keeper.refusal("limit", refusal.message),
            )
        self._links: dict[WebSocket, _KeeperLink] = {}
        self._introducer = introducer
        self._handshake = handshake
        self._with_details = settings.log_clients
        # Two lines cost 0.1 ms for each client.
        self._level = logging.INFO if settings.log_clients else logging.DEBUG
        self._largest_frame = _READ_FACTOR * limits.message_bytes
        self._loop = asyncio.get_running_loop()
        self._websockets: set[WebSocket] = set()
        """All of them, also those that are not open yet."""
        self._by_connection: dict[ClientSocket, WebSocket] = {}
        self._requests = Timeouts(limits.join_seconds, WebSocket.abort)
        self._joins = Timeouts(limits.join_seconds, self._on_join_timeout)
        self._pings = Timeouts(limits.ping_seconds, self._ping)
        self._pongs = Timeouts(limits.pong_seconds, self._on_pong_timeout)
        self._ends = Timeouts(limits.close_seconds, WebSocket.abort)
        self.buffer = memoryview(bytearray(BUFFER_BYTES))
        self._most = 2 * limits.connections
        """TCP connections, also those without a WebSocket: each needs an open file."""
        self._waiting: deque[WebSocket] = deque()
        """Those that have sent more than the buffer takes. They take turns."""
        self._all_closed: asyncio.Event | None = None
        """Set when the last client has gone; None until the server stops."""

    def make_websocket(self) -> WebSocket:
        """Return the `asyncio.Protocol` for a new TCP connection."""
        return WebSocket(self, make_parser(self._largest_frame))

    def send(self, ready: Iterable[ClientSocket]) -> None:
        """Send what waits for these connections, and close those that are due."""
        for connection in ready:
            websocket = self._by_connection.get(connection)
            if websocket is None:
                continue  # it has closed
            try:
                self._send(websocket, connection)
            except Exception as error:  # noqa: BLE001  it ends only this connection
                self.on_failed(websocket, error)

    async def stop(self) -> None:
        """Close all, and wait until they are gone. That takes up to `Limits.close_seconds`."""
        self._all_closed = asyncio.Event()
        self.send(self._introducer.on_stop())
        # Browsers open sockets in advance, without a request. They need no orderly close.
        for websocket in tuple(self._websockets):
            if not websocket.is_opened:
                websocket.abort()
        if self._websockets:
            await self._all_closed.wait()
        for timeouts in (self._requests, self._joins, self._pings, self._pongs, self._ends):
            timeouts.cancel()

    # --------------------------------------------------------------------- reports of one WebSocket

    def on_connected(self, websocket: WebSocket) -> None:
        self._websockets.add(websocket)
        self._requests.start(websocket)
        if len(self._websockets) > self._most:
            self._make_room()
        is_stopping = self._all_closed is not None
        if is_stopping or not self._handshake.may_connect(websocket.address, self._loop.time()):
            websocket.abort()

    def on_request(self, websocket: WebSocket, request: Request) -> Response | None:
        answer = self._handshake.answer(websocket.address, request, self._loop.time())
        if isinstance(answer, Visitor):
            websocket.visitor = answer
            return None
        return answer.response()

    def on_opened(self, websocket: WebSocket) -> None:
        websocket.opened_at = self._loop.time()
        self._joins.start(websocket)
        visitor = websocket.visitor
        websocket.is_binary = visitor.keeper_host is not None
        service = self._keeper_service if websocket.is_binary else None
        connection, ready = self._introducer.on_opened(
            websocket.opened_at, visitor.address, visitor.refusal, service
        )
        websocket.connection = connection
        websocket.label = f"client={connection.number}"
        if self._with_details:
            websocket.label += f" address={visitor.address or '-'}"
        if visitor.refusal is not None:
            logger.info("refused %s: %s", websocket.label, visitor.refusal.message)
        self._by_connection[connection] = websocket
        self.send(ready)
        if self._keeper and visitor.keeper_host is not None and connection.closing is None:
            link = self._links[websocket] = _KeeperLink(self, websocket)
            link.member = self._keeper.connect(link, visitor.address, visitor.keeper_host)

    def on_frame(self, websocket: WebSocket, data: str | bytes) -> None:
        connection = websocket.connection
        if websocket.is_binary:
            link = self._links.get(websocket)
            if self._keeper and link is not None and connection.closing is None:
                link.pay(1)
                self._keeper.on_frame(link.member, data)
            return
        ready = self._introducer.on_frame(connection, data, self._loop.time())
        if websocket.timeouts is self._joins and connection.room is not None:
            self._pings.start(websocket)
            if self._with_details:
                # Everyone who knows a room's whole name can join it, so the log has only a part.
                websocket.label += f" room={connection.room[:8]} member={connection.member}"
            logger.log(self._level, "joined %s", websocket.label)
        self.send(ready)

    def on_other_frame(self, websocket: WebSocket, opcode: Opcode) -> None:
        is_waiting = websocket.timeouts is self._pongs and not websocket.ping_waits
        if opcode is Opcode.PONG and is_waiting:
            self._pings.start(websocket)
        else:
            self.send(self._introducer.on_other_frame(websocket.connection, self._loop.time()))

    def on_read(self, websocket: WebSocket, size: int) -> None:
        if (link := self._links.get(websocket)) is not None:
            link.pay(size / BYTES_PER_TOKEN)

    def on_waiting(self, websocket: WebSocket) -> None:
        if not self._waiting:
            self._loop.call_soon(self._read_next)
        self._waiting.append(websocket)

    def on_writable(self, websocket: WebSocket) -> None:
        if websocket.is_opened:
            self.send((websocket.connection,))

    def on_closing(self, websocket: WebSocket) -> None:
        if websocket.timeouts is not self._ends:
            self._ends.start(websocket)
            if websocket.is_binary:  # Not at once: the keeper itself may be the caller.
                self._loop.call_soon(self._leave_keeper, websocket)

    def on_failed(self, websocket: WebSocket, error: Exception) -> None:
        logger.error("failed %s", websocket.label, exc_info=error)
        if not websocket.is_opened:
            websocket.abort()
            return
        connection = websocket.connection
        websocket.close(INTERNAL_ERROR)
        self.on_closing(websocket)
        connection.close(INTERNAL_ERROR)
        self.send(self._introducer.on_closed(connection))

    def on_closed(self, websocket: WebSocket) -> None:
        if websocket.timeouts is not None:
            websocket.timeouts.stop(websocket)
        self._websockets.discard(websocket)
        self._leave_keeper(websocket)
        if websocket.is_opened:
            del self._by_connection[websocket.connection]
            self.send(self._introducer.on_closed(websocket.connection))
            self._log_end(websocket, websocket.connection)
        if self._all_closed is not None and not self._websockets:
            self._all_closed.set()

    def on_keeper_frame(self, websocket: WebSocket, frame: bytes) -> None:
        self.send(self._introducer.on_keeper_frame(websocket.connection, frame))

    def on_admitted(self, websocket: WebSocket, largest_frame: int | None) -> None:
        websocket.accept_frames(largest_frame or self._largest_frame)
        if websocket.timeouts is self._joins:
            self._pings.start(websocket)

    def _leave_keeper(self, websocket: WebSocket) -> None:
        link = self._links.pop(websocket, None)
        if self._keeper and link is not None:
            self._keeper.on_closed(link.member)

    def _make_room(self) -> None:
        """End the connection that has waited longest for its request, or for its end.

        Clients need milliseconds for that, so a new one still gets its turn if hostile ones connect
        and do nothing.
        """
        oldest = max(self._requests, self._ends, key=len).stop_oldest()
        if oldest is not None:
            oldest.abort()

    # ----------------------------------------------------------------------------------- one client

    def _send(self, websocket: WebSocket, connection: ClientSocket) -> None:
        if connection.closing is not None:
            self.on_closing(websocket)
        while websocket.is_writable:
            frame = connection.take()
            if frame is not None:
                websocket.send(frame)
                continue
            if connection.closing is not None:
                websocket.close(connection.closing)
            return

    def _read_next(self) -> None:
        self._waiting.popleft().read_on()
        if self._waiting:
            self._loop.call_soon(self._read_next)

    def _on_join_timeout(self, websocket: WebSocket) -> None:
        self.send(self._introducer.on_join_timeout(websocket.connection))

    def _ping(self, websocket: WebSocket) -> None:
        self._pongs.start(websocket)
        websocket.ping()

    def _on_pong_timeout(self, websocket: WebSocket) -> None:
        self.send(self._introducer.on_pong_timeout(websocket.connection))

    def _log_end(self, websocket: WebSocket, connection: ClientSocket) -> None:
        closing = connection.closing
        logger.log(
            self._level,
            "closed %s by=%s code=%s frames=%d seconds=%.1f",
            websocket.label,
            "client" if closing is None else "introducer",
            websocket.close_code if closing is None else closing.code,
            websocket.frames,
            self._loop.time() - websocket.opened_at,
        )


class _KeeperLink:
    """A WebSocket as `wraft.keeper.Link`.

    If its address sends or receives too much, it is read more slowly. To close it would not help: a
    leader would connect again, and send the same entries.
    """

    __slots__ = ("_clients", "_is_paying", "_websocket", "member")

    def __init__(self, clients: Clients, websocket: WebSocket) -> None:
        self._clients = clients
        self._websocket = websocket
        self._is_paying = False
        self.member: MemberConnection

    def send(self, frame: bytes) -> None:
        self.pay(len(frame) / BYTES_PER_TOKEN)
        self._clients.on_keeper_frame(self._websocket, frame)

    def close(self, code: int, reason: str) -> None:
        connection = self._websocket.connection
        if connection.closing is None:
            connection.close(Closing(code, reason))
            self._clients.send((connection,))

    def hold(self) -> None:
        self._websocket.hold()

    def release(self) -> None:
        self._websocket.release()

    def admit(self, largest_frame: int | None) -> None:
        self._clients.on_admitted(self._websocket, largest_frame)

    def pay(self, tokens: float) -> None:
        """Take tokens of the client's address. Without enough, wait until it has got them."""
        use = self._websocket.connection.address_use
        if use is None:
            return
        loop = asyncio.get_running_loop()
        seconds = use.keeper_frames.borrow(tokens, loop.time())
        if seconds and not self._is_paying:
            self._is_paying = True
            self.hold()
            loop.call_later(seconds, self._on_paid)

    def _on_paid(self) -> None:
        self._is_paying = False
        self.release()
