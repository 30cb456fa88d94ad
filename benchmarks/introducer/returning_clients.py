"""Members that follow the real rules of the introducer's client, thousands in one process.

Only their WebSocket is a simple one, so that the measurement is not about it.
"""

import asyncio
import socket
import struct
import time
from collections.abc import Callable
from contextlib import suppress
from random import Random
from typing import Final

from wraft.transport.webrtc import IntroducerChanged, IntroducerState, TransportEvent
from wraft.transport.webrtc._signalling.client import IntroducerClient
from wraft.transport.webrtc._signalling.frames import SocketOwner

_ROOM: Final = 3
"""Members in a room."""
_REQUEST: Final = (
    b"GET /v1?room=%016x HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: Upgrade\r\n"
    b"Upgrade: websocket\r\nSec-WebSocket-Key: MDEyMzQ1Njc4OWFiY2RlZg==\r\n"
    b"Sec-WebSocket-Version: 13\r\n\r\n"
)
_TEXT, _CLOSE, _PING, _PONG = 0x81, 0x88, 0x89, 0x8A


class Member:
    """One member.

    :param port: where the introducer listens
    :param on_joined: called when it is in its room
    """

    def __init__(self, number: int, port: int, on_joined: Callable[[], None]) -> None:
        self.losses = 0
        """How often it reported that it has no introducer."""
        self.attempts = 0
        self._number = number
        self._port = port
        self._on_joined = on_joined
        self._loop = asyncio.get_running_loop()
        self._timer: asyncio.TimerHandle | None = None
        self._wakes_at: float | None = None
        member = f"{number:016x}"
        self._client = IntroducerClient(
            f"ws://127.0.0.1:{port}/v1",
            member,
            f"{number // _ROOM:064x}",
            open_socket=self._open_socket,
            clock=time.monotonic,
            rng=Random(number),
            emit=self._on_event,
            on_frame=lambda _client, _frame: None,
            on_disconnected=lambda _client: None,
            schedule=self._schedule,
        )

    def start(self) -> None:
        """Begin to connect."""
        self._client.connect()
        self._schedule()

    def stop(self) -> None:
        """Leave the room."""
        self._client.leave()
        self._schedule()

    def _open_socket(self, _address: str, owner: SocketOwner) -> "_WebSocket":
        self.attempts += 1
        return _WebSocket(owner, self._number // _ROOM, self._port)

    def _on_event(self, event: TransportEvent) -> None:
        match event:
            case IntroducerChanged(state=IntroducerState.JOINED):
                self._on_joined()
            case IntroducerChanged(state=IntroducerState.CONNECTING):
                self.losses += 1

    def _schedule(self) -> None:
        if self._client.deadline != self._wakes_at:
            self._wakes_at = self._client.deadline
            if self._timer is not None:
                self._timer.cancel()
            if self._wakes_at is not None:  # asyncio has the same clock
                self._timer = self._loop.call_at(self._wakes_at, self._tick)

    def _tick(self) -> None:
        self._client.tick(time.monotonic())
        self._schedule()


class _WebSocket:
    """A WebSocket without checks and tasks, so that the clients take little time of the servers."""

    def __init__(self, owner: SocketOwner, room: int, port: int) -> None:
        self._owner = owner
        self._request = _REQUEST % room
        self._loop = asyncio.get_running_loop()
        self._buffer = b""
        self._is_open = False
        connecting = socket.socket()
        connecting.setblocking(False)
        connecting.connect_ex(("127.0.0.1", port))
        self._loop.add_writer(connecting.fileno(), self._on_connected, connecting)
        self._socket: socket.socket | None = connecting

    def send(self, text: str) -> None:
        self._send(_TEXT, text.encode())

    def _send(self, kind: int, payload: bytes) -> None:
        size = len(payload)
        long = size >= 126
        head = struct.pack("!BBH", kind, 0xFE, size) if long else bytes([kind, 0x80 | size])
        if self._socket is not None:
            with suppress(OSError):
                self._socket.send(head + b"\0\0\0\0" + payload)

    def close(self) -> None:
        if self._is_open:
            self._send(_CLOSE, b"")
        self._drop()

    def _fail(self) -> None:
        self._drop()
        self._owner.on_closed()

    def _on_connected(self, connected: socket.socket) -> None:
        self._loop.remove_writer(connected.fileno())
        if connected.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR):
            self._fail()
        else:
            self._loop.add_reader(connected.fileno(), self._receive, connected)
            connected.send(self._request)

    def _receive(self, connected: socket.socket) -> None:
        try:
            data = connected.recv(65_536)
        except OSError:
            data = b""
        self._buffer += data
        if not self._is_open:
            head, end, rest = self._buffer.partition(b"\r\n\r\n")
            if not data or (end and not head.startswith(b"HTTP/1.1 101")):
                self._fail()
            if not end or not head.startswith(b"HTTP/1.1 101"):
                return
            self._is_open, self._buffer = True, rest
            self._owner.on_opened()
        while self._socket is not None and (frame := self._take_frame()) is not None:
            kind, payload = frame
            if kind == _TEXT:
                self._owner.on_received(payload.decode())
            elif kind == _PING:
                self._send(_PONG, payload)
        if not data and self._socket is not None:
            self._fail()

    def _drop(self) -> None:
        if self._socket is not None:
            self._loop.remove_reader(self._socket.fileno())
            self._loop.remove_writer(self._socket.fileno())
            self._socket.close()
            self._socket = None

    def _take_frame(self) -> tuple[int, bytes] | None:
        data = self._buffer
        if len(data) < 2:
            return None
        size, start = data[1], 2
        if size == 126:
            size, start = int.from_bytes(data[2:4]), 4
        if len(data) < start + size:
            return None
        self._buffer = data[start + size :]
        return data[0], data[start : start + size]
