"""Encryption and WebSockets in a process. Needs the extra `wraft-transport-common[native]`."""

import logging
from collections.abc import Sequence
from typing import Any

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from websockets.asyncio.client import connect

from wraft.transport.common.unstable.cipher import Item
from wraft.transport.common.unstable.dialing import loopback_address

# At level DEBUG the library logs every frame, but tokens and signals must not get into a log.
_logger = logging.getLogger("wraft.transport.websockets")
_logger.setLevel(logging.WARNING)


def connect_websocket(url: str, **options: Any) -> connect:
    """Like `websockets.connect`, but uncompressed, and the caller must send its own pings."""
    if host := loopback_address(url):
        options |= {"host": host, "proxy": None}
    return connect(url, compression=None, ping_interval=None, logger=_logger, **options)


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
