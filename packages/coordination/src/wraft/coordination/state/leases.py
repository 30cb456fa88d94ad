"""Leases: what belongs to one disappears when it is not renewed in time."""

from __future__ import annotations

from msgspec import Struct


class Lease(Struct):
    """One lease, and the names of all that belongs to it."""

    ttl: float
    renewals: int = 0
    keys: dict[str, None] = {}
    """Without values. The order of a set would differ between processes."""
    locks: dict[str, int] = {}
    """The number of claims to each lock."""
    queues: dict[str, int] = {}
    """The number of claims to items of each queue."""
    refused: list[int] = []
    """Claims that ended before they were made: their commands were overtaken."""
    of_key: bool = False
    """It belongs to one key, and ends when that is set again or deleted."""


def add_claim(counts: dict[str, int], name: str) -> None:
    """Count a claim in `Lease.locks` or `Lease.queues`."""
    counts[name] = counts.get(name, 0) + 1


def remove_claim(counts: dict[str, int], name: str) -> None:
    """Count one claim less."""
    counts[name] -= 1
    if not counts[name]:
        del counts[name]


class Leases(Struct):
    """All leases by number."""

    by_number: dict[int, Lease] = {}
    of_keys: dict[str, int] = {}
    """The lease of each key that has one."""

    def timers(self) -> dict[tuple[int, int], float]:
        """Return the timers of all leases. A renewal starts another one."""
        return {(number, lease.renewals): lease.ttl for number, lease in self.by_number.items()}

    def granted(self, number: int) -> Lease | None:
        """Return a lease that a program can use, or None. That of one key ends without notice."""
        lease = self.by_number.get(number)
        return None if lease is None or lease.of_key else lease

    def attach(self, key: str, number: int) -> None:
        """Let a key belong to a lease, after `detach`."""
        self.by_number[number].keys[key] = None
        self.of_keys[key] = number

    def detach(self, key: str) -> None:
        """A key that may belong to a lease was set again, or deleted."""
        number = self.of_keys.pop(key, None)
        if number is not None:
            lease = self.by_number[number]
            del lease.keys[key]
            if lease.of_key:
                del self.by_number[number]
