"""`Cluster`, the main API of this package."""

import asyncio
import os
import socket
from collections.abc import Awaitable, Callable
from math import inf
from typing import Final, TypeVar

from wraft.coordination._claims import Lock, Queue
from wraft.coordination._errors import Conflict, LockLost
from wraft.coordination._lease import Connection
from wraft.coordination._state import MAX_DELETED, Coordination, Entry, Holder
from wraft.core import InvalidConfig, NoLeader, OutcomeUnknown, Overloaded, RaftError

T = TypeVar("T")

_OVERLOAD_PAUSE: Final = 0.5


class Cluster:
    """Keys, locks and queues of a `Coordination` State: `Cluster(client)`, `Cluster(member.node)`.

    Use it in the event loop of its client or member. All methods can raise the errors of `propose`
    and `read`, such as `NoLeader`, or `QuotaExceeded` if the state is full and the call would grow
    it. A client's token needs the rights to read and to propose to wait for a lock or item.

    :param connection: a `wraft.node.Client`, or a member's node
    :param ttl: seconds without a renewal after which this program loses its locks. It must be
        longer than three writes take, or waiting for a lock can fail with `NoLeader`
    """

    def __init__(self, connection: Connection, *, ttl: float = 10.0) -> None:
        if not hasattr(connection, "propose"):
            given = type(connection).__name__
            raise InvalidConfig(f"connection is a {given}, but must be a Client or `member.node`")
        if not (type(ttl) in (int, float) and 0 < ttl < inf):
            raise InvalidConfig(f"ttl is {ttl!r}, but must be above 0 seconds")
        self._connection = connection
        self._ttl = ttl

    # --- keys and values --------------------------------------------------------------------------

    async def get(self, key: str) -> str | None:
        """Return the value of a key, or None if it does not exist."""
        return (await self.entry(key)).value

    async def entry(self, key: str) -> Entry:
        """Return a key with its value and revision, which are None and 0 if it does not exist."""
        return await self._connection.read(Coordination.entry(key))

    async def entries(self, prefix: str = "") -> list[Entry]:
        """Return all keys that begin with `prefix`, in order, from one consistent state.

        :raises TooLarge: a client's result would exceed 16 MiB or about 125,000 keys
        """
        return await self._connection.read(Coordination.entries(prefix))

    async def put(
        self, key: str, value: str, *, revision: int | None = None, ttl: float | None = None
    ) -> int:
        """Set a key, and return its new revision.

        :param revision: write only if the key still has this revision, or with 0, only if it does
            not exist
        :param ttl: delete the key after this many seconds, unless it is set again first. The time
            starts again whenever the cluster has a new leader
        :raises Conflict: the key has a different revision
        :raises Refused: the key exceeds 32,000 bytes, `ttl` is not above 0, or 100,000 other keys
            have a `ttl`
        :raises TooLarge: the key and the value exceed about 256 KiB
        """
        written = await self._connection.propose(Coordination.put(key, value, revision, ttl))
        if not written:
            raise _conflict(key)
        return written

    async def delete(self, key: str, *, revision: int | None = None) -> bool:
        """Delete a key, and return whether it existed.

        :param revision: delete the key only if it still has this revision
        :raises Conflict: the key has a different revision
        """
        existed = await self._connection.propose(Coordination.delete(key, revision))
        if existed is None:
            raise _conflict(key)
        return existed

    async def delete_prefix(self, prefix: str) -> int:
        """Delete all keys that begin with `prefix`, and return how many there were.

        This is not atomic: keys are deleted in order, 1,000 at a time, so that other calls are not
        blocked.

        :raises OutcomeUnknown: only some of the keys may have been deleted. Call it again
        """
        total = 0
        deleted = MAX_DELETED
        while deleted == MAX_DELETED:
            try:
                deleted = await self._connection.propose(Coordination.delete_prefix(prefix))
            except RaftError as error:
                if not total:
                    raise
                raise OutcomeUnknown(f"{total} keys were deleted, but more may remain") from error
            total += deleted
        return total

    # --- locks and queues -------------------------------------------------------------------------

    def lock(self, name: str, *, owner: str | None = None, wait: bool = True) -> Lock:
        """Return a lock: `async with cluster.lock("backup") as lock`. Each task needs its own.

        :param owner: the name that `holder` reports. Defaults to "host:process id"
        :param wait: if false, raise `TimedOut` instead of waiting when the lock is held
        """
        if owner is None:
            owner = f"{socket.gethostname()}:{os.getpid()}"
        return Lock(self._connection, name, ttl=self._ttl, wait=wait, owner=owner)

    async def holder(self, name: str) -> Holder | None:
        """Return the current holder of a lock, or None if it is free."""
        return await self._connection.read(Coordination.holder(name))

    def queue(self, name: str) -> Queue:
        """Return the work queue with this name."""
        return Queue(self._connection, name, self._ttl)

    async def lead(
        self, name: str, job: Callable[[Lock], Awaitable[T]], *, owner: str | None = None
    ) -> T:
        """Wait until this program is elected leader, then run `job` and return its result.

        The leader is the holder of the lock `name`. If this program loses the lock, the job is
        cancelled, and is started again once the program is re-elected. Waiting continues even while
        the cluster has no majority. Exceptions from the job propagate, so a job that should survive
        the loss of a majority must catch `NoLeader` and `OutcomeUnknown`, as well as `LockLost`
        around its own locks and queue items.
        """
        while True:
            lock = self.lock(name, owner=owner)
            is_elected = False
            try:
                async with lock:
                    is_elected = True
                    try:
                        return await job(lock)
                    except Conflict:
                        if lock.is_held:
                            raise
                        # The next leader may have written that key, so wait for another turn.
            except LockLost as error:
                if error.claim is not lock:
                    raise
            except NoLeader, OutcomeUnknown:
                if is_elected:  # The job raised it.
                    raise
            except Overloaded:
                if is_elected:
                    raise
                await asyncio.sleep(_OVERLOAD_PAUSE)


def _conflict(key: str) -> Conflict:
    return Conflict(f"{key!r} has a different revision, so nothing was changed: read it and retry")
