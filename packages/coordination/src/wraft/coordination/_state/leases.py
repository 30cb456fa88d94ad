"""Leases. Everything attached to a lease disappears unless the lease is renewed in time."""

from typing import Final, TypeAlias

from msgspec import Struct

from wraft.coordination._state.sizes import LEASE, OVERHEAD

Timer: TypeAlias = tuple[int, int]
"""The number of a lease, and how often it was renewed."""

_MAX_CHANGED_TIMERS: Final = 100_000
"""If this many accumulate, nobody is collecting them, so this member is no longer the leader."""


class Lease(Struct, omit_defaults=True, gc=False):
    """A lease, and the names of everything attached to it.

    Dicts without values are used instead of sets, whose order would differ between processes.
    """

    ttl: float
    renewals: int = 0
    keys: dict[str, None] = {}
    locks: dict[str, dict[int, None]] = {}
    """The numbers of the claims to each lock."""
    queues: dict[str, dict[int, None]] = {}
    """The numbers of the claims to items of each queue."""
    refused: dict[int, None] = {}
    """Claims that were released before they were made, because the commands were reordered."""
    of_key: bool = False
    """It belongs to one key, and ends when that is set again or deleted."""
    caller: str = ""
    """The `AsCaller.caller` for which it was granted."""


def claim_id(lease: int, number: int) -> str:
    """Return a claim's id. It is a string, so that it can be a JSON key."""
    return f"{lease}/{number}"


def add_claim(claims: dict[str, dict[int, None]], name: str, number: int) -> None:
    """Add a claim to `Lease.locks` or `Lease.queues`."""
    claims.setdefault(name, {})[number] = None


def remove_claim(claims: dict[str, dict[int, None]], name: str, number: int) -> None:
    """Remove a claim from `Lease.locks` or `Lease.queues`."""
    del claims[name][number]
    if not claims[name]:
        del claims[name]


class Leases(Struct, dict=True):
    """All leases by number."""

    by_number: dict[int, Lease] = {}
    of_keys: dict[str, int] = {}
    """The lease of each key that has one."""
    granted_size: int = 0
    """What the leases count toward the quota, except for those in `keys_size`."""
    keys_size: int = 0

    def __post_init__(self) -> None:
        self._changed: dict[Timer, float | None] | None = None
        """For `changed_timers`. Only a leader has it, so snapshots omit it."""

    def start(self, number: int, lease: Lease) -> None:
        self.by_number[number] = lease
        self._count(lease, LEASE)
        self._note((number, 0), lease.ttl)

    def renew(self, number: int, lease: Lease) -> None:
        """Restart the timer of a lease."""
        self._note((number, lease.renewals), None)
        lease.renewals += 1
        self._note((number, lease.renewals), lease.ttl)

    def end(self, number: int) -> None:
        """Remove a lease that has nothing attached, if it still exists."""
        lease = self.by_number.pop(number, None)
        if lease is not None:
            self._count(lease, -LEASE - len(lease.refused) * OVERHEAD)
            self._note((number, lease.renewals), None)

    def refuse(self, number: int, claim: int) -> None:
        """Record the release of an unknown claim, whose command may still arrive."""
        lease = self.by_number.get(number)
        if lease is not None and claim not in lease.refused:
            lease.refused[claim] = None
            self._count(lease, OVERHEAD)

    def granted(self, number: int) -> Lease | None:
        """Return a lease that clients may use (not the lease of a key's `ttl`), or None."""
        lease = self.by_number.get(number)
        return None if lease is None or lease.of_key else lease

    def attach(self, key: str, number: int) -> None:
        """Attach a key to a lease. Call `detach` first."""
        self.by_number[number].keys[key] = None
        self.of_keys[key] = number

    def detach(self, key: str) -> None:
        """Detach a key from its lease, if any, because the key was overwritten or deleted."""
        number = self.of_keys.pop(key, None)
        if number is not None:
            lease = self.by_number[number]
            del lease.keys[key]
            if lease.of_key:
                self.end(number)

    def _count(self, lease: Lease, size: int) -> None:
        if lease.of_key:
            self.keys_size += size
        else:
            self.granted_size += size

    def timers(self) -> dict[Timer, float]:
        """Return the timers of all leases. A renewal starts another one."""
        return {(number, lease.renewals): lease.ttl for number, lease in self.by_number.items()}

    def changed_timers(self) -> dict[Timer, float | None] | None:
        """See `wraft.core.interfaces.ManyTimersState`."""
        changed, self._changed = self._changed, {}
        return changed

    def _note(self, timer: Timer, seconds: float | None) -> None:
        if self._changed is not None:
            self._changed[timer] = seconds
            if len(self._changed) > _MAX_CHANGED_TIMERS:
                self._changed = None
