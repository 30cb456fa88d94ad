"""Lets the identical watches of one client share their requests."""

import asyncio
from collections.abc import Awaitable, Callable

from wraft.node._service.messages import Ask


class SharedWatches:
    """Sends one request for all identical ones that are made in the same turn of the event loop.

    A watch never joins a request that was already sent, whose answer could be from an earlier state
    than the one that it has seen.
    """

    def __init__(self, send: Callable[[Ask], Awaitable[bytes]]) -> None:
        self._send = send
        self._unsent: dict[Ask, list[asyncio.Future[bytes | None]]] = {}

    async def ask(self, ask: Ask) -> bytes:
        """Return the answer to a request that waits for a change."""
        if (others := self._unsent.get(ask)) is not None:
            others.append(future := asyncio.get_running_loop().create_future())
            # None: the first watch has failed or was cancelled, which need not affect this one.
            return await future or await self._send(ask)
        others = self._unsent[ask] = []
        answer = None
        try:
            try:
                await asyncio.sleep(0)
            finally:
                del self._unsent[ask]
            return (answer := await self._send(ask))
        finally:
            for future in others:
                if not future.done():
                    future.set_result(answer)
