"""The WebSocket of one client: the HTTP request that opens it, its frames, and its end.

Requests and frames as almost all clients send them are handled here, in a few steps. For all others
there is the library `websockets`, which parses, checks and answers them: `_library`. Only its part
without I/O is used. With its servers, each connection would have tasks, which cost more memory and
time than all else.
"""

import asyncio
import contextlib
from collections.abc import Callable, Iterable
from typing import Protocol, cast

from websockets.exceptions import InvalidMessage
from websockets.frames import CloseCode, Frame, Opcode
from websockets.http11 import Request, Response
from websockets.protocol import Event, State
from websockets.server import ServerProtocol

from wraft.introducer.connection import Connection
from wraft.introducer.network.handshake import Visitor
from wraft.introducer.network.text_frames import (
    PING,
    PONG,
    PONG_SIZE,
    encode_text,
    find_text,
    unmask,
)
from wraft.introducer.network.timeouts import Timeouts
from wraft.introducer.network.websocket_upgrade import Upgrade, parse_upgrade
from wraft.introducer.refusals import Closing

BUFFER_BYTES = 65_536 + 8
"""Enough for the largest text frame that is handled here."""
_USUAL_BYTES = 4096
"""So much is read at once. A client can send hundreds of small frames together, and others need not
wait until all of them are handled."""
_LIBRARY_BYTES = 512
_MOST_AFTER_CLOSE = 16_384
"""Bytes that a client may send after the introducer's close frame. They were on their way."""
_BAD_REQUEST = b"HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"
_UNKNOWN = Visitor()


class Owner(Protocol):
    """To whom a WebSocket reports what happens."""

    buffer: memoryview
    """What clients send arrives here, one client's after the other's."""

    def on_connected(self, websocket: "WebSocket") -> None:
        """A client has connected, but has sent no request yet."""

    def on_request(self, websocket: "WebSocket", request: Request | Upgrade) -> Response | None:
        """Answer an HTTP request: see `WebSocket.respond`. With None the WebSocket may open."""

    def on_opened(self, websocket: "WebSocket") -> None:
        """The WebSocket is open."""

    def on_frame(self, websocket: "WebSocket", data: str | bytes) -> None:
        """A text frame (str) or a binary frame (bytes) has arrived."""

    def on_other_frame(self, websocket: "WebSocket", opcode: Opcode) -> None:
        """A ping, a pong, or a fragment of a longer frame has arrived."""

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

    :param make_library: makes the protocol of `websockets`, in this state
    """

    __slots__ = (
        "_after_close",
        "_fragments",
        "_library",
        "_make_library",
        "_missing",
        "_owner",
        "_rest",
        "_transport",
        "connection",
        "frames",
        "is_opened",
        "is_writable",
        "label",
        "opened_at",
        "ping_waits",
        "timeouts",
        "visitor",
    )

    def __init__(self, owner: Owner, make_library: Callable[[State], ServerProtocol]) -> None:
        self._owner = owner
        self._make_library = make_library
        self._transport: asyncio.Transport
        self._library: ServerProtocol | None = None
        """None as long as the client sends only what is handled here."""
        self._rest = bytearray()
        """The beginning of a text frame; always empty if there is a `_library`."""
        self._missing = 0
        """How many bytes of that frame are missing."""
        self._after_close = 0
        """How much has arrived since the introducer closed the WebSocket."""
        self._fragments: tuple[Opcode, bytearray] | None = None
        """The kind and the beginning of a message that is sent in several frames. The frames are
        not kept: the library limits their size together, but not their number."""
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
        self.connection: Connection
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
        return CloseCode.ABNORMAL_CLOSURE if self._library is None else self._library.close_code

    @property
    def _is_open(self) -> bool:
        return self._library is None or self._library.state is State.OPEN

    def respond(self, status: int, text: str) -> Response:
        """Return a response with plain text, after which the connection ends."""
        return self._use_library().reject(status, text)

    def send(self, text: bytes) -> None:
        """Send a text frame, unless the WebSocket is closing."""
        if self._is_open:
            self._write(encode_text(text))

    def ping(self) -> None:
        """Send a ping, unless the WebSocket is closing. The pong is reported as another frame."""
        if self._is_open:
            self.ping_waits = not self.is_writable
            self._write(PING)

    def close(self, closing: Closing) -> None:
        """Send a close frame, unless the WebSocket is closing already."""
        if self._is_open:
            self._use_library().send_close(closing.code, closing.reason)
            self._write_answers()

    def abort(self) -> None:
        """End the TCP connection now."""
        self._transport.abort()

    # --------------------------------------------------------------------- reports of the transport

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast(asyncio.Transport, transport)
        self._owner.on_connected(self)

    def get_buffer(self, sizehint: int) -> memoryview:  # noqa: ARG002  asyncio's name
        # The library takes long for each frame, and those that it gets are small, such as pings.
        size = max(_USUAL_BYTES, self._missing) if self._library is None else _LIBRARY_BYTES
        return self._owner.buffer[:size]

    def buffer_updated(self, nbytes: int) -> None:
        is_full = nbytes == len(self.get_buffer(-1))
        self._read(bytes(self._owner.buffer[:nbytes]))
        if not is_full:
            return
        if self.is_opened and not self._is_open:
            self._after_close += nbytes
            if self._after_close > _MOST_AFTER_CLOSE:
                self._use_library().fail(CloseCode.POLICY_VIOLATION)  # so it parses nothing more
                self._write_answers()
        elif not self.is_opened and self._use_library().eof_sent:
            # This was no request, and the rest of it does not matter. The client reads the answer
            # only if the connection stays open.
            self._transport.pause_reading()
            return
        self._transport.pause_reading()
        self._owner.on_waiting(self)

    def read_on(self) -> None:
        """Read more: see `Owner.on_waiting`."""
        self._transport.resume_reading()

    def _read(self, data: bytes) -> None:
        try:
            others: bytes | bytearray = data
            if self._library is None:
                others = self._read_texts(data) if self.is_opened else self._read_request(data)
            if others:
                self._read_others(others)
        except Exception as error:  # noqa: BLE001  it ends only this connection, and is logged
            self._owner.on_failed(self, error)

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
        if self._library is not None:
            self._library.receive_eof()
        self._owner.on_closed(self)

    # ------------------------------------------------------------------------ what the client sends

    def _read_request(self, data: bytes) -> bytes:
        """Answer a usual request. Return what is none."""
        upgrade = parse_upgrade(data)
        if upgrade is None:
            return data
        response = self._owner.on_request(self, upgrade)
        if response is None:
            self._write(upgrade.response)
            self._open()
        else:
            self._respond(response)
        return b""

    def _respond(self, response: Response) -> None:
        library = self._use_library()
        library.send_response(response)
        self._write_answers()
        if library.state is State.OPEN:
            self._library = None
            self._open()
        else:
            self._owner.on_closing(self)

    def _refuse_request(self) -> None:
        """Answer a request that is invalid or has a body, or whose client did not wait.

        Without an answer, a web server takes the introducer for dead, and sends nobody there for
        some seconds.
        """
        library = self._use_library()
        library.fail(CloseCode.PROTOCOL_ERROR)  # so it parses nothing more
        library.handshake_exc = None
        library.data_to_send()
        self._write(_BAD_REQUEST)
        self._write_eof()
        self._owner.on_closing(self)

    def _open(self) -> None:
        self.is_opened = True
        self._owner.on_opened(self)

    def _read_texts(self, data: bytes | bytearray) -> bytes | bytearray:
        """Report text frames and pongs. Return what begins with another frame."""
        if self._rest:
            self._rest += data
            data = self._rest
        start = self._missing = 0
        while start < len(data) and self._library is None:
            place = find_text(data, start)
            if place is not None:
                begin, end = place
                if end > len(data):
                    self._missing = end - len(data)
                    break
                start = end
                self._on_text(unmask(data, begin, end))
            elif data.startswith(PONG, start) and len(data) >= start + PONG_SIZE:
                start += PONG_SIZE
                self._owner.on_other_frame(self, Opcode.PONG)
            else:
                self._use_library()
        if self._library is None:
            if start or data is not self._rest:
                self._rest = bytearray(data[start:])
            return b""
        self._rest = bytearray()
        return data[start:]

    def _read_others(self, data: bytes | bytearray) -> None:
        library = self._use_library()
        library.receive_data(data)
        events = library.events_received()
        if self.is_opened:
            self._on_frames(events)
        elif len(events) == 1 and isinstance(events[0], Request) and not library.eof_sent:
            self._respond(self._owner.on_request(self, events[0]) or library.accept(events[0]))
            return
        elif events or isinstance(library.handshake_exc, InvalidMessage):
            self._refuse_request()
            return
        self._write_answers()
        if library.close_expected():
            self._owner.on_closing(self)

    def _on_frames(self, events: Iterable[Event]) -> None:
        for frame in events:
            if not isinstance(frame, Frame) or frame.opcode is Opcode.CLOSE:
                continue
            if frame.opcode in _CONTROL:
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
            self._use_library().fail(CloseCode.INVALID_DATA, error.reason)
            self._write_answers()
            self._owner.on_closing(self)
            return False
        self._owner.on_frame(self, text)
        return True

    # ---------------------------------------------------------------------------------- the library

    def _use_library(self) -> ServerProtocol:
        if self._library is None:
            self._library = self._make_library(State.OPEN if self.is_opened else State.CONNECTING)
        return self._library

    def _write_answers(self) -> None:
        """Write what the library has prepared."""
        for data in self._use_library().data_to_send():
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


_CONTROL = (Opcode.PING, Opcode.PONG)
