"""Leases that this program renews while it uses them.

The program counts the time of a lease from before it asked for the renewal, the leader from after
it. So the program knows first that a lease may have ended, also without a connection.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine
from itertools import count
from typing import Any, Final, Self, TypeVar

from wraft.coordination.client.connection import MemberConnection
from wraft.coordination.state.commands import LEASE_GONE, Finish, Grant, Release, Renew, Revoke
from wraft.core import RaftError, Stopped

T = TypeVar("T")

_RENEWALS: Final = 3
"""How often a lease is renewed in its time."""


class RenewedLease:
    """One lease. Make it with `grant`."""

    def __init__(self, connection: MemberConnection, number: int, ttl: float, end: float) -> None:
        self.number = number
        self.claims = count(1)
        """The numbers of its claims."""
        self._connection = connection
        self._ttl = ttl
        self._end = end
        self._lost = False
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
        """Whether the lease has certainly not ended yet, by this program's clock."""
        return not self._lost and self._clock() < self._end

    def add_user(self, user: object, on_lost: Callable[[], None]) -> None:
        """Renew the lease at least until `remove_user`. `on_lost` is called if that fails."""
        self._users[user] = on_lost

    def remove_user(self, user: object) -> None:
        """The user needs the lease no more."""
        self._users.pop(user, None)

    def lose(self) -> None:
        """The lease has ended, or may have."""
        self._lost = True
        users, self._users = self._users, {}
        for on_lost in users.values():
            on_lost()

    def finish(self, command: Release | Finish | Revoke) -> asyncio.Task[int | None]:
        """Propose a command that gives something back, in a task that goes on by itself.

        Without a leader it waits until there is one. It returns None if the lease ends before that.
        """
        return self._start(self._repeat(command))

    async def _repeat(self, command: Release | Finish | Revoke) -> int | None:
        while self.is_alive:
            try:
                return await self._connection.propose(command)
            except Stopped:
                break
            except RaftError:
                await asyncio.sleep(self._ttl / 10)
        return None

    async def _renew(self) -> None:
        """Renew the lease while it has users, and a little longer: the next one may come soon."""
        pause = self._ttl / _RENEWALS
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
                    except Stopped:
                        break
                    except RaftError:
                        pause = self._ttl / 10
                        continue
                    pause = self._ttl / _RENEWALS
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
    """The lease of all locks and queue items of a program. It is granted when one needs it."""

    def __init__(self, connection: MemberConnection, ttl: float) -> None:
        self.connection = connection
        self._ttl = ttl
        self._lease: RenewedLease | None = None
        self._granting = asyncio.Lock()

    async def get(self) -> RenewedLease:
        """Return a living lease."""
        async with self._granting:
            if self._lease is None or not self._lease.is_alive:
                self._lease = await RenewedLease.grant(self.connection, self._ttl)
            return self._lease
