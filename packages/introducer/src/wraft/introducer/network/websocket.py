"""The WebSocket of one client: the HTTP request that opens it, its frames, and its end.

The library `websockets` parses, checks and encodes all of it. Only its Sans-I/O protocol is used:
with its servers, each connection would have tasks, which cost more memory and time than all else.
"""

import asyncio
import contextlib
from collections.abc import Iterable
from typing import Protocol, cast

from websockets.exceptions import InvalidMessage
from websockets.frames import CloseCode, Frame, Opcode
from websockets.http11 import Request, Response
from websockets.protocol import Event, State
from websockets.server import ServerProtocol

from wraft.introducer.connection import ClientSocket
from wraft.introducer.network.handshake import Visitor
from wraft.introducer.network.timeouts import Timeouts
from wraft.introducer.refusals import Closing

BUFFER_BYTES = 4096
"""So much is read at once. A client can send hundreds of small frames together, and others need not
wait until all of them are handled."""
_SMALL_BYTES = 512
"""So much is read at once from a client that has sent pings or fragments, which can be empty."""
_LONGEST_REQUEST = 16_384
"""Bytes of an HTTP request, as in Node.js. The library alone would keep a megabyte of headers."""
_MOST_AFTER_CLOSE = 16_384
"""Bytes that a client may send after the introducer's close frame. They were on their way."""
_UNKNOWN = Visitor()


class Owner(Protocol):
    """To whom a WebSocket reports what happens."""

    buffer: memoryview
    """What clients send arrives here, one client's after the other's."""

    def on_connected(self, websocket: "WebSocket") -> None:
        """A client has connected, but has sent no request yet."""

    def on_request(self, websocket: "WebSocket", request: Request) -> Response | None:
        """Answer an HTTP request: return a response, or None if the WebSocket may open."""

    def on_opened(self, websocket: "WebSocket") -> None:
        """The WebSocket is open."""

    def on_frame(self, websocket: "WebSocket", data: str | bytes) -> None:
        """A text frame (str) or a binary frame (bytes) has arrived."""

    def on_other_frame(self, websocket: "WebSocket", opcode: Opcode) -> None:
        """A ping, a pong, or a fragment of a longer frame has arrived."""

    def on_read(self, websocket: "WebSocket", size: int) -> None:
        """So many bytes have arrived. Only a binary WebSocket reports it."""

    def on_waiting(self, websocket: "WebSocket") -> None:
        """The client has filled the buffer: call `read_on` soon, but let others go first."""

    def on_writable(self, websocket: "WebSocket") -> None:
        """The client reads again: `is_writable` is true."""

    def on_closing(self, websocket: "WebSocket") -> None:
        """Nothing more is sent, and the client should end the TCP connection. Can be repeated."""

    def on_failed(self, websocket: "WebSocket", error: Exception) -> None:
        """Another report raised an exception."""

    def on_closed(self, websocket: "WebSocket") -> None:
        """The TCP connection has ended. This is the last report."""


class WebSocket(asyncio.BufferedProtocol):
    """One client, from its TCP connection to its end.

    :param library: a new protocol of `websockets`
    """

    __slots__ = (
        "_after_close",
        "_fragments",
        "_holds",
        "_is_refused",
        "_library",
        "_owner",
        "_read_size",
        "_request_bytes",
        "_transport",
        "connection",
        "frames",
        "is_binary",
        "is_opened",
        "is_writable",
        "label",
        "opened_at",
        "ping_waits",
        "timeouts",
        "visitor",
    )

    def __init__(self, owner: Owner, library: ServerProtocol) -> None:
        self._owner = owner
        self._library = library
        self._transport: asyncio.Transport
        self._read_size = BUFFER_BYTES
        self._request_bytes = 0
        self._is_refused = False
        """Whether the request was answered without a WebSocket. Nothing more is parsed then."""
        self._after_close = 0
        """How much has arrived since the introducer closed the WebSocket."""
        self._fragments: tuple[Opcode, bytearray] | None = None
        """The kind and the beginning of a message that is sent in several frames. The frames are
        not kept: the library limits their size together, but not their number."""
        self._holds = 0
        self.is_binary = False
        """Whether its frames are binary ones, as those of the keeper."""
        self.is_opened = False
        """Whether the WebSocket has been open. It may have closed since."""
        self.is_writable = True
        """False while too much waits for the client: what is sent now only takes memory."""
        self.ping_waits = False
        """The last ping waits behind other frames, so no pong can be its answer."""
        self.frames = 0
        """Text and binary frames received."""
        # The rest is the owner's.
        self.timeouts: Timeouts[WebSocket] | None = None
        self.connection: ClientSocket
        """Set when the WebSocket opens."""
        self.opened_at = 0.0
        self.visitor = _UNKNOWN
        self.label = "client=-"
        """Names the client in the log."""

    @property
    def address(self) -> str:
        """The IP address of the client, or of the proxy before it."""
        peer = self._transport.get_extra_info("peername")
        return str(peer[0]) if peer else ""

    @property
    def close_code(self) -> int | None:
        """The close code that the client has sent; 1006 if it sent none, None if it is open."""
        return self._library.close_code

    @property
    def _is_open(self) -> bool:
        return self._library.state is State.OPEN

    def send(self, frame: bytes) -> None:
        """Send a frame, unless the WebSocket is closing."""
        if self._is_open:
            (self._library.send_binary if self.is_binary else self._library.send_text)(frame)
            self._write_answers()

    def ping(self) -> None:
        """Send a ping, unless the WebSocket is closing. The pong is reported as another frame."""
        if self._is_open:
            self.ping_waits = not self.is_writable
            self._library.send_ping(b"")
            self._write_answers()

    def close(self, closing: Closing) -> None:
        """Send a close frame, unless the WebSocket is closing already."""
        if self._is_open:
            self._library.send_close(closing.code, closing.reason)
            self._write_answers()

    def accept_frames(self, largest: int) -> None:
        """Change the size of the largest frame, in bytes."""
        self._library.max_message_size = largest

    def hold(self) -> None:
        """Read nothing more until `release`."""
        self._holds += 1
        self._transport.pause_reading()

    def release(self) -> None:
        """Undo one `hold`."""
        self._holds -= 1
        self.read_on()

    def abort(self) -> None:
        """End the TCP connection now."""
        self._transport.abort()

    # --------------------------------------------------------------------- reports of the transport

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast(asyncio.Transport, transport)
        self._owner.on_connected(self)

    def get_buffer(self, sizehint: int) -> memoryview:  # noqa: ARG002  asyncio's name
        return self._owner.buffer[: self._read_size]

    def buffer_updated(self, nbytes: int) -> None:
        is_full = nbytes == self._read_size
        try:
            self._read(bytes(self._owner.buffer[:nbytes]))
            if self.is_binary:
                self._owner.on_read(self, nbytes)
        except Exception as error:  # noqa: BLE001  it ends only this connection, and is logged
            self._owner.on_failed(self, error)
        if not is_full:
            return
        self._transport.pause_reading()
        if self._is_refused:
            # The rest of the request does not matter. The client reads the answer only if the
            # connection stays open.
            return
        if self.is_opened and not self._is_open:
            self._after_close += nbytes
            if self._after_close > _MOST_AFTER_CLOSE:
                self._library.fail(CloseCode.POLICY_VIOLATION)  # so it parses nothing more
                self._write_answers()
        self._owner.on_waiting(self)

    def read_on(self) -> None:
        """Read more: see `Owner.on_waiting`."""
        if not self._holds:
            self._transport.resume_reading()

    def eof_received(self) -> None:
        # No WebSocket client closes only one direction: nobody reads what still waits here.
        self._transport.abort()

    def pause_writing(self) -> None:
        self.is_writable = False

    def resume_writing(self) -> None:
        self.is_writable = True
        self.ping_waits = False
        self._owner.on_writable(self)

    def connection_lost(self, exc: Exception | None) -> None:  # noqa: ARG002  asyncio's name
        self._library.receive_eof()
        self._owner.on_closed(self)

    # ------------------------------------------------------------------------ what the client sends

    def _read(self, data: bytes) -> None:
        if self._is_refused:
            return
        library = self._library
        library.receive_data(data)
        if self.is_opened:
            self._on_frames(library.events_received())
        else:
            self._request_bytes += len(data)
            self._on_handshake(library.events_received())
        self._write_answers()
        if library.close_expected():
            self._is_refused = not self.is_opened
            self._owner.on_closing(self)

    def _on_handshake(self, events: list[Event]) -> None:
        library = self._library
        if self._request_bytes > _LONGEST_REQUEST:
            self._reject(431, f"The request has more than {_LONGEST_REQUEST} bytes.\n")
        elif len(events) == 1 and isinstance(events[0], Request) and not library.close_expected():
            request = events[0]
            library.send_response(self._owner.on_request(self, request) or library.accept(request))
            # The library keeps the request as long as the connection.
            request.headers.clear()
            request.path = ""
            if self._is_open:
                self.is_opened = True
                self._owner.on_opened(self)
        elif events or isinstance(library.handshake_exc, InvalidMessage):
            # The request is invalid or has a body, or the client did not wait. The library has no
            # answer to that. But without one, a web server takes the introducer for dead, and sends
            # nobody there for some seconds.
            self._reject(400, "This is no valid request.\n")

    def _reject(self, status: int, text: str) -> None:
        """Answer a request that the library has not accepted, and parse nothing more."""
        library = self._library
        self._write(library.reject(status, text).serialize())
        library.data_to_send()  # answers to frames that came too early
        self._write_eof()
        library.fail(CloseCode.PROTOCOL_ERROR)

    def _on_frames(self, events: Iterable[Event]) -> None:
        for frame in events:
            if not isinstance(frame, Frame) or frame.opcode is Opcode.CLOSE:
                continue
            self._choose_read_size(frame)
            if frame.opcode in {Opcode.PING, Opcode.PONG}:
                self._owner.on_other_frame(self, frame.opcode)
            elif not frame.fin:
                self._add_fragment(frame)
                self._owner.on_other_frame(self, frame.opcode)
            else:
                opcode: Opcode = frame.opcode
                data = bytes(frame.data)
                if opcode is Opcode.CONT:
                    opcode, begun = self._add_fragment(frame)
                    data = bytes(begun)
                    self._fragments = None
                if opcode is Opcode.BINARY:
                    self.frames += 1
                    self._owner.on_frame(self, data)
                elif not self._on_text(data):
                    return

    def _choose_read_size(self, frame: Frame) -> None:
        if frame.opcode is Opcode.PONG:
            return
        if self.is_binary:  # Browsers send large frames in fragments.
            is_usual = len(frame.data) > _SMALL_BYTES or (
                frame.opcode is Opcode.BINARY and frame.fin
            )
            self._read_size = BUFFER_BYTES if is_usual else _SMALL_BYTES
        elif not (frame.opcode is Opcode.TEXT and frame.fin):
            self._read_size = _SMALL_BYTES

    def _add_fragment(self, frame: Frame) -> tuple[Opcode, bytearray]:
        """Return the message of a fragment, as far as it has arrived."""
        if self._fragments is None:
            self._fragments = frame.opcode, bytearray()
        self._fragments[1].extend(frame.data)
        return self._fragments

    def _on_text(self, data: bytes) -> bool:
        """Report a text. False: it is none, and the WebSocket closes."""
        self.frames += 1
        try:
            text = data.decode()
        except UnicodeDecodeError as error:
            self._library.fail(CloseCode.INVALID_DATA, error.reason)
            return False
        self._owner.on_frame(self, text)
        return True

    # ------------------------------------------------------------------------- what the client gets

    def _write_answers(self) -> None:
        """Write what the library has prepared."""
        for data in self._library.data_to_send():
            if data:
                self._write(data)
            else:  # the library's sign for the end of the stream
                self._write_eof()

    def _write_eof(self) -> None:
        if not self._transport.is_closing():
            with contextlib.suppress(OSError):  # the client has gone without an orderly close
                self._transport.write_eof()

    def _write(self, data: bytes) -> None:
        if not self._transport.is_closing():
            self._transport.write(data)
