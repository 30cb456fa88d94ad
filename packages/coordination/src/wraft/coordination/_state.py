"""`Coordination`, the replicated State with keys, locks and queues.

A program asks for a lock or a queue item with a *claim*, which waits in line until it is granted.
Each claim has a lease: a timer that releases it unless the program renews it in time.

Ordinary outcomes, such as a failed compare-and-swap, are results. Raising an exception would make
every member roll the state back.
"""

from bisect import bisect_left, bisect_right, insort
from heapq import heappop, heappush
from math import inf
from typing import Annotated, Any, Final, Literal, TypeAlias

from msgspec import Meta, Struct

from wraft.core import Context, Refused, command, query

# All members must apply the log identically, so an existing cluster cannot change these limits.

MAX_KEY_BYTES: Final = 32_000
"""A longer key would not fit in a client's query."""
MAX_DELETED: Final = 1000
"""The most keys that one command deletes, so that it does not delay other commands."""
MAX_EXPIRING_KEYS: Final = 100_000
"""The number of timers in a State is limited, and this leaves some for leases."""
MAX_WITHDRAWN: Final = 1000
"""The length of `Coordination.withdrawn`. A claim that is even later lasts for one lease."""
CLAIMS_RESERVE: Final = 2 * 2**20
"""The bytes that claims may use even at the quota, so that locks work and queues can be drained."""
_ENTRY_OVERHEAD: Final = 32
_TIMER_OVERHEAD: Final = 128

ClaimId: TypeAlias = Annotated[str, Meta(max_length=32)]
"""The program chooses it, so that it can release a claim whose command got no answer."""
Kind: TypeAlias = Literal["lock", "queue"]
Item: TypeAlias = tuple[int, str, int]
"""The revision that gives its position in the queue, its value, and its failed attempts."""
Line: TypeAlias = dict[str, None]
"""Ids of claims, oldest first. Unlike a set, a dict has the same order on every member."""


class Entry(Struct, frozen=True, array_like=True, gc=False):
    """A key with its value and the revision of its latest change, or None and 0 if it is absent."""

    key: str
    value: str | None = None
    revision: int = 0


class Holder(Struct, frozen=True):
    """The owner who holds a lock, and their fencing token."""

    owner: str
    token: int


class Grant(Struct, frozen=True):
    """What a claim has received: a fencing token, and from a queue also an item."""

    token: int
    value: str = ""
    attempts: int = 0
    """How often the item has been delivered, including this time."""


Progress: TypeAlias = Grant | Literal["waiting", "gone"]


class ClaimRecord(Struct):
    """A claim to the lock `name`, or to the next item of the queue `name`."""

    kind: Kind
    name: str
    owner: str
    ttl: float
    timer: int
    token: int = 0
    """The revision at which it was granted, or 0 while it waits."""
    item: Item | None = None

    @property
    def size(self) -> int:
        return 2 * _size(self.name) + _size(self.owner) + 2 * _TIMER_OVERHEAD


class Coordination(Struct):
    """A replicated key/value store with locks and queues. Use it through `Cluster`."""

    revision: int = 0
    """Numbers writes, items and fencing tokens. It jumps ahead after a restore."""
    values: dict[str, str] = {}
    revisions: dict[str, int] = {}
    sorted_keys: list[str] = []
    """The index for listing keys by prefix."""
    expiries: dict[str, int] = {}
    """The timer of each key that has a `ttl`."""
    claims: dict[str, ClaimRecord] = {}
    withdrawn: Line = {}
    """Claims that were unknown when they were released. Their command may still be in flight."""
    locks: dict[str, Line] = {}
    """The claims to each lock. The first one holds it."""
    workers: dict[str, Line] = {}
    """The claims that wait for an item of each queue."""
    queues: dict[str, list[Item]] = {}
    """The available items, as heaps, so that one which nobody has tried can regain its position."""
    data_bytes: int = 0
    claim_bytes: int = 0

    # --- keys -------------------------------------------------------------------------------------

    @command
    def put(
        self,
        context: Context,
        key: str,
        value: str,
        revision: int | None = None,
        ttl: float | None = None,
    ) -> int:
        """Set a key and return its new revision, or return 0 if it does not have `revision`."""
        if not self._has_revision(key, revision):
            return 0
        self._cancel_expiry(context, key)
        if ttl is not None:
            self._set_expiry(context, key, ttl)
        if key not in self.values:
            if _size(key) > MAX_KEY_BYTES:
                raise Refused(f"the key has {_size(key):,} bytes, the limit is {MAX_KEY_BYTES:,}")
            insort(self.sorted_keys, key)
        self.data_bytes += self._growth(key, value)
        self.values[key] = value
        self.revisions[key] = self._next_revision()
        return self.revision

    @command
    def delete(self, context: Context, key: str, revision: int | None = None) -> bool | None:
        """Delete a key and return whether it existed, or None if it does not have `revision`."""
        if not self._has_revision(key, revision):
            return None
        if key not in self.values:
            return False
        position = bisect_left(self.sorted_keys, key)
        self._delete_range(context, position, position + 1)
        return True

    @command
    def delete_prefix(self, context: Context, prefix: str) -> int:
        """Delete the first 1,000 keys that begin with `prefix`, and return how many there were."""
        start, stop = self._range_of(prefix)
        count = min(stop - start, MAX_DELETED)
        self._delete_range(context, start, start + count)
        return count

    @query
    def entry(self, key: str) -> Entry:
        """Return a key with its value and revision."""
        return Entry(key, self.values.get(key), self.revisions.get(key, 0))

    @query
    def entries(self, prefix: str = "") -> list[Entry]:
        """Return the keys that begin with `prefix`, in order."""
        start, stop = self._range_of(prefix)
        keys = self.sorted_keys[start:stop]
        return [Entry(key, self.values[key], self.revisions[key]) for key in keys]

    def _next_revision(self) -> int:
        self.revision += 1
        return self.revision

    def _has_revision(self, key: str, revision: int | None) -> bool:
        return revision is None or revision == self.revisions.get(key, 0)

    def _range_of(self, prefix: str) -> tuple[int, int]:
        start = bisect_left(self.sorted_keys, prefix)
        stop = bisect_right(self.sorted_keys, prefix, key=lambda key: key[: len(prefix)])
        return start, stop

    def _delete_range(self, context: Context, start: int, stop: int) -> None:
        for key in self.sorted_keys[start:stop]:
            self._cancel_expiry(context, key)
            self.data_bytes -= _entry_size(key, self.values.pop(key))
            del self.revisions[key]
        del self.sorted_keys[start:stop]

    def _set_expiry(self, context: Context, key: str, ttl: float) -> None:
        _check_ttl(ttl)
        if len(self.expiries) >= MAX_EXPIRING_KEYS:
            raise Refused(f"{MAX_EXPIRING_KEYS:,} keys already have a ttl: delete some")
        self.expiries[key] = context.call_later(ttl, Coordination.delete, key)
        self.data_bytes += _expiry_size(key)

    def _cancel_expiry(self, context: Context, key: str) -> None:
        if key in self.expiries:
            context.cancel(self.expiries.pop(key))
            self.data_bytes -= _expiry_size(key)

    # --- locks and queues -------------------------------------------------------------------------

    @command
    def enqueue(self, _context: Context, queue: str, value: str) -> None:
        """Append an item to a queue."""
        heappush(self.queues.setdefault(queue, []), (self._next_revision(), value, 0))
        self.data_bytes += _item_size(queue, value)
        self._grant_item(queue)

    @command
    def claim(
        self,
        context: Context,
        claim_id: ClaimId,
        kind: Kind,
        name: str,
        *,
        ttl: float,
        owner: str = "",
        wait: bool = True,
    ) -> Progress:
        """Claim a lock or a queue's next item. Without `wait`, do so only if it is available."""
        _check_ttl(ttl)
        is_available = name not in self.locks if kind == "lock" else name in self.queues
        is_new = claim_id not in self.claims and claim_id not in self.withdrawn
        if is_new and (is_available or wait):
            timer = context.call_later(ttl, Coordination.release, claim_id)
            claim = self.claims[claim_id] = ClaimRecord(kind, name, owner, ttl, timer)
            self.claim_bytes += claim.size
            if kind == "lock":
                self.locks.setdefault(name, {})[claim_id] = None
                self._grant_lock(name)
            else:
                self.workers.setdefault(name, {})[claim_id] = None
                self._grant_item(name)
        return self.progress(claim_id)

    @command
    def renew(self, context: Context, claim_id: ClaimId) -> bool:
        """Restart a claim's lease, and return whether the claim still exists."""
        claim = self.claims.get(claim_id)
        if claim is None:
            return False
        context.cancel(claim.timer)
        claim.timer = context.call_later(claim.ttl, Coordination.release, claim_id)
        return True

    @command
    def finish(self, _context: Context, claim_id: ClaimId) -> bool:
        """Remove a claim's item permanently, and return whether the claim still exists.

        The claim stays until `release`, so a worker that got no answer can repeat this command to
        learn whether its item was removed or has returned to the queue.
        """
        claim = self.claims.get(claim_id)
        if claim is None:
            return False
        if claim.item is not None:
            self.data_bytes -= _item_size(claim.name, claim.item[1])
            claim.item = None
        return True

    @command
    def release(self, context: Context, claim_id: ClaimId, *, was_used: bool = True) -> bool:
        """End a claim, and return whether it existed.

        An unfinished item goes to the end of its queue, so that it cannot starve the others.

        :param was_used: False if no worker has seen the item, which then keeps its position
        """
        claim = self.claims.pop(claim_id, None)
        if claim is None:
            self.withdrawn[claim_id] = None
            if len(self.withdrawn) > MAX_WITHDRAWN:
                del self.withdrawn[_first(self.withdrawn)]
            return False
        context.cancel(claim.timer)
        self.claim_bytes -= claim.size
        if claim.kind == "lock":
            _leave(self.locks, claim.name, claim_id)
            self._grant_lock(claim.name)
        elif claim.token:
            self._return_item(claim, has_failed=was_used)
            self._grant_item(claim.name)
        else:
            _leave(self.workers, claim.name, claim_id)
        return True

    @query
    def progress(self, claim_id: str) -> Progress:
        """Return what has become of a claim."""
        claim = self.claims.get(claim_id)
        if claim is None:
            return "gone"
        if not claim.token:
            return "waiting"
        if claim.item is None:
            return Grant(claim.token)
        _, value, failures = claim.item
        return Grant(claim.token, value, failures + 1)

    @query
    def holder(self, name: str) -> Holder | None:
        """Return the holder of a lock, or None if it is free."""
        if name not in self.locks:
            return None
        claim = self.claims[_first(self.locks[name])]
        return Holder(claim.owner, claim.token)

    def _grant_lock(self, name: str) -> None:
        if name in self.locks:
            claim = self.claims[_first(self.locks[name])]
            if not claim.token:
                claim.token = self._next_revision()

    def _grant_item(self, queue: str) -> None:
        if queue in self.queues and queue in self.workers:
            claim_id = _first(self.workers[queue])
            _leave(self.workers, queue, claim_id)
            claim = self.claims[claim_id]
            claim.token = self._next_revision()
            claim.item = heappop(self.queues[queue])
            if not self.queues[queue]:
                del self.queues[queue]

    def _return_item(self, claim: ClaimRecord, *, has_failed: bool) -> None:
        if claim.item is None:
            return
        _, value, failures = item = claim.item
        if has_failed:
            item = self._next_revision(), value, failures + 1
        heappush(self.queues.setdefault(claim.name, []), item)

    # --- restores and the quota -------------------------------------------------------------------

    def on_forced_recovery(self, forced_at: int) -> None:
        """Skip the revisions and fencing tokens that a restore may have lost.

        All claims end, because programs may hold claims that were lost, or may have released claims
        that still exist here. Their timers then find nothing to release.
        """
        self.revision = max(self.revision, forced_at)
        for claim in self.claims.values():
            self._return_item(claim, has_failed=False)
        self.claims.clear()
        self.locks.clear()
        self.workers.clear()
        self.claim_bytes = 0

    def state_size(self) -> int:
        """Return the bytes that count toward the quota. See `SizedState`."""
        return self.data_bytes + self.claim_bytes

    def grows_with(self, call: Any) -> bool:
        """Whether to refuse a command at the quota. A `ttl` is allowed, since it frees space."""
        match type(call).__name__:
            case "put":
                return self._growth(call.key, call.value) > 0
            case "enqueue":
                return True
            case "claim":
                return self.claim_bytes >= CLAIMS_RESERVE
            case _:
                return False

    def _growth(self, key: str, value: str) -> int:
        old = self.values.get(key)
        return _entry_size(key, value) if old is None else _size(value) - _size(old)


def _check_ttl(ttl: float) -> None:
    if not 0 < ttl < inf:
        raise Refused(f"ttl is {ttl}, but must be above 0 seconds")


def _first(line: Line) -> str:
    return next(iter(line))


def _leave(lines: dict[str, Line], name: str, claim_id: str) -> None:
    del lines[name][claim_id]
    if not lines[name]:
        del lines[name]


def _size(text: str) -> int:
    return len(text.encode())


def _entry_size(key: str, value: str) -> int:
    return 3 * _size(key) + _size(value) + _ENTRY_OVERHEAD  # Three fields contain the key.


def _expiry_size(key: str) -> int:
    return 2 * _size(key) + _TIMER_OVERHEAD


def _item_size(queue: str, value: str) -> int:
    return _size(queue) + _size(value) + _ENTRY_OVERHEAD
