"""`Cluster`: all calls of a program."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable
from typing import TYPE_CHECKING, Any, TypeVar

from wraft.coordination.client.claims import Lock, Queue
from wraft.coordination.client.connection import MemberConnection, connect
from wraft.coordination.client.leases import Lease, SharedLease
from wraft.coordination.client.watches import Mirror, Watch
from wraft.coordination.errors import Conflict, LockLost
from wraft.coordination.state.commands import (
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
from wraft.coordination.state.queries import Entries, GetEntries, GetEntry, GetHolders, Holder
from wraft.coordination.state.store import Entry
from wraft.core import NoLeader, OutcomeUnknown, RaftError

if TYPE_CHECKING:  # A program that is no member shall not load the algorithm.
    from wraft.core import Node
T = TypeVar("T")

_CONFLICT = "a condition was false, so nothing was changed: read again, and repeat it"


class Cluster:
    """The calls of a program whose member has the State `Coordination`: `Cluster(member.node)`.

    Use one in the event loop of the member, for as long as the program runs. All calls also raise
    what `Node.propose` and `Node.read` raise, for example `NoLeader`, or `QuotaExceeded` if the
    state is full and the call would make it larger. With a token, they raise `PermissionDenied`
    for a key, prefix, lock or queue beyond its rights.

    :param node: the member, or any other `MemberConnection`
    :param ttl: seconds without a renewal after which this program loses its locks. It must be
        longer than three writes take; otherwise a wait for a lock can end with `NoLeader`
    """

    def __init__(self, node: Node[Any, Any] | MemberConnection, *, ttl: float = 10.0) -> None:
        self._connection = connect(node)
        self._ttl = ttl
        self._shared = SharedLease(self._connection, ttl)

    # --- keys and values --------------------------------------------------------------------------

    async def get(self, key: str) -> str | None:
        """Return the value of a key, or None."""
        return (await self.entry(key)).value

    async def entry(self, key: str) -> Entry:
        """Return a key with its value and revision: None and 0 if it does not exist."""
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

        :param revision: only if the key still has this revision; 0: only if it does not exist
        :param ttl: delete the key after so many seconds, unless it is set again before
        :param lease: delete the key when this lease ends. Excludes `ttl`
        :raises Conflict: it has another revision, or the lease has ended
        """
        number = 0 if lease is None else lease.number
        return _require(await self._connection.propose(Put(key, value, revision, number, ttl)))

    async def delete(self, key: str, *, revision: int | None = None) -> bool:
        """Delete a key. Return whether it existed.

        :param revision: only if the key still has this revision
        :raises Conflict: it has another revision
        """
        if revision == 0:  # The result of `Delete` would not say whether the condition was true.
            await self.transaction(Check(key, 0))
            return False
        deleted = await self._connection.propose(Delete(key, revision)) != CONFLICT
        return deleted if revision is None else bool(_require(deleted))

    async def delete_prefix(self, prefix: str) -> int:
        """Delete all keys that begin with `prefix`. Return how many there were.

        It deletes 1,000 at a time, in their order, so that other calls need not wait.

        :raises OutcomeUnknown: some keys may be deleted and others remain; call it again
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
        """Do all operations, or none. Return the new revision.

        `transaction(Holds(lock.name, lock.token), Put("a", "1"))` writes only if that lock was not
        lost, also after a pause.

        :raises Conflict: a condition is false
        """
        return _require(await self._connection.propose(Transaction(operations)))

    async def propose_many(
        self, writes: Iterable[Put | Delete]
    ) -> list[int | Conflict | RaftError]:
        """Do many writes in their order. Return the new revision or the error of each.

        Unlike in a `transaction`, each succeeds or fails by itself: with `Conflict` if its
        condition is false or the key to delete does not exist, or with `QuotaExceeded`.
        `Node.propose_many` has the guarantees and the limits.
        """
        results = await self._connection.propose_many(tuple(writes))
        return [Conflict(_CONFLICT) if result == CONFLICT else result for result in results]

    async def add(self, key: str, amount: int = 1) -> int:
        """Add to the whole number in a key, 0 if it does not exist. Return the sum.

        :raises CommandFailed: the value is no whole number, or the sum is not within -2**63 and
            2**64 - 1. Nothing was changed
        """
        return await self._connection.propose(Add(key, amount))

    def watch(self, prefix: str = "", *, after: int | None = None) -> Watch:
        """Follow the changes of keys that begin with `prefix`: `async for change in watch`.

        Each comes once and in order, also if the program changes to another member. A deleted key
        has the value None. The cluster keeps about 5,000 to 10,000 changes, or fewer large ones.
        A watch that is further behind raises `Compacted`, unless the changes that are gone were
        of other keys. Of very many keys the cluster remembers only how they begin.

        :param after: start after this revision, for example that of `entries`. The default is now,
            when the loop begins
        """
        return Watch(self._connection, prefix, after)

    def mirror(self, prefix: str = "") -> Mirror:
        """Return a local copy of the keys that begin with `prefix`, which follows all changes.

        For settings that a program reads often: `async with cluster.mirror("settings/") as values`.
        """
        return Mirror(self._connection, prefix)

    def lease(self, ttl: float | None = None) -> Lease:
        """Return a lease for keys that exist while a block runs: `async with cluster.lease()`.

        :param ttl: seconds after which the keys disappear if this program dies
        """
        return Lease(self._connection, self._ttl if ttl is None else ttl)

    # --- locks and queues -------------------------------------------------------------------------

    def lock(self, name: str, *, owner: str | None = None, wait: bool = True) -> Lock:
        """Return a lock for one task: `async with cluster.lock("backup") as lock`.

        :param owner: what `holders` tells others; the default is the id of this member
        :param wait: False: the block raises `TimeoutError` at once if another program has the lock
        """
        return self.semaphore(name, 1, owner=owner, wait=wait)

    def semaphore(
        self, name: str, limit: int, *, owner: str | None = None, wait: bool = True
    ) -> Lock:
        """Return a lock that `limit` tasks can have at the same time.

        All must give the same limit: each counts the holders against its own. So a semaphore does
        not wait for the one holder of a `lock` with its name.
        """
        owner = self._connection.owner if owner is None else owner
        return Lock(self._shared, name, limit, owner, wait=wait)

    async def holders(self, name: str) -> tuple[Holder, ...]:
        """Return who has a lock now."""
        return await self._connection.query(GetHolders(name))

    def queue(self, name: str) -> Queue:
        """Return a queue of work."""
        return Queue(self._shared, name)

    async def lead(
        self, name: str, job: Callable[[Lock], Awaitable[T]], *, owner: str | None = None
    ) -> T:
        """Run a job in one program of the cluster: wait until this one is elected, then run it.

        The leader is who has the lock `name`. If it loses that, its job is cancelled, and it waits
        until it is elected again, also while the cluster has no majority. Returns what the job
        returns, and raises what it raises: a job that shall go on without a majority must catch
        `NoLeader` and `OutcomeUnknown`.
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
                        # A write with its token was refused: another program has the lock.
            except LockLost as error:
                if error.claim is not lock:
                    raise
            except (NoLeader, OutcomeUnknown):
                if is_elected:  # The job has raised it.
                    raise


def _require(revision: int) -> int:
    if revision == CONFLICT:
        raise Conflict(_CONFLICT)
    return revision
