"""Locks and queue items, as blocks that are cancelled if their lease is lost."""

import asyncio
from abc import ABC, abstractmethod
from threading import Thread
from types import TracebackType
from typing import ClassVar, Final, Self
from weakref import WeakValueDictionary

from wraft.coordination._errors import LockLost
from wraft.coordination._lease import Connection, Lease
from wraft.coordination._state import Coordination, Grant, Kind
from wraft.core import NoLeader
from wraft.core.errors import InvalidUse, TimedOut

_MAX_SHORT_LEASES: Final = 5
"""A claim gives up after this many consecutive leases have expired before their first renewal."""


class Claim(ABC):
    """A claim on a lock or a queue item. If it is lost, the `async with` block is cancelled."""

    _kind: ClassVar[Kind]
    _unavailable: ClassVar[str]
    """The message of the `TimedOut` without `wait`."""

    def __init__(
        self, connection: Connection, name: str, *, ttl: float, wait: bool, owner: str = ""
    ) -> None:
        self.name = name
        self._connection = connection
        self._ttl = ttl
        self._wait = wait
        self._owner = owner
        self._is_acquiring = False
        self._thread: Thread | None = None
        """The thread that uses it through a blocking call, each of which has a new task."""
        self._lease: Lease | None = None
        self._block: asyncio.Timeout | None = None
        """Surrounds the `async with` block, and expires when the lease is lost."""

    @abstractmethod
    async def acquire(self) -> object:
        """Wait until the claim is granted."""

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

    async def _acquire(self) -> Grant:
        """Wait until the claim is granted.

        :raises TimedOut: it is not available, and `wait` is false
        :raises NoLeader: there is no leader, or writes are too slow for the lease's `ttl`
        """
        if self._lease is not None or self._is_acquiring:
            raise InvalidUse(
                "it is already held or being acquired: create a separate object for each task"
            )
        self._is_acquiring = True
        try:
            short_leases = 0
            while short_leases < _MAX_SHORT_LEASES:
                lease = Lease(self._connection, self._ttl)
                if grant := await self._claim(lease):
                    self._lease = lease
                    return grant
                short_leases = 0 if lease.was_renewed else short_leases + 1
        finally:
            self._is_acquiring = False
        raise NoLeader(
            f"the leader answers too slowly for a ttl of {self._ttl:g} s: {short_leases} "
            "leases expired before they could be renewed. Use a longer ttl"
        )

    async def _claim(self, lease: Lease) -> Grant | None:
        """Wait in line once. Return None if the lease ends first."""
        command = Coordination.claim(
            lease.claim_id, self._kind, self.name, ttl=self._ttl, owner=self._owner, wait=self._wait
        )
        try:
            progress = await self._connection.propose(command)
            if progress != "gone":
                lease.keep_alive(on_lost=self._cancel_block)
            if progress == "waiting":
                progress = await lease.wait_for_turn()
        except Exception, asyncio.CancelledError:
            lease.abandon(was_used=False)
            raise
        if isinstance(progress, Grant) and lease.is_alive:
            return progress
        if progress == "gone" and not self._wait:
            raise TimedOut(self._unavailable)
        lease.abandon(was_used=False)
        return None

    def _cancel_block(self) -> None:
        if self._block is not None:
            self._block.reschedule(asyncio.get_running_loop().time())

    async def _release(self, *, done: bool) -> None:
        lease, self._lease = self._lease, None
        if lease is None:
            raise InvalidUse("it is not held. Call `release` only after `acquire`, not in a block")
        if not lease.is_alive:
            lease.abandon()
            raise self._lost(lease)
        if done and self._kind == "queue":
            if not await lease.finish():
                raise LockLost(
                    "the cluster did not confirm the removal of this item before its lease ended: "
                    "it may be delivered again",
                    self,
                )
        elif await lease.release() is False:  # Without an answer, it was still held until now.
            raise self._lost(lease)

    def _lost(self, lease: Lease) -> LockLost:
        message = f"{lease.why_lost}: another program may have acquired it before this block ended"
        return LockLost(message, self)

    async def __aenter__(self) -> Self:
        """Wait for the lock or the item."""
        await self.acquire()
        self._block = await asyncio.timeout(None).__aenter__()
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        """Release the claim.

        :raises LockLost: it was lost before the end of the block, which was therefore cancelled
        """
        block, self._block = self._block, None
        has_own_error = error is not None
        if block is not None:
            try:
                await block.__aexit__(kind, error, trace)
            except TimeoutError:  # The error is only the cancellation from `_cancel_block`.
                has_own_error = False
        try:
            await self._release(done=error is None)
        except LockLost:
            if not has_own_error:
                raise


class Lock(Claim):
    """A lock: `async with cluster.lock("backup") as lock`.

    Waiters acquire it in the order of their requests. If the holder dies, the lock is released when
    its lease expires. A waiter whose lease expires, as it can in an outage, goes to the end of the
    line.

    **If the holder is paused** for longer than its lease (by SIGSTOP or an overloaded machine),
    another program acquires the lock. No distributed lock can prevent this. When the holder
    resumes, its block is cancelled and raises `LockLost`, but it may do more work before that. To
    be safe, pass `token` to the protected resource, and have it reject any token lower than the
    highest that it has seen. For a key in this cluster, read it while you hold the lock, and pass
    its `revision` to `Cluster.put`, which then cannot overwrite a later holder's value.
    """

    token: int = 0
    """The fencing token, which is higher than that of every earlier holder."""
    _kind = "lock"
    _unavailable = "another program holds the lock"
    _holder: object = None
    """The task or thread that has acquired it."""

    async def acquire(self) -> int:
        """Wait for the lock and return its token. No task is cancelled if it is lost later.

        :raises InvalidUse: this task already holds the lock, and would wait for itself
        """
        key = id(self._connection), self.name
        holder, held = self._thread or asyncio.current_task(), _LATEST_LOCKS.get(key)
        # `held` is another instance of this class.
        is_own = held is not None and held.is_held and held._holder is holder  # noqa: SLF001
        if is_own and self._wait and held is not self:
            raise InvalidUse(
                f"this task or thread already holds the lock {self.name!r}, which is not "
                "reentrant: take it only in the outer block"
            )
        self.token = (await self._acquire()).token
        self._holder = holder
        _LATEST_LOCKS[key] = self
        return self.token

    async def release(self) -> None:
        """Release the lock. If no majority is reachable, it is released when its lease expires.

        :raises LockLost: another program may have acquired it in the meantime
        """
        await self._release(done=True)


_LATEST_LOCKS: Final = WeakValueDictionary[tuple[int, str], Lock]()
"""The lock that was last acquired in this process, by the id of its connection and its name."""


class TakenItem(Claim):
    """An item taken from a queue: `async with queue.take() as item`. See `Queue` for guarantees."""

    value: str = ""
    """The value that was passed to `Queue.put`."""
    attempts: int = 0
    """How often the item has been delivered, including this time. A delivery to a worker that
    died while it was waiting counts too."""
    _kind = "queue"
    _unavailable = "no item is available in this queue"

    async def acquire(self) -> str:
        """Wait for an item, and return its value. Call `release` when you have finished with it."""
        grant = await self._acquire()
        self.value, self.attempts = grant.value, grant.attempts
        return self.value

    async def release(self, *, done: bool = True) -> None:
        """Remove the item, or move it to the end of the queue if `done` is false.

        :raises LockLost: another program may have taken it meanwhile, or may get it again
        """
        await self._release(done=done)


class Queue:
    """A work queue that delivers items in order, each to one worker at a time.

    An item is removed when the worker's block ends. It goes to the end of the queue if the block
    raises an exception, or if the worker stops or is paused for longer than its lease. It is never
    dropped, so check `TakenItem.attempts` to wait before a retry, or to give up.

    Delivery is therefore at least once: an item is processed again if its worker dies or stalls
    after doing the work. An item whose block ends without an error is never redelivered. If no
    majority confirms its removal, the block raises `LockLost`.
    """

    def __init__(self, connection: Connection, name: str, ttl: float) -> None:
        self.name = name
        self._connection = connection
        self._ttl = ttl

    async def put(self, value: str) -> None:
        """Append an item to the queue."""
        await self._connection.propose(Coordination.enqueue(self.name, value))

    def take(self, *, wait: bool = True) -> TakenItem:
        """Take the next item: `async with queue.take() as item`. Call this separately in each task.

        :param wait: if false, raise `TimedOut` instead of waiting when no item is available
        """
        return TakenItem(self._connection, self.name, ttl=self._ttl, wait=wait)
