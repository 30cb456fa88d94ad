"""What each thing in the state counts toward the quota, in bytes.

All members must count alike, so an existing cluster cannot change these numbers.
"""

from typing import Final

OVERHEAD: Final = 32
"""What a key, an item or a claim counts beside its text."""
LEASE: Final = 128
"""What a lease counts, also that of a key with a `ttl`."""
RESERVE: Final = 1024 * 1024
"""At the quota, leases and claims are still made until they have this size together. So locks go on
working, and workers can empty a queue."""


def size_of(text: str) -> int:
    """Return the length of a text in UTF-8."""
    return len(text) if text.isascii() else len(text.encode())


def entry_size(key: str, value: str | None) -> int:
    """Return what a key with this value counts; None: it does not exist."""
    return 0 if value is None else size_of(key) + size_of(value) + OVERHEAD
