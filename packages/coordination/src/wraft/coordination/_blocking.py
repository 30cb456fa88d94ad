"""A blocking version of `Cluster`, for threads and synchronous programs."""

import asyncio
from collections.abc import Callable, Coroutine
from concurrent.futures import Future
from threading import current_thread
from types import TracebackType
from typing import Any, Generic, TypeVar

from wraft.coordination._claims import Claim, Lock, TakenItem
from wraft.coordination._cluster import Cluster
from wraft.coordination._lease import Connection
from wraft.coordination._state import Entry, Holder
from wraft.core import TimedOut

B = TypeVar("B", bound=Claim)
T = TypeVar("T")


class BlockingBlock(Generic[B]):
    """A synchronous context manager for a lock or queue item.

    A thread cannot be cancelled, so the block keeps running if the lock is lost. `is_held` then
    becomes false, and the end of the block raises `LockLost`.
    """

    def __init__(self, block: B, connection: Connection, timeout: float | None = None) -> None:
        self._block = block
        self._connection = connection
        self._timeout = timeout

    def __enter__(self) -> B:
        """Acquire the resource, or raise `TimedOut` if that takes too long."""
        self._block._thread = current_thread()  # noqa: SLF001 - not for users to set
        # A signal handler can raise anything here, during the call or just after it has finished.
        raised: Future[BaseException] = Future()

        async def release() -> None:
            error = raised.result()  # Exit with the error, so that an item is requeued.
            await self._block.__aexit__(type(error), error, None)

        async def acquire() -> None:
            limit = asyncio.timeout(self._timeout)
            try:
                async with limit:
                    await self._block.acquire()
            except TimeoutError:
                if not limit.expired():
                    raise
                raise TimedOut(f"it was not acquired within {self._timeout:g} s") from None
            if raised.done():
                await release()
            else:
                loop = asyncio.get_running_loop()
                raised.add_done_callback(
                    lambda _: asyncio.run_coroutine_threadsafe(release(), loop)
                )

        try:
            self._connection.blocking().call(acquire)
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
        self._connection.blocking().call(lambda: self._block.__aexit__(kind, error, trace))


class BlockingCluster:
    """A blocking `Cluster`, for use in any thread except the member's own.

    It is thread-safe, and takes the same parameters as `Cluster`. Methods that wait for other
    programs take a `timeout` in seconds, after which they raise `TimedOut`. With a timeout of
    0, a lock or an item is taken only if it is available immediately.
    """

    def __init__(self, connection: Connection, *, ttl: float = 10.0) -> None:
        self._connection = connection
        self._cluster = Cluster(self._connection, ttl=ttl)

    def get(self, key: str) -> str | None:
        """See `Cluster.get`."""
        return self._call(lambda: self._cluster.get(key))

    def entry(self, key: str) -> Entry:
        """See `Cluster.entry`."""
        return self._call(lambda: self._cluster.entry(key))

    def entries(self, prefix: str = "") -> list[Entry]:
        """See `Cluster.entries`."""
        return self._call(lambda: self._cluster.entries(prefix))

    def put(
        self, key: str, value: str, *, revision: int | None = None, ttl: float | None = None
    ) -> int:
        """See `Cluster.put`."""
        return self._call(lambda: self._cluster.put(key, value, revision=revision, ttl=ttl))

    def delete(self, key: str, *, revision: int | None = None) -> bool:
        """See `Cluster.delete`."""
        return self._call(lambda: self._cluster.delete(key, revision=revision))

    def delete_prefix(self, prefix: str) -> int:
        """See `Cluster.delete_prefix`."""
        return self._call(lambda: self._cluster.delete_prefix(prefix))

    def lock(
        self, name: str, *, owner: str | None = None, timeout: float | None = None
    ) -> BlockingBlock[Lock]:
        """See `Cluster.lock`: `with cluster.lock("backup") as lock`."""
        lock = self._cluster.lock(name, owner=owner, wait=timeout != 0)
        return BlockingBlock(lock, self._connection, timeout or None)

    def holder(self, name: str) -> Holder | None:
        """See `Cluster.holder`."""
        return self._call(lambda: self._cluster.holder(name))

    def enqueue(self, queue: str, value: str) -> None:
        """See `Queue.put`."""
        self._call(lambda: self._cluster.queue(queue).put(value))

    def take(self, queue: str, *, timeout: float | None = None) -> BlockingBlock[TakenItem]:
        """See `Queue.take`: `with cluster.take("mail") as item`."""
        item = self._cluster.queue(queue).take(wait=timeout != 0)
        return BlockingBlock(item, self._connection, timeout or None)

    def _call(self, start: Callable[[], Coroutine[Any, Any, T]]) -> T:
        return self._connection.blocking().call(start)
