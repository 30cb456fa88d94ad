"""Distributes entries, proposals and answers over messages of limited size."""

from collections.abc import Iterator, Sequence
from typing import Final, Protocol, TypeVar

ITEM_OVERHEAD: Final = 25
"""How many bytes an encoded item can need beside its data."""


class Item(Protocol):
    """An entry, a forwarded proposal or an answer."""

    @property
    def data(self) -> bytes: ...


T = TypeVar("T", bound=Item)


def fitting(items: Sequence[Item], limit: int) -> int:
    """Return how many of the first items have at most ``limit`` bytes together, and at least 1."""
    size = 0
    for position, item in enumerate(items):
        size += len(item.data) + ITEM_OVERHEAD
        if size > limit and position:
            return position
    return len(items)


def batches(items: Sequence[T], limit: int) -> Iterator[tuple[T, ...]]:
    """Yield the items in order, in groups of at most ``limit`` bytes."""
    start = 0
    while start < len(items):
        stop = start + fitting(items[start:], limit) if start else fitting(items, limit)
        yield tuple(items[start:stop])
        start = stop
