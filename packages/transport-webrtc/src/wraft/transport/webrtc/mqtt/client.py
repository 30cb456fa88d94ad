"""What a platform provides to use a broker: an MQTT client, and AES-GCM."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import AbstractAsyncContextManager
from typing import NamedTuple, Protocol

from wraft.transport.webrtc.mqtt.room import Publish
from wraft.transport.webrtc.signalling.broker_address import BrokerAddress


class BrokerRefusal(Exception):
    """The broker cannot be used. The message is a sentence for a user."""


class Received(NamedTuple):
    """A message of the broker."""

    topic: str
    payload: bytes
    retained: bool


class Connection(Protocol):
    """An open connection to a broker."""

    async def subscribe(self, topics: Sequence[str]) -> None:
        """Subscribe to these topics.

        :raises BrokerRefusal: the broker does not allow it
        """

    async def publish(self, message: Publish) -> None:
        """Publish a message, after those before it."""


class Cipher(Protocol):
    """AES-256-GCM with one key. The random nonce of 12 bytes comes before the encrypted data."""

    async def encrypt(self, data: bytes, context: bytes) -> bytes:
        """Encrypt data, and authenticate it together with its context."""

    async def decrypt(self, data: bytes, context: bytes) -> bytes | None:
        """Decrypt data. None: it was not encrypted with this key and context."""


class Platform(Protocol):
    """A browser, or a process. Its methods raise `OSError` if the connection fails."""

    async def make_cipher(self, key: bytes) -> Cipher:
        """Make a cipher.

        :raises BrokerRefusal: this platform has none
        """

    def connect(
        self,
        address: BrokerAddress,
        last_will: Publish,
        receive: Callable[[Received | None], None],
    ) -> AbstractAsyncContextManager[Connection]:
        """Connect to a broker.

        :param receive: called with each message, and with None when the connection has ended
        :raises BrokerRefusal: the broker does not admit this client
        """
