"""Incarnations of a member: finds out which one is the newest when a member runs twice.

A member runs twice when its storage was cloned: a browser profile, a data directory or a machine.
Each start of a member is a new incarnation. It has a number, which the storage counts up, and a
random nonce, because two clones can count to the same number. The incarnation with the higher
number is the newer one; with equal numbers, the one with the higher nonce is. So all members agree
on the newest incarnation, in whatever order they learn of them.

Incarnations travel only on authenticated connections between members, never in signals. An
introducer or a broker could repeat a statement that was true once, and no MAC shows its age.
"""

import enum
from typing import Annotated

import msgspec

_MAX_MEMBERS = 256
MAX_EARLIER = 8
"""How many older incarnations of a member are stored, to report them to a newer one."""


class Incarnation(msgspec.Struct, frozen=True):
    """One start of a member."""

    number: Annotated[int, msgspec.Meta(ge=1, le=2**53 - 1)]
    nonce: Annotated[str, msgspec.Meta(pattern="^[0-9a-f]{16}$")]

    def is_newer_than(self, other: "Incarnation") -> bool:
        """Compare two incarnations of one member."""
        return (self.number, self.nonce) > (other.number, other.nonce)


class IncarnationHistory(msgspec.Struct, frozen=True):
    """The latest incarnations that a member's storage has recorded.

    `number` is the number of the running one; `nonces` are in order, the running one's last.
    """

    number: int
    nonces: tuple[str, ...]

    @property
    def running(self) -> Incarnation:
        """The incarnation of this start."""
        return Incarnation(self.number, self.nonces[-1])

    def lacks(self, older: Incarnation) -> bool:
        """Whether the storage recorded another incarnation with this number, so it is a clone.

        False for one from before the history: a member can start often without meeting a peer.
        """
        place = len(self.nonces) - 1 - (self.number - older.number)
        return 0 <= place < len(self.nonces) and self.nonces[place] != older.nonce


class Comparison(enum.Enum):
    """How an incarnation compares to the newest known one of its member."""

    CURRENT = enum.auto()
    """It is the newest one, the first one known, or the member does not count incarnations."""
    NEWER = enum.auto()
    OLDER = enum.auto()


class IncarnationsSeen:
    """The newest known incarnation of each member, and some older ones.

    Only what a peer says of itself on a connection may get in. The memory has a limit.
    """

    def __init__(self) -> None:
        self._newest: dict[str, Incarnation] = {}
        self._earlier: dict[str, tuple[Incarnation, ...]] = {}
        self._reported: set[str] = set()
        """Members whose newest incarnation has received its older ones."""

    def newest(self, member: str) -> Incarnation | None:
        """Return the newest known incarnation of a member."""
        return self._newest.get(member)

    def earlier(self, member: str) -> tuple[Incarnation, ...]:
        """Return the older incarnations to report to the newest one, which is connected now.

        They are the latest ones seen since another incarnation of the member was connected.
        """
        if member in self._newest:
            self._reported.add(member)
        return self._earlier.get(member, ())

    def add(self, member: str, incarnation: Incarnation | None) -> Comparison:
        """Record the incarnation that a member names on a connection, and compare it."""
        if incarnation is None:
            return Comparison.CURRENT
        known = self._newest.get(member)
        if known is not None and not incarnation.is_newer_than(known):
            older = known.is_newer_than(incarnation)
            return Comparison.OLDER if older else Comparison.CURRENT
        self._newest[member] = incarnation
        if len(self._newest) > _MAX_MEMBERS:
            oldest = next(iter(self._newest))
            del self._newest[oldest]
            self._earlier.pop(oldest, None)
            self._reported.discard(oldest)
        if known is None:
            return Comparison.CURRENT
        before = () if member in self._reported else self._earlier.get(member, ())
        self._reported.discard(member)
        self._earlier[member] = (*before, known)[-MAX_EARLIER:]
        return Comparison.NEWER
