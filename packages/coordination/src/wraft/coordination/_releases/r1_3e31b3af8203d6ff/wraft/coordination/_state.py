# Written by `wraft release`. Commit this file and do not edit it: stored data depends on it.
# ruff: noqa
# ruff: noqa: PGH004
# fmt: off
# isort: skip_file
# mypy: ignore-errors
from bisect import bisect_left
from bisect import bisect_right
from bisect import insort
from heapq import heappop
from heapq import heappush
from math import inf
from typing import Annotated
from typing import Any
from typing import Final
from typing import Literal
from typing import TypeAlias
from msgspec import Meta
from msgspec import Struct
from wraft.core import Context
from wraft.core import Refused
from wraft.core import command
from wraft.core import query
MAX_KEY_BYTES: Final = 32000
MAX_DELETED: Final = 1000
MAX_EXPIRING_KEYS: Final = 100000
MAX_WITHDRAWN: Final = 1000
CLAIMS_RESERVE: Final = 2 * 2 ** 20
_ENTRY_OVERHEAD: Final = 32
_TIMER_OVERHEAD: Final = 128
ClaimId: TypeAlias = Annotated[str, Meta(max_length=32)]
Kind: TypeAlias = Literal['lock', 'queue']
Item: TypeAlias = tuple[int, str, int]
Line: TypeAlias = dict[str, None]

class Entry(Struct, frozen=True, array_like=True, gc=False):
    key: str
    value: str | None = None
    revision: int = 0

class Holder(Struct, frozen=True):
    owner: str
    token: int

class Grant(Struct, frozen=True):
    token: int
    value: str = ''
    attempts: int = 0
Progress: TypeAlias = Grant | Literal['waiting', 'gone']

class ClaimRecord(Struct):
    kind: Kind
    name: str
    owner: str
    ttl: float
    timer: int
    token: int = 0
    item: Item | None = None

    @property
    def size(self) -> int:
        return 2 * _size(self.name) + _size(self.owner) + 2 * _TIMER_OVERHEAD

class Coordination(Struct):
    revision: int = 0
    values: dict[str, str] = {}
    revisions: dict[str, int] = {}
    sorted_keys: list[str] = []
    expiries: dict[str, int] = {}
    claims: dict[str, ClaimRecord] = {}
    withdrawn: Line = {}
    locks: dict[str, Line] = {}
    workers: dict[str, Line] = {}
    queues: dict[str, list[Item]] = {}
    data_bytes: int = 0
    claim_bytes: int = 0

    @command
    def put(self, context: Context, key: str, value: str, revision: int | None=None, ttl: float | None=None) -> int:
        if not self._has_revision(key, revision):
            return 0
        self._cancel_expiry(context, key)
        if ttl is not None:
            self._set_expiry(context, key, ttl)
        if key not in self.values:
            if _size(key) > MAX_KEY_BYTES:
                raise Refused(f'the key has {_size(key):,} bytes, the limit is {MAX_KEY_BYTES:,}')
            insort(self.sorted_keys, key)
        self.data_bytes += self._growth(key, value)
        self.values[key] = value
        self.revisions[key] = self._next_revision()
        return self.revision

    @command
    def delete(self, context: Context, key: str, revision: int | None=None) -> bool | None:
        if not self._has_revision(key, revision):
            return None
        if key not in self.values:
            return False
        position = bisect_left(self.sorted_keys, key)
        self._delete_range(context, position, position + 1)
        return True

    @command
    def delete_prefix(self, context: Context, prefix: str) -> int:
        start, stop = self._range_of(prefix)
        count = min(stop - start, MAX_DELETED)
        self._delete_range(context, start, start + count)
        return count

    @query
    def entry(self, key: str) -> Entry:
        return Entry(key, self.values.get(key), self.revisions.get(key, 0))

    @query
    def entries(self, prefix: str='') -> list[Entry]:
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
        stop = bisect_right(self.sorted_keys, prefix, key=lambda key: key[:len(prefix)])
        return (start, stop)

    def _delete_range(self, context: Context, start: int, stop: int) -> None:
        for key in self.sorted_keys[start:stop]:
            self._cancel_expiry(context, key)
            self.data_bytes -= _entry_size(key, self.values.pop(key))
            del self.revisions[key]
        del self.sorted_keys[start:stop]

    def _set_expiry(self, context: Context, key: str, ttl: float) -> None:
        _check_ttl(ttl)
        if len(self.expiries) >= MAX_EXPIRING_KEYS:
            raise Refused(f'{MAX_EXPIRING_KEYS:,} keys already have a ttl: delete some')
        self.expiries[key] = context.call_later(ttl, Coordination.delete, key)
        self.data_bytes += _expiry_size(key)

    def _cancel_expiry(self, context: Context, key: str) -> None:
        if key in self.expiries:
            context.cancel(self.expiries.pop(key))
            self.data_bytes -= _expiry_size(key)

    @command
    def enqueue(self, _context: Context, queue: str, value: str) -> None:
        heappush(self.queues.setdefault(queue, []), (self._next_revision(), value, 0))
        self.data_bytes += _item_size(queue, value)
        self._grant_item(queue)

    @command
    def claim(self, context: Context, claim_id: ClaimId, kind: Kind, name: str, *, ttl: float, owner: str='', wait: bool=True) -> Progress:
        _check_ttl(ttl)
        is_available = name not in self.locks if kind == 'lock' else name in self.queues
        is_new = claim_id not in self.claims and claim_id not in self.withdrawn
        if is_new and (is_available or wait):
            timer = context.call_later(ttl, Coordination.release, claim_id)
            claim = self.claims[claim_id] = ClaimRecord(kind, name, owner, ttl, timer)
            self.claim_bytes += claim.size
            if kind == 'lock':
                self.locks.setdefault(name, {})[claim_id] = None
                self._grant_lock(name)
            else:
                self.workers.setdefault(name, {})[claim_id] = None
                self._grant_item(name)
        return self.progress(claim_id)

    @command
    def renew(self, context: Context, claim_id: ClaimId) -> bool:
        claim = self.claims.get(claim_id)
        if claim is None:
            return False
        context.cancel(claim.timer)
        claim.timer = context.call_later(claim.ttl, Coordination.release, claim_id)
        return True

    @command
    def finish(self, _context: Context, claim_id: ClaimId) -> bool:
        claim = self.claims.get(claim_id)
        if claim is None:
            return False
        if claim.item is not None:
            self.data_bytes -= _item_size(claim.name, claim.item[1])
            claim.item = None
        return True

    @command
    def release(self, context: Context, claim_id: ClaimId, *, was_used: bool=True) -> bool:
        claim = self.claims.pop(claim_id, None)
        if claim is None:
            self.withdrawn[claim_id] = None
            if len(self.withdrawn) > MAX_WITHDRAWN:
                del self.withdrawn[_first(self.withdrawn)]
            return False
        context.cancel(claim.timer)
        self.claim_bytes -= claim.size
        if claim.kind == 'lock':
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
        claim = self.claims.get(claim_id)
        if claim is None:
            return 'gone'
        if not claim.token:
            return 'waiting'
        if claim.item is None:
            return Grant(claim.token)
        _, value, failures = claim.item
        return Grant(claim.token, value, failures + 1)

    @query
    def holder(self, name: str) -> Holder | None:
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
            item = (self._next_revision(), value, failures + 1)
        heappush(self.queues.setdefault(claim.name, []), item)

    def on_forced_recovery(self, forced_at: int) -> None:
        self.revision = max(self.revision, forced_at)
        for claim in self.claims.values():
            self._return_item(claim, has_failed=False)
        self.claims.clear()
        self.locks.clear()
        self.workers.clear()
        self.claim_bytes = 0

    def state_size(self) -> int:
        return self.data_bytes + self.claim_bytes

    def grows_with(self, call: Any) -> bool:
        match type(call).__name__:
            case 'put':
                return self._growth(call.key, call.value) > 0
            case 'enqueue':
                return True
            case 'claim':
                return self.claim_bytes >= CLAIMS_RESERVE
            case _:
                return False

    def _growth(self, key: str, value: str) -> int:
        old = self.values.get(key)
        return _entry_size(key, value) if old is None else _size(value) - _size(old)

def _check_ttl(ttl: float) -> None:
    if not 0 < ttl < inf:
        raise Refused(f'ttl is {ttl}, but must be above 0 seconds')

def _first(line: Line) -> str:
    return next(iter(line))

def _leave(lines: dict[str, Line], name: str, claim_id: str) -> None:
    del lines[name][claim_id]
    if not lines[name]:
        del lines[name]

def _size(text: str) -> int:
    return len(text.encode())

def _entry_size(key: str, value: str) -> int:
    return 3 * _size(key) + _size(value) + _ENTRY_OVERHEAD

def _expiry_size(key: str) -> int:
    return 2 * _size(key) + _TIMER_OVERHEAD

def _item_size(queue: str, value: str) -> int:
    return _size(queue) + _size(value) + _ENTRY_OVERHEAD
