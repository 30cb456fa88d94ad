"""Locks, semaphores and queues, all built on claims that are tied to a lease."""

import asyncio
from abc import ABC, abstractmethod
from typing import Final, Generic, Self, TypeVar

from wraft.coordination._client.leases import GuardedBlock, RenewedLease, SharedLease, SingleStart
from wraft.coordination._errors import LockLost
from wraft.coordination._state.commands import LEASE_GONE, Acquire, Finish, Push, Release, Take
from wraft.coordination._state.queries import GetItem, GetToken, Query
from wraft.coordination._state.queues import Item
from wraft.core import NoLeader

T = TypeVar("T")

_MAX_SHORT_LEASES: Final = 5
"""A claim gives up after this many consecutive leases have expired before their first renewal."""


class Claim(ABC, Generic[T]):
    """A claim on a lock or a queue item. If it is lost, the `async with` block is cancelled."""

    _nothing_free = "another program holds the lock"
    """The message of the `TimeoutError` without `wait`."""

    def __init__(self, shared: SharedLease, *, wait: bool = True) -> None:
        self._shared = shared
        self._wait = wait
        self._lease: RenewedLease | None = None
        self._number = 0
        self._block = GuardedBlock()
        self._start = SingleStart()

    @abstractmethod
    async def acquire(self) -> object:
        """Wait until the claim is granted."""

    @abstractmethod
    def _request(self, lease: int, number: int) -> Acquire | Take:
        """Return the command that makes the claim."""

    @abstractmethod
    def _query(self, lease: int, number: int, revision: int) -> Query[T | None]:
        """Return the query for the token or item. A false answer means that the claim is gone."""

    @abstractmethod
    def _end(self, lease: int, number: int, *, done: bool) -> Release | Finish:
        """Return the command that ends the claim."""

    @property
    def is_held(self) -> bool:
        """Whether this program is certain to still hold it, according to its own clock.

        If the program is paused, the result may be out of date by the time it is used.
        """
        return self._lease is not None and self._lease.is_alive

    @property
    def seconds_left(self) -> float:
        """Seconds until it is lost if all further renewals fail, or 0 if it is not held.

        While renewals succeed, this stays at about two thirds of `ttl` or more. The block is
        cancelled only when no time is left, so work that is slow to stop should check this value.
        """
        return 0.0 if self._lease is None else self._lease.seconds_left

    async def _acquire(self) -> T:
        """Wait until the claim is granted.

        :raises TimeoutError: it is not available, and `wait` is false
        :raises NoLeader: there is no leader, or writes are too slow for the lease's `ttl`
        """
        with self._start.alone(is_held=self._lease is not None):
            return await self._claim()

    async def _claim(self) -> T:
        connection = self._shared.connection
        short_leases = 0
        while short_leases < _MAX_SHORT_LEASES:
            lease = await self._shared.get()
            number = next(lease.claims)
            lease.add_user(self, self._block.cancel)
            is_granted = False
            try:
                revision = await connection.propose(self._request(lease.number, number))
                if revision == LEASE_GONE:
                    lease.lose()
                    continue
                query = self._query(lease.number, number, abs(revision))
                answer = await (connection.wait if self._wait else connection.query)(query)
                if answer is None:
                    raise TimeoutError(self._nothing_free)
                is_granted = bool(answer) and lease.is_alive
            finally:
                if not is_granted:
                    short_leases = 0 if lease.was_renewed else short_leases + 1
                    lease.remove_user(self)
                    lease.finish(self._end(lease.number, number, done=False))
            if is_granted:
                self._lease, self._number = lease, number
                return answer
        raise NoLeader(
            f"the leader answers too slowly for a ttl of {self._shared.ttl:g} s: {short_leases} "
            "leases expired before they could be renewed. Use a longer ttl"
        )

    async def _release(self, *, done: bool = True) -> bool:
        """Release the claim, and return whether the cluster confirmed it. Raises `LockLost`."""
        lease, self._lease = self._lease, None
        if lease is None:
            raise RuntimeError("it is not held")
        lease.remove_user(self)
        was_alive = lease.is_alive
        ended = lease.finish(self._end(lease.number, self._number, done=done))
        is_confirmed = await asyncio.shield(ended)
        if is_confirmed is False or not was_alive:
            raise self._lost(lease)
        return bool(is_confirmed)

    def _lost(self, lease: RenewedLease | None) -> LockLost:
        why = "the lease has ended" if lease is None else lease.why_lost
        return LockLost(
            f"{why}: another program may have acquired it before this block ended", self
        )

    async def __aenter__(self) -> Self:
        """Wait for the lock or the item."""
        await self.acquire()
        self._block.enter()
        return self

    async def __aexit__(self, _kind: object, error: BaseException | None, _trace: object) -> None:
        """Release the claim.

        :raises LockLost: it was lost before the end of the block, which was therefore cancelled
        """
        if self._block.leave(error):
            lease, self._lease = self._lease, None
            raise self._lost(lease) from error
        try:
            await self._release(done=error is None)
        except LockLost:
            if error is None:
                raise


class Lock(Claim[int]):
    """A lock or semaphore: `async with cluster.lock("backup") as lock`.

    Waiters acquire it in the order of their requests. If the holder dies, the lock is released when
    its lease expires.

    **If the holder is paused** for longer than its lease (by SIGSTOP or an overloaded machine),
    another program acquires the lock. No distributed lock can prevent this. When the holder
    resumes, its block is cancelled and raises `LockLost`, but it may do more work before that. To
    be safe, pass `token` to the protected resource, and have it reject any token lower than the
    highest that it has seen. For keys in this cluster, use `Cluster.transaction` with `Holds`.
    """

    token: int = 0
    """The fencing token, which is higher than that of every earlier holder."""

    def __init__(
        self, shared: SharedLease, name: str, limit: int, owner: str, *, wait: bool = True
    ) -> None:
        super().__init__(shared, wait=wait)
        self.name = name
        self._limit = limit
        self._owner = owner

    async def acquire(self) -> int:
        """Wait for the lock and return its token. No task is cancelled if it is lost later."""
        self.token = await self._acquire()
        return self.token

    async def release(self) -> None:
        """Release the lock. If no majority is reachable, it is released when its lease expires.

        :raises LockLost: another program may have acquired it in the meantime
        """
        await self._release()

    def _request(self, lease: int, number: int) -> Acquire:
        return Acquire(self.name, lease, number, self._limit, self._owner)

    def _query(self, lease: int, number: int, revision: int) -> Query[int | None]:
        return GetToken(self.name, lease, number, revision)

    def _end(self, lease: int, number: int, *, done: bool) -> Release:  # noqa: ARG002 - of queues
        return Release(self.name, lease, number)


class TakenItem(Claim[Item]):
    """An item taken from a queue: `async with queue.take() as item`. See `Queue` for guarantees."""

    value: str = ""
    """The value that was passed to `Queue.put`."""
    _nothing_free = "no item is available in this queue"

    def __init__(self, shared: SharedLease, queue: str, *, wait: bool = True) -> None:
        super().__init__(shared, wait=wait)
        self._queue = queue

    async def acquire(self) -> str:
        """Wait for an item, and return its value. Call `release` when you have finished with it."""
        self.value = (await self._acquire()).value
        return self.value

    async def release(self, *, done: bool = True) -> None:
        """Remove the item, or return it to the queue if `done` is false.

        :raises LockLost: another program may have taken it meanwhile, or may get it again
        """
        await self._release(done=done)

    async def _release(self, *, done: bool = True) -> bool:
        is_confirmed = await super()._release(done=done)
        if done and not is_confirmed:
            raise LockLost(
                "the cluster did not confirm the removal of this item before its lease ended: it "
                "may be delivered again",
                self,
            )
        return is_confirmed

    def _request(self, lease: int, number: int) -> Take:
        return Take(self._queue, lease, number)

    def _query(self, lease: int, number: int, revision: int) -> Query[Item | None]:
        return GetItem(self._queue, lease, number, revision)

    def _end(self, lease: int, number: int, *, done: bool) -> Finish:
        return Finish(self._queue, lease, number, done)


class Queue:
    """A work queue that delivers items in order, each to one worker at a time.

    An item is removed when the worker's block ends. It returns to its original position if the
    block raises an exception, or if the worker stops or is paused for longer than its lease.
    Delivery is therefore at least once: an item is processed again if its worker dies or stalls
    after doing the work. An item whose block ends without an error is never redelivered. If no
    majority confirms its removal, the block raises `LockLost`.
    """

    def __init__(self, shared: SharedLease, name: str) -> None:
        self.name = name
        self._shared = shared

    async def put(self, value: str) -> None:
        """Append an item to the queue."""
        await self._shared.connection.propose(Push(self.name, value))

    def take(self, *, wait: bool = True) -> TakenItem:
        """Take the next item: `async with queue.take() as item`. Call this separately in each task.

        :param wait: if false, raise `TimeoutError` instead of waiting when no item is available
        """
        return TakenItem(self._shared, self.name, wait=wait)
