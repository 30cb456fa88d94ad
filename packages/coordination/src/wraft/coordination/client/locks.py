"""Locks and semaphores."""

from __future__ import annotations

from typing import Self

from wraft.coordination.client.claims import Claim
from wraft.coordination.client.leases import SharedLease
from wraft.coordination.state.commands import Acquire, Release
from wraft.coordination.state.queries import GetToken, Query


class Lock(Claim[int]):
    """A lock, or with a limit above 1 a semaphore: `async with cluster.lock("backup") as lock`.

    Those who wait get it in their order. A program that dies loses it after the lease's time.

    **If this program is paused** for longer, by SIGSTOP or a busy machine, another one gets the
    lock. No lock can prevent that. This program learns it when it continues: its block is cancelled
    and ends with `LockLost`. It may still do something before that. So pass `token` to what the
    lock protects, and let that refuse a token below the highest one that it has seen. For keys of
    this cluster, `Cluster.transaction` does that with `Holds`.
    """

    token: int = 0
    """The fencing token. Each holder has a higher one than all before it."""

    def __init__(
        self, shared: SharedLease, name: str, limit: int, owner: str, *, wait: bool = True
    ) -> None:
        super().__init__(shared, wait=wait)
        self.name = name
        self._limit = limit
        self._owner = owner

    async def acquire(self) -> int:
        """Wait for the lock, and return its token. Nothing is cancelled if it is lost later."""
        self.token = await self._acquire()
        return self.token

    async def release(self) -> None:
        """Give the lock back.

        :raises LockLost: another program may have had it meanwhile
        """
        await self._release()

    async def __aenter__(self) -> Self:
        """Wait for the lock."""
        self.token = await self._enter()
        return self

    def _request(self, lease: int, number: int) -> Acquire:
        return Acquire(self.name, lease, number, self._limit, self._owner)

    def _question(self, lease: int, number: int, revision: int) -> Query[int | None]:
        return GetToken(self.name, lease, number, revision)

    def _end(self, lease: int, number: int, *, done: bool) -> Release:  # noqa: ARG002 - of queues
        return Release(self.name, lease, number)
