"""The time and memory that the requests of one token may use on a member, over all connections."""

import asyncio
import types
from collections.abc import Coroutine, Generator
from typing import Any, Final, TypeVar

from wraft.core import Overloaded
from wraft.transport.common.time_share import TimeShare

T = TypeVar("T")

_MAX_REQUEST_BYTES: Final = 32 * 2**20
_REQUEST_OVERHEAD: Final = 4096
"""Also limits the number of pending reads to half of what a `Node` accepts from all callers."""
_MAX_UNSENT_BYTES: Final = 64 * 2**20
POLL_INTERVAL: Final = 0.05
"""Seconds between checks of whether a slow client has made room."""


class Budget:
    """One token's limits, which all kinds of queries and requests share."""

    def __init__(self) -> None:
        self.unsent_bytes = 0
        """The size of the answers waiting to be sent. Maintained by the sender."""
        self._request_bytes = 0
        self._time = TimeShare()

    def reserve(self, size: int) -> int:
        """Reserve memory for a request of `size` bytes, and return the amount to `release`.

        :raises Overloaded: too much is reserved already
        """
        amount = _REQUEST_OVERHEAD + 4 * size  # Decoded text takes up to 4 bytes per character.
        if self._request_bytes >= _MAX_REQUEST_BYTES:
            raise Overloaded(
                "this token has too many pending queries and watches, or too large ones: wait for "
                "some to finish, or give each program its own token"
            )
        self._request_bytes += amount
        return amount

    def release(self, amount: int) -> None:
        """Release the memory of a finished request."""
        self._request_bytes -= amount

    @types.coroutine
    def run(self, work: Coroutine[Any, Any, T], queue: asyncio.Lock) -> Generator[Any, None, T]:
        """Await `work`, but resume it only while the token has time and memory left.

        :param queue: one per connection, so that the connections of a token take turns
        """
        error: BaseException | None = None
        while True:
            try:
                if error is None and (self._time.is_spent or self._is_backlogged):
                    yield from self._wait(queue).__await__()
            except BaseException as raised:  # noqa: BLE001 - `work` handles its own cancellation
                error = raised
            try:
                with self._time:
                    awaited = work.send(None) if error is None else work.throw(error)
            except StopIteration as stop:
                result: T = stop.value
                return result
            error = None
            try:
                yield awaited
            except BaseException as raised:  # noqa: BLE001 - as above
                error = raised

    @property
    def _is_backlogged(self) -> bool:
        return self.unsent_bytes >= _MAX_UNSENT_BYTES

    async def _wait(self, queue: asyncio.Lock) -> None:
        async with queue:
            await self._time.wait()
            while self._is_backlogged:
                await asyncio.sleep(POLL_INTERVAL)
                await self._time.wait()
