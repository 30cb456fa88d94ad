"""What differs between a process and a page: the WebSocket, and the cryptographic library."""

from collections.abc import Sequence
from contextlib import AbstractAsyncContextManager
from typing import Protocol

from wraft.transport.common.cipher import Cipher


class Flooded(ConnectionError):
    """A page has closed a socket, because far more arrived than it could read."""


class Unsupported(Exception):
    """This platform cannot use keepers. The message is suitable for users."""


class Signer(Protocol):
    """An Ed25519 key."""

    public_key: bytes

    async def sign(self, items: Sequence[bytes]) -> list[bytes]:
        """Return the signature of each item."""


class Socket(Protocol):
    """An open WebSocket. Both methods raise `OSError` once it has closed."""

    async def send(self, data: bytes) -> None:
        """Send a binary message. Waits while the network is behind."""

    async def receive(self) -> bytes:
        """Return the next binary message."""


class Platform(Protocol):
    """The cryptography and WebSockets of a platform: a `NativePlatform` or a `BrowserPlatform`.

    Each key is 32 bytes of HKDF-SHA256 over `secret` and `info`, without a salt.
    """

    async def derive(self, secret: bytes, info: bytes) -> bytes:
        """Derive a secret."""

    async def verify(self, public_key: bytes, items: Sequence[tuple[bytes, bytes]]) -> bool:
        """Whether each item, data and its signature, is signed with this Ed25519 key.

        :raises Unsupported: it lacks the algorithm
        """

    def cipher(self, secret: bytes, info: bytes) -> Cipher:
        """Derive a key for encryption."""

    async def signer(self, secret: bytes, info: bytes) -> Signer:
        """Derive a key for signatures.

        :raises Unsupported: it lacks the algorithms
        """

    def connect(self, url: str) -> AbstractAsyncContextManager[Socket]:
        """Open a WebSocket.

        :raises OSError: it cannot be opened
        """
