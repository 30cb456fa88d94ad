"""The server's WebSockets: passes client frames to the room rules, and sends the answers.

The `websockets` library handles the handshake and framing. This module adds what a public server
needs: limits on connections that have not opened yet, on control frames, on the memory of
unfinished transfers, and on how much is read from one client before the next gets its turn.

Clients affect each other only through queues that never block, so a slow client or an exception
concerns only its own connection.
"""

from __future__ import annotations

import asyncio
import contextlib
import copy
import logging
from collections import OrderedDict
from collections.abc import Callable, Coroutine, Iterable
from functools import partial
from typing import TYPE_CHECKING, Any, Final, cast

from msgspec.structs import replace
from websockets.asyncio.server import Server, ServerConnection, serve
from websockets.exceptions import ConnectionClosed
from websockets.frames import DATA_OPCODES, Frame, Opcode
from websockets.http11 import Request, Response
from websockets.protocol import Event, State
from websockets.server import ServerProtocol

from wraft.introducer._buffers import Buffer, Buffers
from wraft.introducer._connection import ClientSocket, Service
from wraft.introducer._frames import INTERNAL_ERROR, Closing
from wraft.introducer._handshake import Handshake, Visitor
from wraft.introducer._limits import BYTES_PER_TOKEN, Limits
from wraft.introducer._room_rules import Introducer
from wraft.introducer._settings import Download, Settings

if TYPE_CHECKING:
    from wraft.keeper import KeeperServer

logger = logging.getLogger("wraft.introducer")

LIBRARY_LOGGER: Final = logging.getLogger("wraft.introducer.websockets")
# At level DEBUG the library logs every frame, and the content of signals must not get into a log.
LIBRARY_LOGGER.setLevel(logging.WARNING)

BACKLOG: Final = 1000
"""The listen backlog. After a restart, all clients reconnect simultaneously."""
_READ_BYTES: Final = 4096
"""Bytes per read. asyncio would read 256 KiB, which can hold 40,000 frames."""
_MAX_REQUEST_BYTES: Final = 16_384
"""As in Node.js. The library alone would keep a megabyte of headers."""
_MAX_CLOSING_BYTES: Final = 1024
"""Bytes that are still parsed when a connection is closing, to find the client's close frame."""
_OVERSIZE_FACTOR: Final = 4
"""Frames of up to this multiple of `Limits.message_bytes` are read, so that the client gets a
`too_large` rejection. For larger ones the library closes the connection with code 1009."""
_KEEPER_QUEUE_BYTES: Final = 8 << 20
"""Bytes that can wait for a client of the keeper: twice its largest frame."""
_FRAGMENT_BYTES: Final = 16_384
"""Longer frames are sent in fragments. Otherwise asyncio would copy all of a frame for each
receiver, and a ping would wait behind it until a client on a slow network times out."""
_FRAME_OVERHEAD: Final = 256
"""The memory of the objects around a stored frame, which matters if a client sends tiny ones."""
_DOWNLOAD_BYTES: Final = 24_576
"""The memory of a download's current piece and its open file."""
_DOWNLOAD_SECONDS: Final = 900.0
"""The timeout for downloading one file of a site. Enough for Python at 30 kbit/s."""


class Clients:
    """All clients of a server, from the moment their TCP connection opens."""

    def __init__(
        self,
        introducer: Introducer,
        handshake: Handshake,
        settings: Settings,
        keeper: KeeperServer | None,
    ) -> None:
        self.introducer = introducer
        self.handshake = handshake
        self.limits = settings.limits
        self.buffers = Buffers(settings.limits)
        self.keeper = keeper
        self.log_clients = settings.log_clients
        self.read_buffer = memoryview(bytearray(_READ_BYTES))
        """Shared, because the event loop reads one socket at a time."""
        self.open: dict[ClientSocket, WebSocket] = {}
        self._all: set[WebSocket] = set()
        self.expendable: OrderedDict[WebSocket, None] = OrderedDict()
        """The connections that are in their opening or closing handshake, oldest first."""
        self._tasks: set[asyncio.Task[None]] = set()
        self._is_stopping = False

    async def listen(self, host: str | None, port: int) -> Server:
        return await serve(
            lambda websocket: cast(WebSocket, websocket).run(),
            host,
            port,
            create_connection=cast(type[ServerConnection], partial(WebSocket, self)),
            process_request=lambda websocket, request: cast(WebSocket, websocket).answer(request),
            compression=None,
            server_header=None,
            open_timeout=None,  # `WebSocket` has the timer, because a download takes longer.
            close_timeout=self.limits.close_seconds,
            ping_interval=None,  # The library's ping waits forever for a client that does not read.
            max_queue=None,  # `run` takes each message immediately, and pauses reading itself.
            write_limit=0,  # Write the next fragment only when the kernel has taken the last one.
            logger=LIBRARY_LOGGER,
            backlog=BACKLOG,
        )

    async def stop(self, listener: Server) -> None:
        """Close the listener and all connections. That takes up to `Limits.close_seconds`."""
        self._is_stopping = True
        listener.close(close_connections=False)
        self.flush(self.introducer.on_stop())
        # Browsers open sockets in advance, without a request. They need no orderly close.
        for websocket in self._all.difference(self.open.values()):
            websocket.abort()
        await listener.wait_closed()
        await asyncio.gather(*self._tasks)

    def flush(self, ready: Iterable[ClientSocket]) -> None:
        """Flush the queues of these connections, and close those that are closing."""
        for connection in ready:
            if (websocket := self.open.get(connection)) is not None:
                websocket.flush()

    def spawn(self, coroutine: Coroutine[None, None, None]) -> None:
        """Run a coroutine that ends with its connection at the latest."""
        task = asyncio.create_task(coroutine)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    def add(self, websocket: WebSocket) -> None:
        """Count a new TCP connection, and abort it if it exceeds a limit."""
        self._all.add(websocket)
        self.expendable[websocket] = None
        if len(self._all) > 2 * self.limits.connections:
            # Each needs an open file. A handshake takes milliseconds, so a newcomer still gets its
            # turn while hostile clients connect and do nothing.
            self.expendable.popitem(last=False)[0].abort()
        if self._is_stopping or not self.handshake.may_connect(websocket.peer, _now()):
            websocket.abort()

    def remove(self, websocket: WebSocket) -> None:
        self._all.remove(websocket)
        self.expendable.pop(websocket, None)


class _MeteredProtocol(ServerProtocol):
    """Counts the frames that the library handles without delivering a message."""

    unpaid_frames = 0
    """Pings, pongs and fragments."""
    stored_frames = 0
    """Those of them that may still take memory, as part of a message or as an unsent pong."""

    def events_received(self) -> list[Any]:
        events = super().events_received()
        for index, event in enumerate(events):
            if not isinstance(event, Frame):
                continue
            if len(event.data) > _FRAME_OVERHEAD:
                # The parser keeps its last frame for as long as the client stays silent.
                events[index] = copy.copy(event)
                event.data = b""
            if event.opcode in {Opcode.PING, Opcode.PONG} or not event.fin:
                self.unpaid_frames += 1
                self.stored_frames += 1
        return events

    def send_response(self, response: Response) -> None:
        # If garbage follows the request, the library ends the stream and would then fail to answer.
        if not self.close_expected():
            super().send_response(response)

    def data_to_send(self) -> list[bytes]:
        # Hundreds of pongs must not cost a system call each. The last item may be the end marker.
        chunks = super().data_to_send()
        return chunks if len(chunks) <= 2 else [b"".join(chunks[:-1]), chunks[-1]]


class WebSocket(ServerConnection, asyncio.BufferedProtocol):
    """One client. Its single timer waits for the request, the join, each ping, and the close."""

    def __init__(
        self, clients: Clients, _protocol: ServerProtocol, server: Server, **options: Any
    ) -> None:
        self._max_frame_bytes = _OVERSIZE_FACTOR * clients.limits.message_bytes
        self._metered = _MeteredProtocol(max_size=self._max_frame_bytes, logger=LIBRARY_LOGGER)
        super().__init__(self._metered, server, **options)
        self._clients = clients
        self._tcp: asyncio.Transport
        self._buffer: Buffer
        self._handshake_bytes = 0
        """The memory of the HTTP request, and of the download that answers it."""
        self._frame = b""
        """The frame that is being sent in fragments, of which `_sent` bytes have been written."""
        self._sent = 0
        self._visitor: Visitor
        self._connection: ClientSocket | None = None
        """None until the WebSocket is open."""
        self._keeper_socket: _KeeperSocket | None = None
        self._timer: asyncio.TimerHandle | None = None
        self._allowance: int | None = _MAX_REQUEST_BYTES
        """Bytes that are still parsed in the opening or closing handshake; None in between."""
        self._has_joined = False
        self._is_closing = False
        self._is_writable = True
        self._resumed: asyncio.Event | None = None
        """Set when a download can continue."""
        self._label = ""
        self._messages = 0
        self._received = 0
        """Complete messages. Those beyond `_messages` wait in the library's queue."""

    @property
    def peer(self) -> str:
        """The IP address of the client, or of the proxy in front of it."""
        return str(self.remote_address[0]) if self.remote_address else ""

    async def answer(self, request: Request) -> Response | None:
        """Return the response to the HTTP request, or None to open the WebSocket."""
        clients = self._clients
        clients.buffers.release(self._buffer)  # Behind a proxy, only now is the address known.
        self._buffer.address = clients.handshake.address_of(self.peer, request)
        self._handshake_bytes += _FRAME_OVERHEAD * sum(1 for _ in request.headers.raw_items())
        self._count_buffers()
        answer = clients.handshake.answer(self.peer, request, _now())
        if isinstance(answer, Response):
            return answer
        if isinstance(answer, Visitor):
            self._visitor = answer
        else:
            await self._send_download(answer)
            await self.wait_closed()  # Then the library sends no response of its own.
        return None

    async def _send_download(self, download: Download) -> None:
        """Send it as fast as the client reads. The library would hold all of it in memory."""
        self._resumed = asyncio.Event()
        self._handshake_bytes += _DOWNLOAD_BYTES
        if not self._is_closing:
            self._set_timer(_DOWNLOAD_SECONDS, self.abort)
        async with contextlib.aclosing(download):
            async for piece in download:
                if self._is_closing or self._tcp.is_closing():
                    return
                self._resumed.clear()
                self._tcp.write(piece)
                self._count_buffers()
                await (asyncio.sleep(0) if self._is_writable else self._resumed.wait())
        with contextlib.suppress(OSError):  # The client has gone.
            self._tcp.write_eof()

    async def run(self) -> None:
        """Serve the WebSocket until it has closed."""
        clients = self._clients
        started = _now()
        connection = self._open()
        try:
            with contextlib.suppress(ConnectionClosed):
                while True:  # A loop variable would keep each message until the next one.
                    self._on_message(connection, await self.recv())
        except Exception as error:  # noqa: BLE001  it is logged
            self._fail(connection, error)
        finally:
            del clients.open[connection]
            if self._keeper_socket is not None:
                self._keeper_socket.leave()
            clients.flush(clients.introducer.on_closed(connection))
        closing = connection.closing
        self._log(
            "closed %s by=%s code=%s frames=%d seconds=%.1f",
            self._label,
            "client" if closing is None else "introducer",
            self.close_code if closing is None else closing.code,
            self._messages,
            _now() - started,
        )
        await self.wait_closed()  # Otherwise the library closes it, with code 1000.

    def process_event(self, event: Event) -> None:
        """Pass a keeper's message on directly. Waking `run` would add a third to a heartbeat."""
        if not (isinstance(event, Frame) and event.fin and event.opcode in DATA_OPCODES):
            super().process_event(event)
            return
        is_next = self._received == self._messages
        self._received += 1
        connection = self._connection
        if is_next and connection and self._keeper_socket and event.opcode is Opcode.BINARY:
            try:
                self._on_message(connection, bytes(event.data))
            except Exception as error:  # noqa: BLE001  it is logged
                self._fail(connection, error)
        else:
            super().process_event(event)

    def set_connection_exc(self, exc: BaseException | None) -> None:
        """The library keeps this error, so free the rejected message, which no limit counts."""
        if isinstance(exc, UnicodeDecodeError):
            exc.object, exc.args = b"", ()
        super().set_connection_exc(exc and exc.with_traceback(None))

    def _fail(self, connection: ClientSocket, error: Exception) -> None:
        logger.error("failed %s", self._label, exc_info=error)
        connection.close(INTERNAL_ERROR)
        self.flush()

    def flush(self) -> None:
        """Send queued frames as fast as the client reads them, and then close if requested."""
        connection = self._connection
        if connection is None:
            return
        if self._tcp.is_closing():
            self._drop_unsent()
            return
        while self._is_writable and self._send_fragment(connection):
            if self._tcp.is_closing():
                return
        if (closing := connection.closing) is not None:
            self._begin_closing()
            if self._is_writable and self.state is State.OPEN:
                self._clients.spawn(self.close(closing.code, closing.reason))
        self._count_buffers()

    def _send_fragment(self, connection: ClientSocket) -> bool:
        """Write the next part of the queue. Returns False if there is nothing to send."""
        if self.state is not State.OPEN:
            return False
        if not self._frame:
            self._frame = connection.take() or b""
        if not self._frame:
            return False
        start = self._sent
        self._sent += _FRAGMENT_BYTES
        data = self._frame[start : self._sent]
        is_last = self._sent >= len(self._frame)
        if is_last:
            self._frame = b""
            self._sent = 0
        # Unlike `send`, this does not wait. The queue of `connection` is the backpressure.
        if start:
            self._metered.send_continuation(data, is_last)
        elif self._visitor.wants_keeper:
            self._metered.send_binary(data, is_last)
        else:
            self._metered.send_text(data, is_last)
        self.send_data()
        return True

    def _count_buffers(self) -> None:
        """Report all that is held for this client, which may evict it or others."""
        if self._tcp.is_closing():
            return
        protocol = self._metered
        if self._is_writable and protocol.current_size is None:
            protocol.stored_frames = 0
        frames, queued = self._connection.queued if self._connection else (0, 0)
        incoming = len(protocol.reader.buffer) + (protocol.current_size or 0)
        outgoing = queued + self._tcp.get_write_buffer_size()
        overhead = self._handshake_bytes + _FRAME_OVERHEAD * (frames + protocol.stored_frames)
        size = incoming + outgoing + overhead
        self._clients.buffers.update(self._buffer, size, self._frame, _now())

    def _evict(self) -> None:
        self._clients.introducer.metrics.refusals["buffers_full"] += 1
        self.abort()  # An explanation would have to wait behind the data that is stuck.

    def abort(self) -> None:
        """End the TCP connection immediately."""
        self._tcp.abort()
        self._drop_unsent()

    def _drop_unsent(self) -> None:
        self._frame = b""
        if self._connection is not None:
            self._connection.clear()
        self._clients.buffers.release(self._buffer)

    def set_reading(self, *, is_reading: bool) -> None:
        if is_reading:
            self._tcp.resume_reading()
        else:
            self._tcp.pause_reading()

    def admit(self, max_frame_bytes: int | None = None) -> None:
        """The client is in its room: start the pings, and accept frames of this size."""
        self._metered.max_message_size = max_frame_bytes or self._max_frame_bytes
        if not self._has_joined:
            self._has_joined = True
            self._ping_later()

    # ------------------------------------------------------------------------- callbacks of asyncio

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        super().connection_made(transport)
        self._tcp = cast(asyncio.Transport, transport)
        self._buffer = Buffer(self._clients.handshake.address_of(self.peer), self._evict)
        self._set_timer(self._clients.limits.join_seconds, self.abort)
        self._clients.add(self)

    def get_buffer(self, sizehint: int) -> memoryview:  # noqa: ARG002  asyncio's name
        return self._clients.read_buffer

    def buffer_updated(self, nbytes: int) -> None:
        if self._allowance is not None:
            self._allowance -= nbytes
            if self._allowance < 0:
                self._on_excess()
                return
        self.data_received(bytes(self._clients.read_buffer[:nbytes]))
        if self._metered.close_expected():
            self._begin_closing()
        if self._keeper_socket is not None:
            self._keeper_socket.pay(nbytes / BYTES_PER_TOKEN)
        while self._metered.unpaid_frames > 0 and self._connection is not None:
            self._metered.unpaid_frames -= 1
            self._clients.flush(self._clients.introducer.on_other_frame(self._connection, _now()))
        if self._connection is None:
            self._handshake_bytes += nbytes
        self._buffer.moved_at = _now()
        self._count_buffers()

    def pause_writing(self) -> None:
        super().pause_writing()
        self._is_writable = False

    def resume_writing(self) -> None:
        super().resume_writing()
        self._buffer.moved_at = _now()
        self._is_writable = True
        if self._resumed is not None:
            self._resumed.set()
        self.flush()

    def connection_lost(self, exc: Exception | None) -> None:
        super().connection_lost(exc)
        self._is_closing = True
        if self._timer is not None:
            self._timer.cancel()
        if self._resumed is not None:
            self._resumed.set()
        self._drop_unsent()
        self._clients.remove(self)

    # ------------------------------------------------------------------------------------ its life

    def _open(self) -> ClientSocket:
        clients = self._clients
        visitor = self._visitor
        keeper = self._clients.keeper
        service = None
        if keeper is not None and visitor.wants_keeper:
            service = _keeper_service(keeper, clients.limits)
        connection, ready = clients.introducer.on_opened(
            _now(), visitor.address, visitor.refusal, service
        )
        self._connection = connection
        clients.open[connection] = self
        self._label = f"client={connection.number}"
        if clients.log_clients:
            self._label += f" address={visitor.address or '-'}"
        if visitor.refusal is not None:
            logger.info("refused %s: %s", self._label, visitor.refusal.message)
        for message in self.request, self.response:  # The library keeps both until the end.
            if message is not None:
                message.headers.clear()
        if self.request is not None:
            self.request.path = ""
        self._handshake_bytes = 0
        self._count_buffers()
        if not self._is_closing:
            self._allowance = None
            clients.expendable.pop(self, None)
            self._set_timer(
                clients.limits.join_seconds,
                lambda: clients.flush(clients.introducer.on_join_timeout(connection)),
            )
        clients.flush(ready)
        if keeper is not None and visitor.wants_keeper and connection.closing is None:
            self._keeper_socket = _KeeperSocket(clients, self, connection, keeper, visitor)
        return connection

    def _on_message(self, connection: ClientSocket, message: str | bytes) -> None:
        self._messages += 1
        if self._keeper_socket is not None:
            self._keeper_socket.receive(message)
            return
        clients = self._clients
        ready = clients.introducer.on_frame(connection, message, _now())
        if not self._has_joined and connection.room is not None:
            self.admit()
            if clients.log_clients:
                # Anyone who knows a room's whole name can join it, so the log has only a part.
                self._label += f" room={connection.room[:8]} member={connection.member}"
            self._log("joined %s", self._label)
        clients.flush(ready)

    def _ping_later(self) -> None:
        if not self._is_closing:
            clients = self._clients
            self._set_timer(clients.limits.ping_seconds, lambda: clients.spawn(self._check_alive()))

    async def _check_alive(self) -> None:
        clients = self._clients
        self._metered.unpaid_frames -= 1  # The answer is free.
        try:
            async with asyncio.timeout(clients.limits.pong_seconds):
                await (await self.ping())
        except TimeoutError:
            if self._connection is not None:
                clients.flush(clients.introducer.on_pong_timeout(self._connection))
        except ConnectionClosed:
            pass
        else:
            self._ping_later()

    def _begin_closing(self) -> None:
        if self._is_closing:
            return
        self._is_closing = True
        self._allowance = _MAX_CLOSING_BYTES
        self._clients.expendable[self] = None
        self._set_timer(self._clients.limits.close_seconds, self.abort)
        if self._keeper_socket is not None:  # Not immediately: the keeper itself may be the caller.
            asyncio.get_running_loop().call_soon(self._keeper_socket.leave)

    def _on_excess(self) -> None:
        """Discard what exceeds a handshake. An abort could destroy the answer before it is read."""
        if self.state is State.OPEN:
            return  # The last frames still wait to be sent.
        with contextlib.suppress(OSError):  # The client has gone.
            if not self._is_closing and self.request is None:
                text = f"The request has more than {_MAX_REQUEST_BYTES} bytes.\n"
                self._tcp.write(self.respond(431, text).serialize())
            self._tcp.write_eof()
        self._begin_closing()
        self._allowance = 0

    def _set_timer(self, seconds: float, callback: Callable[[], None]) -> None:
        if self._timer is not None:
            self._timer.cancel()
        self._timer = asyncio.get_running_loop().call_later(seconds, callback)

    def _log(self, message: str, *arguments: object) -> None:
        level = logging.INFO if self._clients.log_clients else logging.DEBUG
        logger.log(level, message, *arguments)


def _keeper_service(keeper: KeeperServer, limits: Limits) -> Service:
    return Service(
        replace(limits, queue_bytes=max(limits.queue_bytes, _KEEPER_QUEUE_BYTES)),
        lambda refusal: keeper.refusal("limit", refusal.message),
    )


class _KeeperSocket:
    """A WebSocket as `wraft.keeper.MemberSocket`.

    If its address exceeds the rate limit, the socket is read more slowly. Closing it would not
    help, because a leader would reconnect and send the same entries.
    """

    def __init__(
        self,
        clients: Clients,
        websocket: WebSocket,
        connection: ClientSocket,
        keeper: KeeperServer,
        visitor: Visitor,
    ) -> None:
        self._clients = clients
        self._websocket = websocket
        self._connection = connection
        self._keeper = keeper
        self._holds = 0
        self._is_paying = False
        self._member = keeper.connect(self, visitor.address)

    def receive(self, message: str | bytes) -> None:
        if self._connection.closing is None:
            self.pay(1)
            self._keeper.on_frame(self._member, message)

    def leave(self) -> None:
        """Tell the keeper that the client has gone. Idempotent."""
        self._keeper.on_closed(self._member)

    def send(self, frame: bytes) -> None:
        self.pay(len(frame) / BYTES_PER_TOKEN)
        self._clients.flush(self._clients.introducer.on_keeper_frame(self._connection, frame))

    def close(self, code: int, reason: str) -> None:
        if self._connection.closing is None:
            self._connection.close(Closing(code, reason))
            self._websocket.flush()

    def hold(self) -> None:
        self._holds += 1
        self._websocket.set_reading(is_reading=False)

    def release(self) -> None:
        self._holds -= 1
        self._websocket.set_reading(is_reading=not self._holds)

    def admit(self, largest_frame: int | None) -> None:
        self._websocket.admit(largest_frame)

    def pay(self, tokens: float) -> None:
        """Charge the client's address. If it is out of tokens, pause reading until it has some."""
        use = self._connection.address_use
        if use is None:
            return
        seconds = use.keeper_frames.borrow(tokens, _now())
        if seconds and not self._is_paying:
            self._is_paying = True
            self.hold()
            asyncio.get_running_loop().call_later(seconds, self._on_paid)

    def _on_paid(self) -> None:
        self._is_paying = False
        self.release()


def _now() -> float:
    return asyncio.get_running_loop().time()
