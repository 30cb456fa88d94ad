"""Keeps a client connected to one member at a time."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import (
    Callable,
)
from dataclasses import dataclass
from random import SystemRandom
from typing import Final, Protocol

from wraft.core.unstable import (
    resolve,
)
from wraft.node._service.messages import (
    Connection,
)
from wraft.transport.common.dialing import retry_delay

_FIRST_DELAY: Final = 0.05
_MAX_DELAY: Final = 2.0
_STABLE_AFTER: Final = 1.0
"""Seconds after which a connection counts as stable."""

_log = logging.getLogger("wraft.node")


class Connector(Protocol):
    """Opens connections to members."""

    async def connect(
        self, on_message: Callable[[bytes], None], on_ended: Callable[[str], None], /
    ) -> Connection:
        """Connect to a member. If there are several, successive calls rotate through them.

        :raises OSError: no member was reached; the message says why. If the error has `is_final`
            set, a client that has never been connected gives up
        """
        ...


def is_final(error: OSError) -> bool:
    """Whether a `Connector` reports that another attempt would fail in the same way."""
    return bool(getattr(error, "is_final", False))


def has_token_ended(error: OSError) -> bool:
    """Whether a member has said that the token is revoked or has expired.

    Only this rejection is authenticated, so no other stops a client that has been connected.
    """
    return bool(getattr(error, "has_token_ended", False))


class Link:
    """One connection to a member. Its messages are kept until `deliver_to` is called."""

    connection: Connection

    def __init__(self) -> None:
        self.ended: asyncio.Future[str] = asyncio.get_running_loop().create_future()
        """Done with the reason when the link has ended. Later messages are ignored."""
        self._kept: list[bytes] = []
        self._deliver: Callable[[bytes], None] = self._kept.append

    def on_message(self, message: bytes) -> None:
        if not self.ended.done():
            self._deliver(message)

    def deliver_to(self, deliver: Callable[[bytes], None]) -> None:
        """Pass on all messages, beginning with those that have already arrived."""
        self._deliver = deliver
        while self._kept:
            self.on_message(self._kept.pop(0))

    def send(self, message: bytes) -> None:
        """Send a message, or end the link if the send buffer is full."""
        if not self.connection.send(message):
            self.end("it reads too slowly")

    def end(self, reason: str) -> None:
        resolve(self.ended, reason)

    def close(self) -> None:
        self.connection.close("the client has left")


@dataclass(eq=False)
class Reconnection:
    """Keeps a client connected, switching members when a connection is lost. Runs until cancelled.

    :param hello: the first message to each member
    :param on_message: called with each message from the member
    :param on_lost: called when the connection has ended
    :param on_failed: called with the error after each attempt that failed
    """

    connector: Connector
    hello: bytes
    on_message: Callable[[bytes], None]
    on_lost: Callable[[], None]
    on_failed: Callable[[OSError], None]
    error: str = ""
    """Why the latest connection has ended, or could not be made."""
    link: Link | None = None
    """The link in use."""
    _next: Link | None = None

    def send(self, message: bytes) -> None:
        """Send a message, if a member is connected. Disconnect if the send buffer is full."""
        if self.link is not None:
            self.link.send(message)

    def leave(self, reason: str) -> None:
        """Switch to another member, ignoring any further messages from this one."""
        if self.link is not None:
            self.link.end(reason)

    async def run(self) -> None:
        """Reconnect forever, with backoff."""
        loop = asyncio.get_running_loop()
        rng = SystemRandom()
        failures = 0
        while True:
            started = loop.time()
            await self._connect_once()
            failures = 0 if loop.time() - started > _STABLE_AFTER else failures + 1
            if failures:
                await asyncio.sleep(retry_delay(rng, failures, _FIRST_DELAY, _MAX_DELAY))

    def adopt(self, link: Link) -> None:
        """Switch to a link that has had its `hello`, and deliver what it has received since."""
        if self.link is None:  # A search for any member has begun.
            link.close()
        else:
            self._next = link
            self.link.end("it is not the leader")

    async def _connect_once(self) -> None:
        """Connect to a member, and return when no connection is left."""
        link = Link()
        try:
            link.connection = await self.connector.connect(link.on_message, link.end)
        except OSError as error:
            self.error = str(error)
            self.on_failed(error)
            return
        link.send(self.hello)
        self._next = link
        try:
            while self._next is not None:
                link, self._next = self._next, None
                await self._use(link)
        finally:
            if self._next is not None:
                self._next.close()
                self._next = None

    async def _use(self, link: Link) -> None:
        self.link = link
        try:
            link.deliver_to(self.on_message)
            self.error = await link.ended
            _log.info("the client is disconnecting from its member: %s", self.error)
        finally:
            self.link = None
            link.close()
            self.on_lost()
