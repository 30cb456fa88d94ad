"""Helpers for opening connections: loopback addresses and retry backoff."""

from random import Random
from urllib.parse import urlsplit

_MAX_DOUBLINGS = 16
"""Keeps the power finite, however often an attempt fails."""


def retry_delay(rng: Random, failures: int, first: float, longest: float) -> float:
    """Return the backoff in seconds after `failures` failures (at least one).

    The delay doubles from `first` up to `longest`. Jitter shortens it by up to half, so that
    members that failed together do not retry together.
    """
    delay = first * 2.0 ** min(failures - 1, _MAX_DOUBLINGS)
    return min(longest, delay) * rng.uniform(0.5, 1.0)


def loopback_address(url: str) -> str | None:
    """Return the loopback address for a URL of this machine, or None for any other URL.

    Browsers resolve every `*.localhost` to this machine (RFC 6761, section 6.3), but many resolvers
    do not. Such a URL also needs no proxy.
    """
    host = urlsplit(url).hostname or ""
    if host in {"127.0.0.1", "::1"}:
        return host
    return "127.0.0.1" if f".{host}".endswith(".localhost") else None
