"""Exponential backoff with jitter, for everything that this package tries again."""

from random import Random

_MAX_DOUBLINGS = 16
"""Keeps the power finite, however often an attempt fails."""


def retry_delay(rng: Random, failures: int, first: float, longest: float) -> float:
    """Return the seconds to wait after a number of failures, at least one.

    The delay doubles from `first` up to `longest`. Then a random part of up to one half is taken
    off, so that members that failed together do not try again together.
    """
    delay = first * 2.0 ** min(failures - 1, _MAX_DOUBLINGS)
    return min(longest, delay) * rng.uniform(0.5, 1.0)
