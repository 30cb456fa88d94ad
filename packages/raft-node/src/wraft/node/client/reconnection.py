"""Keeps a client connected to a member: to another one as soon as it loses the first."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable
from functools import partial
from random import SystemRandom
from typing import Final, Protocol

from wraft.node.service.messages import Link
from wraft.transport.common import retry_delay

_FIRST_DELAY: Final = 0.05
_MAX_DELAY: Final = 2.0
_STABLE_AFTER: Final = 1.0
"""Seconds after which a connection counts as one that works."""

_log = logging.getLogger("wraft.node")


class Connector(Protocol):
    """Knows where members are."""

    async def connect(
        self, on_message: Callable[[bytes], None], on_ended: Callable[[str], None], /
    ) -> Link:
        """Connect to a member: after each call to the next one, if there are several.

        :raises OSError: no member was reached; the message says why. With `is_final`, a client that
            was never connected gives up
        """
        ...


class Reconnection:
    """Runs until it is cancelled.

    :param hello: the first message to each member
    :param on_message: takes the messages of the member
    :param on_lost: called when the connection has ended
    :param on_failed: called with the error after each attempt that failed
    """

    def __init__(
        self,
        connector: Connector,
        hello: bytes,
        *,
        on_message: Callable[[bytes], None],
        on_lost: Callable[[], None],
        on_failed: Callable[[OSError], None],
    ) -> None:
        self.problem = ""
        """Why the latest connection has ended, or could not be made."""
        self._connector = connector
        self._hello = hello
        self._on_message = on_message
        self._on_lost = on_lost
        self._on_failed = on_failed
        self._link: Link | None = None
        self._ended: asyncio.Future[str] | None = None

    def send(self, message: bytes) -> None:
        """Send a message, if a member is connected. If it cannot take it, leave the member."""
        if self._link is not None and not self._link.send(message):
            self.leave("it reads too slowly")

    def leave(self, reason: str) -> None:
        """Connect to another member. No further message of this one is taken."""
        if self._ended is not None:
            _end(self._ended, reason)

    async def run(self) -> None:
        """Connect again and again."""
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
                self._on_message(message)

        try:
            link = await self._connector.connect(on_message, partial(_end, ended))
        except OSError as error:
            self.problem = str(error)
            self._on_failed(error)
            return
        self._link, self._ended = link, ended
        try:
            self.send(self._hello)
            self.problem = await ended
            _log.info("the client leaves its member: %s", self.problem)
        finally:
            self._link = self._ended = None
            link.close("the client has left")
            self._on_lost()


def _end(ended: asyncio.Future[str], reason: str) -> None:
    if not ended.done():
        ended.set_result(reason)
