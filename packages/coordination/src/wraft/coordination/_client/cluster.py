"""`Cluster`, the main API of this package."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING, Any, TypeVar

from wraft.coordination._client.claims import Lock, Queue
from wraft.coordination._client.connection import MemberConnection, connect
from wraft.coordination._client.leases import Lease, SharedLease
from wraft.coordination._client.watches import Watch
from wraft.coordination._errors import Conflict, LockLost
from wraft.coordination._state.commands import (
    CONFLICT,
    MAX_DELETED,
    Add,
    Check,
    Delete,
    DeletePrefix,
    Operation,
    Put,
    Transaction,
)
from wraft.coordination._state.queries import Entries, GetEntries, GetEntry, GetHolders, Holder
from wraft.coordination._state.store import Entry
from wraft.core import NoLeader, OutcomeUnknown, RaftError

if TYPE_CHECKING:  # Clients should not have to import the Raft implementation.
    from wraft.core import Node
T = TypeVar("T")


class Cluster:
    """Keys, locks and queues of a `Coordination` State: `Cluster(client)`, `Cluster(member.node)`.

    Create one instance for the lifetime of the program, and use it in the event loop of its client
    or member. All methods can raise the errors of `Node.propose` and `Node.read`, such as
    `NoLeader`, or `QuotaExceeded` if the state is full and the call would grow it. They raise
    `PermissionDenied` if the client's token does not cover the key, prefix, lock or queue.

    :param node: a member's node, or a `MemberConnection` such as `wraft.node.Client`
    :param ttl: seconds without a renewal after which this program loses its locks. It must be
        longer than three writes take, or waiting for a lock can fail with `NoLeader`
    """

    def __init__(self, node: Node[Any] | MemberConnection, *, ttl: float = 10.0) -> None:
        self._connection = connect(node)
        self._ttl = ttl
        self._shared = SharedLease(self._connection, ttl)

    # --- keys and values --------------------------------------------------------------------------

    async def get(self, key: str) -> str | None:
        """Return the value of a key, or None if it does not exist."""
        return (await self.entry(key)).value

    async def entry(self, key: str) -> Entry:
        """Return a key with its value and revision, which are None and 0 if it does not exist."""
        return await self._connection.query(GetEntry(key))

    async def entries(self, prefix: str = "") -> Entries:
        """Return all keys that begin with `prefix`, and the revision at which they were read.

        :raises TooLarge: there are more than 100,000
        """
        return await self._connection.query(GetEntries(prefix))

    async def put(
        self,
        key: str,
        value: str,
        *,
        revision: int | None = None,
        ttl: float | None = None,
        lease: Lease | None = None,
    ) -> int:
        """Set a key, and return its new revision.

        :param revision: write only if the key still has this revision, or with 0, only if it does
            not exist
        :param ttl: delete the key after this many seconds, unless it is set again first
        :param lease: delete the key when this lease ends. Cannot be combined with `ttl`
        :raises Conflict: the key has a different revision, or the lease has ended
        """
        number = 0 if lease is None else lease.number
        return _require(await self._connection.propose(Put(key, value, revision, number, ttl)))

    async def delete(self, key: str, *, revision: int | None = None) -> bool:
        """Delete a key, and return whether it existed.

        :param revision: delete the key only if it still has this revision
        :raises Conflict: the key has a different revision
        """
        if revision == 0:  # The result of `Delete` would not say whether the condition was true.
            await self.transaction(Check(key, 0))
            return False
        deleted = await self._connection.propose(Delete(key, revision)) != CONFLICT
        return deleted if revision is None else bool(_require(deleted))

    async def delete_prefix(self, prefix: str) -> int:
        """Delete all keys that begin with `prefix`, and return how many there were.

        This is not atomic: keys are deleted in order, 1,000 at a time, so that other calls are not
        blocked.

        :raises OutcomeUnknown: only some of the keys may have been deleted. Call it again
        """
        total, deleted = 0, MAX_DELETED
        while deleted == MAX_DELETED:
            try:
                deleted = await self._connection.propose(DeletePrefix(prefix))
            except RaftError as error:
                if not total:
                    raise
                raise OutcomeUnknown(f"{total} keys were deleted, but more may remain") from error
            total += deleted
        return total

    async def transaction(self, *operations: Operation) -> int:
        """Apply all operations atomically, and return the new revision.

        `transaction(Holds(lock.name, lock.token), Put("a", "1"))` writes only if the lock is still
        held, even if this program has been paused.

        :raises Conflict: a condition is false
        """
        return _require(await self._connection.propose(Transaction(operations)))

    async def add(self, key: str, amount: int = 1) -> int:
        """Atomically add to the integer in a key, and return the sum. A missing key counts as 0.

        :raises CommandFailed: the value is not an integer, or the sum is not between -2**63 and
            2**64 - 1. Nothing was changed
        """
        return await self._connection.propose(Add(key, amount))

    def watch(self, prefix: str = "", *, after: int | None = None) -> Watch:
        """Watch the keys that begin with `prefix`: `async for change in cluster.watch("jobs/")`.

        Each change is delivered once and in order, even after a failover to another member. A
        deleted key has the value None.

        The cluster retains the last 5,000 to 10,000 changes, or fewer if they are large. A watch
        that falls further behind raises `Compacted`, unless the discarded changes affected only
        other keys. With very many keys, the cluster tracks discarded changes by prefix, so similar
        keys can also cause `Compacted`.

        :param after: start after this revision, such as the one returned by `entries`. By default,
            the watch starts when iteration begins
        """
        return Watch(self._connection, prefix, after)

    def lease(self, ttl: float | None = None) -> Lease:
        """Return a lease for keys that exist while a block runs: `async with cluster.lease()`.

        :param ttl: seconds after which the keys disappear if this program dies
        """
        return Lease(self._connection, self._ttl if ttl is None else ttl)

    # --- locks and queues -------------------------------------------------------------------------

    def lock(self, name: str, *, owner: str | None = None, wait: bool = True) -> Lock:
        """Return a lock: `async with cluster.lock("backup") as lock`. Each task needs its own.

        :param owner: the name that `holders` reports. Defaults to the member's id or the client's
            `owner`
        :param wait: if false, raise `TimeoutError` instead of waiting when the lock is held
        """
        return self.semaphore(name, 1, owner=owner, wait=wait)

    def semaphore(
        self, name: str, limit: int, *, owner: str | None = None, wait: bool = True
    ) -> Lock:
        """Return a lock that up to `limit` tasks can hold at the same time.

        All users must pass the same limit, because each compares the number of holders with its
        own. In particular, a semaphore does not wait for the holder of a `lock` with the same name.
        """
        owner = self._connection.owner if owner is None else owner
        return Lock(self._shared, name, limit, owner, wait=wait)

    async def holders(self, name: str) -> tuple[Holder, ...]:
        """Return the current holders of a lock."""
        return await self._connection.query(GetHolders(name))

    def queue(self, name: str) -> Queue:
        """Return the work queue with this name."""
        return Queue(self._shared, name)

    async def lead(
        self, name: str, job: Callable[[Lock], Awaitable[T]], *, owner: str | None = None
    ) -> T:
        """Wait until this program is elected leader, then run `job` and return its result.

        The leader is the holder of the lock `name`. If this program loses the lock, the job is
        cancelled, and is started again once the program is re-elected. Waiting continues even while
        the cluster has no majority. Exceptions from the job propagate, so a job that should survive
        the loss of a majority must catch `NoLeader` and `OutcomeUnknown`.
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
                        # A write with its token was rejected: another program holds the lock.
            except LockLost as error:
                if error.claim is not lock:
                    raise
            except (NoLeader, OutcomeUnknown):
                if is_elected:  # The job raised it.
                    raise


def _require(revision: int) -> int:
    if revision == CONFLICT:
        raise Conflict("a condition was false, so nothing was changed: read again and retry")
    return revision
