"""A histogram of durations that uses constant memory.

Each bucket is 4 % wide and is represented by its midpoint, so percentiles are accurate to 2 %. The
count, the mean and the maximum are exact.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterator
from math import ceil, log
from typing import Final

MIN_SECONDS: Final = 1e-6
"""Shorter durations count as this one."""

MAX_SECONDS: Final = 1e4
"""Longer durations go into the last bucket. The maximum is still exact."""

BUCKET_RATIO: Final = 1.04
"""The ratio of a bucket's upper bound to its lower bound."""

_BORDERS: Final = [
    MIN_SECONDS * BUCKET_RATIO**number
    for number in range(int(log(MAX_SECONDS / MIN_SECONDS) / log(BUCKET_RATIO)) + 1)
]
"""The lower bound of each bucket."""
_LAST: Final = len(_BORDERS) - 1


class Histogram:
    """Durations in seconds."""

    __slots__ = ("_buckets", "count", "max", "total")

    def __init__(self) -> None:
        self.count = 0
        self.total = 0.0
        self.max = 0.0
        self._buckets = [0] * len(_BORDERS)

    def add(self, seconds: float) -> None:
        self.count += 1
        self.total += seconds
        self.max = max(self.max, seconds)
        self._buckets[_bucket(seconds)] += 1

    def add_all(self, values: list[float]) -> None:
        """Count many durations, ten times faster than one by one. This sorts `values`."""
        if not values:
            return
        values.sort()
        self.count += len(values)
        self.total += sum(values)
        self.max = max(self.max, values[-1])
        start = 0
        while start < len(values):
            number = _bucket(values[start])
            end = len(values)
            if number < _LAST:
                end = bisect_left(values, _BORDERS[number + 1], start)
            self._buckets[number] += end - start
            start = end

    def merge(self, other: Histogram) -> None:
        """Count all durations of another histogram."""
        self.count += other.count
        self.total += other.total
        self.max = max(self.max, other.max)
        if other.count:
            self._buckets = [
                own + more for own, more in zip(self._buckets, other._buckets, strict=True)
            ]

    @property
    def mean(self) -> float:
        """The mean in seconds; 0 if the histogram is empty."""
        return self.total / self.count if self.count else 0.0

    def percentile(self, share: float) -> float:
        """Return the seconds that `share` (0 to 1) of all durations do not exceed; 0 if empty."""
        wanted = max(1, ceil(self.count * share))
        if wanted >= self.count:
            return self.max
        reached = 0
        for number, count in enumerate(self._buckets):
            reached += count
            if reached >= wanted:
                return min(_middle(number), self.max)
        return self.max

    def buckets(self) -> Iterator[tuple[float, int]]:
        """Yield the lower bound in seconds and the count of each non-empty bucket."""
        for number, count in enumerate(self._buckets):
            if count:
                yield _BORDERS[number], count


def _bucket(seconds: float) -> int:
    return max(0, bisect_right(_BORDERS, seconds) - 1)


def _middle(number: int) -> float:
    """Return the value that no duration in the bucket differs from by more than 2 %."""
    return _BORDERS[number] * 2 * BUCKET_RATIO / (1 + BUCKET_RATIO)
