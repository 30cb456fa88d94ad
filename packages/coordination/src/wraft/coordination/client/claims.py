"""Claims of a program to something that one at a time can have: a lock, or an item of a queue."""

from __future__ import annotations

import asyncio
from abc import ABC, abstractmethod
from types import TracebackType
from typing import Generic, TypeVar

from wraft.coordination.client.guarded_block import GuardedBlock
from wraft.coordination.client.leases import RenewedLease, SharedLease
from wraft.coordination.errors import LockLost
from wraft.coordination.state.commands import LEASE_GONE, Acquire, Finish, Release, Take
from wraft.coordination.state.queries import Query

T = TypeVar("T")


class Claim(ABC, Generic[T]):
    """One claim at a time. When it is lost, the block of `async with` is cancelled."""

    _nothing_free = "another program has it"
    """The message of the `TimeoutError` without `wait`."""

    def __init__(self, shared: SharedLease, *, wait: bool = True) -> None:
        self._shared = shared
        self._wait = wait
        self._lease: RenewedLease | None = None
        self._number = 0
        self._block = GuardedBlock()

    @abstractmethod
    def _request(self, lease: int, number: int) -> Acquire | Take:
        """Return the command that makes the claim."""

    @abstractmethod
    def _question(self, lease: int, number: int, revision: int) -> Query[T | None]:
        """Return the query for what the claim has. Its answer is false if the claim is gone."""

    @abstractmethod
    def _end(self, lease: int, number: int, *, done: bool) -> Release | Finish:
        """Return the command that ends the claim."""

    @property
    def is_held(self) -> bool:
        """Whether this program certainly still has it, by its own clock.

        It can be lost right after this, if the program is paused.
        """
        return self._lease is not None and self._lease.is_alive

    async def _acquire(self) -> T:
        """Wait until this claim has what it wants.

        :raises TimeoutError: others have it, and this claim does not wait
        """
        if self._lease is not None:
            raise RuntimeError("it is held already: make one object for each task")
        connection = self._shared.connection
        while True:
            lease = await self._shared.get()
            number = next(lease.claims)
            lease.add_user(self, self._block.cancel)
            has_it = False
            try:
                revision = await connection.propose(self._request(lease.number, number))
                if revision == LEASE_GONE:
                    lease.lose()
                    continue
                question = self._question(lease.number, number, abs(revision))
                answer = await (connection.wait if self._wait else connection.query)(question)
                if answer is None:
                    raise TimeoutError(self._nothing_free)
                has_it = bool(answer) and lease.is_alive
            finally:
                if not has_it:
                    lease.remove_user(self)
                    lease.finish(self._end(lease.number, number, done=False))
            if has_it:
                self._lease, self._number = lease, number
                return answer

    async def _release(self, *, done: bool = True) -> None:
        """Give it back.

        :raises LockLost: it was lost before
        """
        lease, self._lease = self._lease, None
        if lease is None:
            raise RuntimeError("it is not held")
        lease.remove_user(self)
        was_alive = lease.is_alive
        ended = lease.finish(self._end(lease.number, self._number, done=done))
        if await asyncio.shield(ended) == LEASE_GONE or not was_alive:
            raise self._lost()

    def _lost(self) -> LockLost:
        return LockLost(
            "the lease was not renewed in time: another program may have had it before this block "
            "ended",
            self,
        )

    async def _enter(self) -> T:
        answer = await self._acquire()
        self._block.enter()
        return answer

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        """Give it back.

        :raises LockLost: it was lost before the end of the block, which was cancelled then
        """
        if self._block.leave(error):
            self._lease = None
            raise self._lost() from error
        try:
            await self._release(done=error is None)
        except LockLost:
            if error is None:
                raise
