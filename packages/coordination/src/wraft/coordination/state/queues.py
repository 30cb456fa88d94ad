"""Queues: each item is taken by one claim, and returns if the lease of that ends."""

from __future__ import annotations

from msgspec import Struct


class Item(Struct, frozen=True, array_like=True, gc=False):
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
    """None: it waits."""


class Queue(Struct):
    """The items that nobody has taken, and the claims in their order."""

    items: list[Item] = []
    takers: list[Taker] = []


class Queues(Struct):
    """All queues by name. An empty one without claims is not stored."""

    by_name: dict[str, Queue] = {}

    def find(self, name: str, lease: int, number: int) -> Taker | None:
        """Return a claim, or None."""
        queue = self.by_name.get(name)
        for taker in () if queue is None else queue.takers:
            if taker.number == number and taker.lease == lease:
                return taker
        return None

    def push(self, name: str, item: Item) -> None:
        """Add an item."""
        self.by_name.setdefault(name, Queue()).items.append(item)
        self._assign(name)

    def take(self, name: str, taker: Taker) -> None:
        """Add a claim."""
        self.by_name.setdefault(name, Queue()).takers.append(taker)
        self._assign(name)

    def finish(self, name: str, taker: Taker, *, done: bool) -> None:
        """Remove a claim, and its item if that is `done`."""
        queue = self.by_name[name]
        queue.takers.remove(taker)
        if taker.item is not None and not done:
            _return(queue, taker.item)
        self._assign(name)

    def end_lease(self, name: str, lease: int) -> None:
        """Remove all claims of a lease. Their items return to the queue."""
        queue = self.by_name[name]
        for taker in queue.takers:
            if taker.lease == lease and taker.item is not None:
                _return(queue, taker.item)
        queue.takers = [taker for taker in queue.takers if taker.lease != lease]
        self._assign(name)

    def _assign(self, name: str) -> None:
        """Give the first items to the first claims that wait."""
        queue = self.by_name[name]
        if queue.items:
            for taker in queue.takers:
                if taker.item is None:
                    taker.item = queue.items.pop(0)
                    if not queue.items:
                        break
        if not queue.items and not queue.takers:
            del self.by_name[name]


def _return(queue: Queue, item: Item) -> None:
    """Put an item back to its old place."""
    place = 0
    while place < len(queue.items) and queue.items[place].number < item.number:
        place += 1
    queue.items.insert(place, item)
