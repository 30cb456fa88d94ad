"""Locks and semaphores. A claim waits in line until it gets the lock.

Its fencing token is the revision at which it got the lock, so every later holder has a higher one
(Burrows, "The Chubby lock service", 2.4). Claims that are granted together each use up a revision,
so the methods that change a lock return the state's new revision.
"""

from collections.abc import Iterable

from msgspec import Struct

from wraft.coordination._state.leases import claim_id
from wraft.coordination._state.sizes import OVERHEAD, size_of


class Claim(Struct, array_like=True, gc=False):
    """A claim to a lock, by a lease."""

    lease: int
    number: int
    limit: int
    owner: str
    token: int = 0
    """The fencing token, or 0 while the claim is waiting."""


class Line(Struct, gc=False):
    """The claims to one lock by `claim_id`, in their order."""

    holders: dict[str, Claim] = {}
    waiting: dict[str, Claim] = {}


class Locks(Struct, dict=True):
    """The claims to each lock. A lock without claims is not stored."""

    by_name: dict[str, Line] = {}
    size: int = 0
    """What the claims count toward the quota."""

    def __post_init__(self) -> None:
        self._held = {(name, claim.token) for name in self.by_name for claim in self.holders(name)}
        """The index for `has_token`. Snapshots omit it."""

    def find(self, name: str, lease: int, number: int) -> Claim | None:
        line, key = self.by_name.get(name), claim_id(lease, number)
        return None if line is None else line.holders.get(key) or line.waiting.get(key)

    def holders(self, name: str) -> Iterable[Claim]:
        """Return the claims that hold a lock, in order."""
        line = self.by_name.get(name)
        return () if line is None else line.holders.values()

    def has_token(self, name: str, token: int) -> bool:
        """Whether the holder with this token has the lock."""
        return (name, token) in self._held

    def add(self, name: str, claim: Claim, revision: int) -> int:
        """Add a claim at the end of the line."""
        self.by_name.setdefault(name, Line()).waiting[claim_id(claim.lease, claim.number)] = claim
        self.size += _size(name, claim)
        return self._grant(name, revision)

    def remove(self, name: str, lease: int, numbers: Iterable[int], revision: int) -> int:
        """Remove claims of a lease. Others may get the lock."""
        line = self.by_name[name]
        for number in numbers:
            key = claim_id(lease, number)
            claims = line.holders if key in line.holders else line.waiting
            self._held.discard((name, claims[key].token))
            self.size -= _size(name, claims.pop(key))
        return self._grant(name, revision)

    def _grant(self, name: str, revision: int) -> int:
        """Grant the lock to the first waiting claims, up to their limits."""
        line = self.by_name[name]
        token, granted = revision, []
        for key, claim in line.waiting.items():  # Each new iterator would pass all deleted slots.
            if len(line.holders) >= claim.limit:
                break
            claim.token = revision = token
            token += 1
            line.holders[key] = claim
            self._held.add((name, claim.token))
            granted.append(key)
        for key in granted:
            del line.waiting[key]
        if not line.holders:
            del self.by_name[name]
        return revision


def _size(name: str, claim: Claim) -> int:
    return size_of(name) + size_of(claim.owner) + OVERHEAD
