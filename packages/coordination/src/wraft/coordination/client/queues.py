"""Queues of work for all programs."""

from __future__ import annotations

from typing import Self

from wraft.coordination.client.claims import Claim
from wraft.coordination.client.leases import SharedLease
from wraft.coordination.state.commands import Finish, Push, Take
from wraft.coordination.state.queries import GetItem, Query
from wraft.coordination.state.queues import Item


class TakenItem(Claim[Item]):
    """One item for one worker: `async with queue.take() as item`. `Queue` says what holds."""

    value: str = ""
    """What was put."""
    _nothing_free = "no item waits in this queue"

    def __init__(self, shared: SharedLease, queue: str, *, wait: bool = True) -> None:
        super().__init__(shared, wait=wait)
        self._queue = queue

    async def acquire(self) -> str:
        """Wait for an item, and return its value. Then call `release`."""
        self.value = (await self._acquire()).value
        return self.value

    async def release(self, *, done: bool = True) -> None:
        """Remove the item, or put it back if it is not done.

        :raises LockLost: another program may have taken it meanwhile
        """
        await self._release(done=done)

    async def __aenter__(self) -> Self:
        """Wait for an item."""
        self.value = (await self._enter()).value
        return self

    def _request(self, lease: int, number: int) -> Take:
        return Take(self._queue, lease, number)

    def _question(self, lease: int, number: int, revision: int) -> Query[Item | None]:
        return GetItem(self._queue, lease, number, revision)

    def _end(self, lease: int, number: int, *, done: bool) -> Finish:
        return Finish(self._queue, lease, number, done)


class Queue:
    """Each item goes to one worker at a time, in the order in which they were put.

    An item is removed when the worker's block ends. It returns to its place if the block raises an
    exception, or if the program stops or is paused for longer than its lease. So an item is done at
    least once, and in rare cases twice: a worker can die, or continue after a pause, when it has
    done its work.
    """

    def __init__(self, shared: SharedLease, name: str) -> None:
        self.name = name
        self._shared = shared

    async def put(self, value: str) -> None:
        """Add an item at the end."""
        await self._shared.connection.propose(Push(self.name, value))

    def take(self, *, wait: bool = True) -> TakenItem:
        """Return the next item for one task: `async with queue.take() as item`.

        :param wait: False: if no item waits, the block raises `TimeoutError` at once
        """
        return TakenItem(self._shared, self.name, wait=wait)
