"""Work queues. Each item is taken by one claim, and is requeued if that claim's lease ends."""

from collections.abc import Iterable
from heapq import heappop, heappush
from itertools import islice

from msgspec import Struct

from wraft.coordination._state.leases import claim_id
from wraft.coordination._state.sizes import OVERHEAD, entry_size, size_of


class Item(Struct, frozen=True, array_like=True, order=True, gc=False):
    """An item of a queue. Its number is the revision at which it was added."""

    number: int
    value: str

    def __bool__(self) -> bool:
        """The number 0 stands for no item."""
        return self.number != 0


class Taker(Struct, array_like=True, gc=False):
    """A claim to the next item, by a lease."""

    lease: int
    number: int
    item: Item | None = None
    """None while the claim is waiting."""


class Queue(Struct, gc=False):
    """The items that nobody has taken, and the claims by `claim_id`, in their order."""

    items: list[Item] = []
    """A heap, so an item that returns gets its old place."""
    working: dict[str, Taker] = {}
    waiting: dict[str, Taker] = {}


class Queues(Struct):
    """All queues by name. An empty one without claims is not stored."""

    by_name: dict[str, Queue] = {}
    items_size: int = 0
    """What the items count toward the quota, until they are done."""
    claims_size: int = 0
    """What the claims count toward the quota."""

    def find(self, name: str, lease: int, number: int) -> Taker | None:
        queue, key = self.by_name.get(name), claim_id(lease, number)
        return None if queue is None else queue.working.get(key) or queue.waiting.get(key)

    def push(self, name: str, item: Item) -> None:
        heappush(self.by_name.setdefault(name, Queue()).items, item)
        self.items_size += entry_size(name, item.value)
        self._assign(name)

    def take(self, name: str, taker: Taker) -> None:
        """Add a claim."""
        self.by_name.setdefault(name, Queue()).waiting[claim_id(taker.lease, taker.number)] = taker
        self.claims_size += size_of(name) + OVERHEAD
        self._assign(name)

    def finish(self, name: str, lease: int, numbers: Iterable[int], *, done: bool) -> None:
        """Remove claims of a lease. Their items return to the queue, unless they are `done`."""
        queue = self.by_name[name]
        for number in numbers:
            key = claim_id(lease, number)
            item = (queue.working.pop(key, None) or queue.waiting.pop(key)).item
            self.claims_size -= size_of(name) + OVERHEAD
            if item is not None and done:
                self.items_size -= entry_size(name, item.value)
            elif item is not None:
                heappush(queue.items, item)
        self._assign(name)

    def _assign(self, name: str) -> None:
        """Give the first items to the first waiting claims."""
        queue = self.by_name[name]
        for key in tuple(islice(queue.waiting, len(queue.items))):
            taker = queue.working[key] = queue.waiting.pop(key)
            taker.item = heappop(queue.items)
        if not (queue.items or queue.working or queue.waiting):
            del self.by_name[name]
