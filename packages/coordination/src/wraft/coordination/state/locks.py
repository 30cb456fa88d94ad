"""Locks and semaphores. A claim waits in line until it gets the lock.

Its fencing token is the revision at which it got the lock, so every later holder has a higher one
(Burrows, "The Chubby lock service", 2.4). Claims that get a semaphore together take a revision
each. So the methods that change a lock return the revision of the state afterwards.
"""

from __future__ import annotations

from msgspec import Struct


class Claim(Struct, array_like=True, gc=False):
    """A claim to a lock, by a lease."""

    lease: int
    number: int
    limit: int
    owner: str
    token: int = 0
    """0: it waits."""


class Locks(Struct):
    """The claims to each lock, in their order. A lock without claims is not stored."""

    by_name: dict[str, list[Claim]] = {}

    def find(self, name: str, lease: int, number: int) -> Claim | None:
        """Return a claim, or None."""
        for claim in self.by_name.get(name, ()):
            if claim.number == number and claim.lease == lease:
                return claim
        return None

    def has_token(self, name: str, token: int) -> bool:
        """Whether the holder with this token has the lock."""
        return token > 0 and any(claim.token == token for claim in self.by_name.get(name, ()))

    def add(self, name: str, claim: Claim, revision: int) -> int:
        """Add a claim at the end of the line."""
        self.by_name.setdefault(name, []).append(claim)
        return self._grant(name, revision)

    def remove(self, name: str, claim: Claim, revision: int) -> int:
        """Remove a claim. Another one may get the lock."""
        self.by_name[name].remove(claim)
        return self._grant(name, revision)

    def end_lease(self, name: str, lease: int, revision: int) -> int:
        """Remove all claims of a lease."""
        self.by_name[name] = [claim for claim in self.by_name[name] if claim.lease != lease]
        return self._grant(name, revision)

    def _grant(self, name: str, revision: int) -> int:
        """Give the lock to the first claims that wait, up to their limits."""
        claims = self.by_name[name]
        if not claims:
            del self.by_name[name]
            return revision
        holders = sum(1 for claim in claims if claim.token)
        token = revision
        for claim in claims:
            if not claim.token:
                if holders >= claim.limit:
                    break
                claim.token = revision = token
                token += 1
                holders += 1
        return revision
