"""Keys that exist as long as a block of a program runs."""

from __future__ import annotations

import asyncio
from types import TracebackType
from typing import Self

from wraft.coordination.client.connection import MemberConnection
from wraft.coordination.client.guarded_block import GuardedBlock
from wraft.coordination.client.leases import RenewedLease
from wraft.coordination.errors import LeaseLost
from wraft.coordination.state.commands import LEASE_GONE, Revoke


class Lease:
    """Deletes its keys when a block ends, or some time after its program has died.

    ::

        async with cluster.lease() as lease:
            await cluster.put("servers/web1", "10.0.0.7", lease=lease)

    If the program is paused for longer than `ttl`, the keys are gone when it continues: then the
    block is cancelled, and ends with `LeaseLost`.
    """

    def __init__(self, connection: MemberConnection, ttl: float) -> None:
        self._connection = connection
        self._ttl = ttl
        self._lease: RenewedLease | None = None
        self._block = GuardedBlock()

    @property
    def number(self) -> int:
        """What commands call it."""
        if self._lease is None:
            raise RuntimeError("use the lease in its block")
        return self._lease.number

    async def acquire(self) -> None:
        """Start the lease. Nothing is cancelled if it is lost later."""
        self._lease = await RenewedLease.grant(self._connection, self._ttl)
        self._lease.add_user(self, self._block.cancel)

    async def release(self) -> None:
        """Delete the keys.

        :raises LeaseLost: they were deleted before
        """
        lease, self._lease = self._lease, None
        if lease is not None:
            lease.remove_user(self)
            was_alive = lease.is_alive
            ended = lease.finish(Revoke(lease.number))
            if await asyncio.shield(ended) == LEASE_GONE or not was_alive:
                raise LeaseLost("the lease was not renewed in time: its keys were deleted")

    async def __aenter__(self) -> Self:
        """Start the lease."""
        await self.acquire()
        self._block.enter()
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        """Delete the keys."""
        is_lost = self._block.leave(error)
        try:
            await self.release()
        except LeaseLost:
            if error is None or is_lost:
                raise
