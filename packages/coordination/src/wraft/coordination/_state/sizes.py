"""How much each part of the state counts toward the quota, in bytes.

All members must count alike, so an existing cluster cannot change these numbers.
"""

from typing import Final

OVERHEAD: Final = 32
"""The cost of a key, item or claim in addition to its text."""
LEASE: Final = 128
"""The cost of a lease, including the implicit lease of a key with a `ttl`."""
RESERVE: Final = 1024 * 1024
"""Even at the quota, leases and claims can be created up to this total size, so that locks keep
working and workers can drain queues."""


def size_of(text: str) -> int:
    """Return the length of a text in UTF-8."""
    return len(text) if text.isascii() else len(text.encode())


def entry_size(key: str, value: str | None) -> int:
    """Return the cost of a key with this value, or 0 if the value is None."""
    return 0 if value is None else size_of(key) + size_of(value) + OVERHEAD
