"""The transport to keepers in a process. Needs the `native` extra."""

from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF
from websockets.asyncio.client import ClientConnection
from websockets.exceptions import WebSocketException

from wraft.transport.common.native import NativeCipher, connect_websocket
from wraft.transport.keeper._transport import KeeperTransport
from wraft.transport.keeper.frames import MAX_FRAME_BYTES

__all__ = ["NativeKeeperTransport", "NativePlatform"]


def _derive(secret: bytes, info: bytes) -> bytes:
    return HKDF(SHA256(), 32, salt=None, info=info).derive(secret)


class _Signer:
    def __init__(self, seed: bytes) -> None:
        self._key = Ed25519PrivateKey.from_private_bytes(seed)
        self.public_key = self._key.public_key().public_bytes_raw()

    async def sign(self, items: Sequence[bytes]) -> list[bytes]:
        return [self._key.sign(data) for data in items]


class _Socket:
    def __init__(self, websocket: ClientConnection) -> None:
        self._websocket = websocket

    async def send(self, data: bytes) -> None:
        try:
            await self._websocket.send(data)
        except WebSocketException as error:
            raise ConnectionError(str(error)) from error

    async def receive(self) -> bytes:
        try:
            return await self._websocket.recv(decode=False)
        except WebSocketException as error:
            raise ConnectionError(str(error)) from error


class NativePlatform:
    """The `Platform` of a process, based on `websockets` and `cryptography`."""

    async def derive(self, secret: bytes, info: bytes) -> bytes:
        return _derive(secret, info)

    async def verify(self, public_key: bytes, items: Sequence[tuple[bytes, bytes]]) -> bool:
        key = Ed25519PublicKey.from_public_bytes(public_key)
        try:
            for data, signature in items:
                key.verify(signature, data)
        except InvalidSignature:
            return False
        return True

    def cipher(self, secret: bytes, info: bytes) -> NativeCipher:
        return NativeCipher(_derive(secret, info))

    async def signer(self, secret: bytes, info: bytes) -> _Signer:
        return _Signer(_derive(secret, info))

    @asynccontextmanager
    async def connect(self, url: str) -> AsyncIterator[_Socket]:
        try:
            websocket = await connect_websocket(
                url, open_timeout=None, close_timeout=1, max_size=MAX_FRAME_BYTES
            )
        except (WebSocketException, EOFError, ValueError) as error:
            raise ConnectionError(str(error)) from error
        try:
            yield _Socket(websocket)
            await websocket.close()
        finally:
            websocket.transport.abort()


class NativeKeeperTransport(KeeperTransport):
    """The keeper transport for processes. See `KeeperTransport` for its arguments and methods."""

    _platform = NativePlatform()
