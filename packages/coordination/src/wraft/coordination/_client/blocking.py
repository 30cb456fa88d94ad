"""A blocking version of `Cluster`, for threads and synchronous programs."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from concurrent.futures import Future
from types import TracebackType
from typing import TYPE_CHECKING, Any, Generic, TypeVar

from wraft.coordination._client.claims import Lock, TakenItem
from wraft.coordination._client.cluster import Cluster
from wraft.coordination._client.connection import MemberConnection, connect
from wraft.coordination._client.leases import Lease
from wraft.coordination._state.commands import Operation
from wraft.coordination._state.queries import Entries, Holder
from wraft.coordination._state.store import Entry

if TYPE_CHECKING:  # Clients should not have to import the Raft implementation.
    from wraft.core import Node

B = TypeVar("B", bound=Lock | Lease | TakenItem)


class BlockingBlock(Generic[B]):
    """A synchronous context manager for a lock, lease or queue item.

    A thread cannot be cancelled, so the block keeps running if the lock is lost. `is_held` then
    becomes false, and the end of the block raises `LockLost`.
    """

    def __init__(
        self, block: B, connection: MemberConnection, timeout: float | None = None
    ) -> None:
        self._block = block
        self._connection = connection
        self._timeout = timeout

    def __enter__(self) -> B:
        """Acquire the resource, or raise `TimeoutError` if that takes too long."""
        # A signal handler can raise anything here, during the call or just after it has finished.
        raised: Future[BaseException] = Future()

        async def release() -> None:
            error = raised.result()  # Exit with the error, so that an item is requeued.
            await self._block.__aexit__(type(error), error, None)

        async def acquire() -> None:
            async with asyncio.timeout(self._timeout):
                await self._block.acquire()
            if raised.done():
                await release()
            else:
                loop = asyncio.get_running_loop()
                raised.add_done_callback(
                    lambda _: asyncio.run_coroutine_threadsafe(release(), loop)
                )

        try:
            self._connection.call(acquire)
        except BaseException as error:
            raised.set_result(error)
            raise
        return self._block

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        """Release the resource."""
        self._connection.call(lambda: self._block.__aexit__(kind, error, trace))


class BlockingCluster:
    """A blocking `Cluster`, for use in any thread except the member's own.

    It is thread-safe, and takes the same parameters as `Cluster`. Methods that wait for other
    programs take a `timeout` in seconds, after which they raise `TimeoutError`. With a timeout of
    0, a lock or an item is taken only if it is available immediately.
    """

    def __init__(self, node: Node[Any] | MemberConnection, *, ttl: float = 10.0) -> None:
        self._connection = connect(node)
        self._cluster = Cluster(self._connection, ttl=ttl)

    def get(self, key: str) -> str | None:
        """See `Cluster.get`."""
        return self._connection.call(lambda: self._cluster.get(key))

    def entry(self, key: str) -> Entry:
        """See `Cluster.entry`."""
        return self._connection.call(lambda: self._cluster.entry(key))

    def entries(self, prefix: str = "") -> Entries:
        """See `Cluster.entries`."""
        return self._connection.call(lambda: self._cluster.entries(prefix))

    def put(
        self,
        key: str,
        value: str,
        *,
        revision: int | None = None,
        ttl: float | None = None,
        lease: Lease | None = None,
    ) -> int:
        """See `Cluster.put`."""
        return self._connection.call(
            lambda: self._cluster.put(key, value, revision=revision, ttl=ttl, lease=lease)
        )

    def delete(self, key: str, *, revision: int | None = None) -> bool:
        """See `Cluster.delete`."""
        return self._connection.call(lambda: self._cluster.delete(key, revision=revision))

    def delete_prefix(self, prefix: str) -> int:
        """See `Cluster.delete_prefix`."""
        return self._connection.call(lambda: self._cluster.delete_prefix(prefix))

    def transaction(self, *operations: Operation) -> int:
        """See `Cluster.transaction`."""
        return self._connection.call(lambda: self._cluster.transaction(*operations))

    def add(self, key: str, amount: int = 1) -> int:
        """See `Cluster.add`."""
        return self._connection.call(lambda: self._cluster.add(key, amount))

    def watch(self, prefix: str = "", *, after: int | None = None) -> Iterator[Entry]:
        """See `Cluster.watch`. Iterating blocks until the next change."""
        # Not a generator, which an exception would exhaust: the next loop would end silently.
        return iter(self._cluster.watch(prefix, after=after).wait_in_thread, None)

    def lock(
        self, name: str, *, owner: str | None = None, timeout: float | None = None
    ) -> BlockingBlock[Lock]:
        """See `Cluster.lock`: `with cluster.lock("backup") as lock`."""
        return self.semaphore(name, 1, owner=owner, timeout=timeout)

    def semaphore(
        self, name: str, limit: int, *, owner: str | None = None, timeout: float | None = None
    ) -> BlockingBlock[Lock]:
        """See `Cluster.semaphore`."""
        lock = self._cluster.semaphore(name, limit, owner=owner, wait=timeout != 0)
        return BlockingBlock(lock, self._connection, timeout or None)

    def holders(self, name: str) -> tuple[Holder, ...]:
        """See `Cluster.holders`."""
        return self._connection.call(lambda: self._cluster.holders(name))

    def lease(self, ttl: float | None = None) -> BlockingBlock[Lease]:
        """See `Cluster.lease`: `with cluster.lease() as lease`."""
        return BlockingBlock(self._cluster.lease(ttl), self._connection)

    def enqueue(self, queue: str, value: str) -> None:
        """See `Queue.put`."""
        self._connection.call(lambda: self._cluster.queue(queue).put(value))

    def take(self, queue: str, *, timeout: float | None = None) -> BlockingBlock[TakenItem]:
        """See `Queue.take`: `with cluster.take("mail") as item`."""
        item = self._cluster.queue(queue).take(wait=timeout != 0)
        return BlockingBlock(item, self._connection, timeout or None)
