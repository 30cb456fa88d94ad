"""Leases: keys and locks that exist as long as this program renews them.

The client measures a lease from before it requests a renewal, and the leader from afterwards. The
client is therefore the first to know that a lease may have expired, even when disconnected.
"""

import asyncio
import os
from collections import defaultdict
from collections.abc import Callable, Coroutine, Iterator
from contextlib import contextmanager
from itertools import count
from typing import Any, Final, Self, TypeVar

from wraft.coordination._client.connection import MemberConnection
from wraft.coordination._errors import LeaseLost, PermissionDenied
from wraft.coordination._state.commands import LEASE_GONE, Finish, Grant, Release, Renew, Revoke
from wraft.core import NoLeader, RaftError, Stopped


class Lease:
    """A lease, whose keys are deleted when the block ends, or `ttl` seconds after the program dies.

    ::

        async with cluster.lease() as lease:
            await cluster.put("servers/web1", "10.0.0.7", lease=lease)

    If the program is paused for longer than `ttl`, the keys are gone when it resumes. The block is
    then cancelled and raises `LeaseLost`.
    """

    def __init__(self, connection: MemberConnection, ttl: float) -> None:
        self._connection = connection
        self._ttl = ttl
        self._lease: RenewedLease | None = None
        self._block = GuardedBlock()
        self._start = SingleStart()

    @property
    def number(self) -> int:
        """The number that identifies this lease in commands."""
        if self._lease is None:
            raise RuntimeError("use the lease in its block")
        return self._lease.number

    async def acquire(self) -> None:
        """Start the lease. Unlike with `async with`, nothing is cancelled if it is lost later."""
        with self._start.alone(is_held=self._lease is not None):
            self._lease = await RenewedLease.grant(self._connection, self._ttl)
        self._lease.add_user(self, self._block.cancel)

    async def release(self) -> None:
        """Delete the keys. If no majority is reachable, they are deleted when the lease expires.

        :raises LeaseLost: the lease had already been lost
        """
        lease, self._lease = self._lease, None
        if lease is not None:
            lease.remove_user(self)
            was_alive = lease.is_alive
            ended = lease.finish(Revoke(lease.number))
            if await asyncio.shield(ended) is False or not was_alive:
                raise LeaseLost(f"{lease.why_lost}: its keys were deleted")

    async def __aenter__(self) -> Self:
        """Start the lease."""
        await self.acquire()
        self._block.enter()
        return self

    async def __aexit__(self, _kind: object, error: BaseException | None, _trace: object) -> None:
        """Delete the keys."""
        is_lost = self._block.leave(error)
        try:
            await self.release()
        except LeaseLost:
            if error is None or is_lost:
                raise


T = TypeVar("T")

_RENEWALS: Final = 3
"""How many times a lease is renewed per `ttl`."""
_MAX_INTERVAL: Final = 5.0
"""The longest renewal interval, so that a holder notices a revoked token before its lease ends."""


class RenewedLease:
    """A lease that is renewed in the background. Create it with `grant`."""

    def __init__(self, connection: MemberConnection, number: int, ttl: float, end: float) -> None:
        self.number = number
        self.claims = count(1)
        """The numbers of its claims."""
        self.was_renewed = False
        self.why_lost = "the lease was not renewed in time"
        self._connection = connection
        self._ttl = ttl
        self._end = end
        self._lost = False
        self._process = os.getpid()
        self._clock = asyncio.get_running_loop().time
        self._users: dict[object, Callable[[], None]] = {}
        self._tasks: set[asyncio.Task[Any]] = set()
        self._start(self._renew())

    @classmethod
    async def grant(cls, connection: MemberConnection, ttl: float) -> Self:
        """Start a lease of `ttl` seconds."""
        started = asyncio.get_running_loop().time()
        number = await connection.propose(Grant(ttl))
        return cls(connection, number, ttl, started + ttl)

    @property
    def is_alive(self) -> bool:
        """Whether the lease is certain to still be valid, according to this program's clock.

        A forked process neither renews its parent's lease nor releases any of its claims.
        """
        return not self._lost and self._clock() < self._end and self._process == os.getpid()

    @property
    def seconds_left(self) -> float:
        """The minimum remaining lifetime of the lease without another renewal, in seconds."""
        return max(0.0, self._end - self._clock()) if self.is_alive else 0.0

    def add_user(self, user: object, on_lost: Callable[[], None]) -> None:
        """Renew the lease at least until `remove_user`. `on_lost` is called if that fails."""
        self._users[user] = on_lost

    def remove_user(self, user: object) -> None:
        """Record that `user` no longer needs the lease."""
        self._users.pop(user, None)

    def lose(self) -> None:
        """Mark the lease as lost, and notify its users."""
        self._lost = True
        users, self._users = self._users, {}
        for on_lost in users.values():
            on_lost()

    def finish(self, command: Release | Finish | Revoke) -> asyncio.Task[bool | None]:
        """Propose a command that releases something, in a background task.

        The task retries until it succeeds or the lease ends. It returns True on success, False if
        the cluster had ended the lease early, and None if the lease has ended or will end, possibly
        before the command is applied.
        """
        return self._start(self._repeat(command))

    async def _repeat(self, command: Release | Finish | Revoke) -> bool | None:
        may_be_applied = False
        while self.is_alive:
            try:
                if await self._connection.propose(command):
                    return True
                if not may_be_applied:
                    return False if self._clock() < self._end else None
                # If the lease still exists, only an earlier attempt can have ended the claim.
                return await self._connection.propose(Renew(self.number)) != LEASE_GONE or None
            except (Stopped, TypeError, ValueError, PermissionDenied):
                break  # With an invalid or forbidden name, no claim was made in the first place.
            except RaftError as error:
                may_be_applied = may_be_applied or not isinstance(error, NoLeader)
                await asyncio.sleep(self._ttl / 10)
        return None

    async def _renew(self) -> None:
        """Renew the lease while it has users, and a little longer: the next one may come soon."""
        pause = interval = min(self._ttl / _RENEWALS, _MAX_INTERVAL)
        idle = 0
        try:
            async with asyncio.timeout_at(self._end) as limit:
                while self._users or idle < _RENEWALS:
                    await asyncio.sleep(pause)
                    idle = 0 if self._users else idle + 1
                    started = self._clock()
                    try:
                        if await self._connection.propose(Renew(self.number)) == LEASE_GONE:
                            break
                    except Stopped as error:  # For example, the token was revoked.
                        self.why_lost = f"the lease could not be renewed ({error})"
                        break
                    except Exception:  # noqa: BLE001 - users must be told when the lease ends
                        pause = self._ttl / 10
                        continue
                    # A slow renewal must not shorten the time that is left for the next one.
                    pause = started + interval - self._clock()
                    self.was_renewed = True
                    self._end = started + self._ttl
                    limit.reschedule(self._end)
        except TimeoutError:
            pass
        self.lose()

    def _start(self, work: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
        task = asyncio.create_task(work)
        self._tasks.add(task)  # The event loop refers to tasks only weakly.
        task.add_done_callback(self._tasks.discard)
        return task


class SharedLease:
    """The lease that all of a program's locks and queue items share. It is granted on demand."""

    def __init__(self, connection: MemberConnection, ttl: float) -> None:
        self.connection = connection
        self.ttl = ttl
        self._lease: RenewedLease | None = None
        self._granting: defaultdict[int, asyncio.Lock] = defaultdict(asyncio.Lock)
        """One per process, because a forked child has a different event loop."""

    async def get(self) -> RenewedLease:
        """Return a valid lease, granting a new one if necessary."""
        async with self._granting[os.getpid()]:
            if self._lease is None or not self._lease.is_alive:
                self._lease = await RenewedLease.grant(self.connection, self.ttl)
            return self._lease


class SingleStart:
    """Keeps two tasks from sharing an object: the end of one block would end it for both."""

    _is_starting = False

    @contextmanager
    def alone(self, *, is_held: bool) -> Iterator[None]:
        """Guard the block that acquires the object.

        :raises RuntimeError: the object is already held or being acquired
        """
        if is_held or self._is_starting:
            raise RuntimeError(
                "it is already held or being acquired: create a separate object for each task"
            )
        self._is_starting = True
        try:
            yield
        finally:
            self._is_starting = False


class GuardedBlock:
    """Cancels a task's block when what it relies on is lost, as `asyncio.timeout` does."""

    def __init__(self) -> None:
        self._task: asyncio.Task[object] | None = None
        self._cancelling = 0
        self._is_cancelled = False

    def enter(self) -> None:
        """The current task enters the block."""
        self._task = asyncio.current_task()
        self._cancelling = 0 if self._task is None else self._task.cancelling()
        self._is_cancelled = False

    def cancel(self) -> None:
        """Cancel the block, if a task is in it."""
        if self._task is not None and not self._is_cancelled:
            self._is_cancelled = True
            self._task.cancel()

    def leave(self, error: BaseException | None) -> bool:
        """The task leaves the block. Return whether `error` is only the cancellation from here."""
        task, self._task = self._task, None
        if task is None or not self._is_cancelled:
            return False
        return task.uncancel() <= self._cancelling and isinstance(error, asyncio.CancelledError)
