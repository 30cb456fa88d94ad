"""Keeps a client connected to one member at a time."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import (
    Callable,
)
from dataclasses import dataclass
from functools import partial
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
    _connection: Connection | None = None
    _ended: asyncio.Future[str] | None = None

    def send(self, message: bytes) -> None:
        """Send a message, if a member is connected. Disconnect if the send buffer is full."""
        if self._connection is not None and not self._connection.send(message):
            self.leave("it reads too slowly")

    def leave(self, reason: str) -> None:
        """Switch to another member, ignoring any further messages from this one."""
        if self._ended is not None:
            resolve(self._ended, reason)

    async def run(self) -> None:
        """Reconnect forever, with backoff."""
        loop = asyncio.get_running_loop()
        rng = SystemRandom()
        failures = 0
        while True:
            started = loop.time()
            await self._connect_once(loop.create_future())
            failures = 0 if loop.time() - started > _STABLE_AFTER else failures + 1
            if failures:
                await asyncio.sleep(retry_delay(rng, failures, _FIRST_DELAY, _MAX_DELAY))

    async def _connect_once(self, ended: asyncio.Future[str]) -> None:
        """Connect to a member, and return when the connection has ended."""

        def on_message(message: bytes) -> None:
            if not ended.done():
                self.on_message(message)

        try:
            connection = await self.connector.connect(on_message, partial(resolve, ended))
        except OSError as error:
            self.error = str(error)
            self.on_failed(error)
            return
        self._connection, self._ended = connection, ended
        try:
            self.send(self.hello)
            self.error = await ended
            _log.info("the client is disconnecting from its member: %s", self.error)
        finally:
            self._connection = self._ended = None
            connection.close("the client has left")
            self.on_lost()
