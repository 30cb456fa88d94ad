"""Encryption and WebSockets in a process. Needs the `native` extra."""

import logging
import time
from collections.abc import Sequence
from typing import Any, Final

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from websockets.asyncio.client import ClientConnection, connect
from websockets.frames import Frame, Opcode
from websockets.protocol import Event

from wraft.transport.common.cipher import Item
from wraft.transport.common.dialing import loopback_address
from wraft.transport.common.time_share import LeakyBucket

# At level DEBUG the library logs every frame, but tokens and signals must not get into a log.
_logger = logging.getLogger("wraft.transport.websockets")
_logger.setLevel(logging.WARNING)

_SLICE: Final = 16 * 1024
_TINY_PER_SECOND: Final = 4096


class _Connection(ClientConnection):
    """Disconnects a server that floods it with tiny frames, or answers the handshake at length.

    The library parses all that has arrived in one go, which can take a second, and its caller never
    sees pings and fragments.
    """

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        self._tiny_frames = LeakyBucket()
        self._received = 0

    def data_received(self, data: bytes) -> None:
        for start in range(0, len(data), _SLICE):
            if self.response is None and self._received > 2 * _SLICE:
                self.transport.abort()
            elif not start or not self.transport.is_closing():
                part = data[start : start + _SLICE]
                self._received += len(part)
                super().data_received(part)

    def process_event(self, event: Event) -> None:
        if isinstance(event, Frame) and len(event.data) < 1024:
            is_message = event.fin and event.opcode in (Opcode.TEXT, Opcode.BINARY)
            is_tiny = len(event.data) < 32 or not is_message
            if is_tiny and self._tiny_frames.add(time.monotonic(), 1 / _TINY_PER_SECOND) > 1:
                self.transport.abort()
                return
        super().process_event(event)


def connect_websocket(url: str, **options: Any) -> connect:
    """Like `websockets.connect`, but uncompressed, and the caller must send its own pings."""
    if host := loopback_address(url):
        options |= {"host": host, "proxy": None}
    options |= {"create_connection": _Connection, "logger": _logger}
    return connect(url, compression=None, ping_interval=None, **options)


class NativeCipher:
    """A `Cipher` based on `cryptography`."""

    def __init__(self, key: bytes) -> None:
        self._aes = AESGCM(key)

    async def encrypt(self, items: Sequence[Item]) -> list[bytes]:
        return [self._aes.encrypt(*item) for item in items]

    async def decrypt(self, items: Sequence[Item]) -> list[bytes] | None:
        try:
            return [self._aes.decrypt(*item) for item in items]
        except InvalidTag:
            return None
