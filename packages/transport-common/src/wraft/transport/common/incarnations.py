"""Incarnations of a member: finds out which one is the newest when a member runs twice.

A member runs twice when its storage was cloned: a browser profile, a data directory or a machine.
Each start of a member is a new incarnation. It has a number, which the storage counts up, and a
random nonce, because two clones can count to the same number. The incarnation with the higher
number is the newer one; with equal numbers, the one with the higher nonce is. So all members agree
on the newest incarnation, in whatever order they learn of them.

An incarnation carries a proof that is made with the cluster key. So it does not matter who reports
an incarnation, and even a malicious introducer cannot invent one.
"""

import enum
import hmac
from typing import Annotated

import msgspec

from wraft.transport.common.cluster_key import key_bytes

_MAX_MEMBERS = 256
MAX_EARLIER = 8
"""How many older incarnations of a member are stored, to report them to a newer one."""


class Incarnation(msgspec.Struct, frozen=True):
    """One incarnation of a member, and the proof that it existed."""

    number: Annotated[int, msgspec.Meta(ge=1, le=2**53 - 1)]
    nonce: Annotated[str, msgspec.Meta(pattern="^[0-9a-f]{16}$")]
    proof: Annotated[str, msgspec.Meta(pattern="^[0-9a-f]{64}$")]

    def is_newer_than(self, other: "Incarnation") -> bool:
        """Compare two incarnations of one member."""
        return (self.number, self.nonce) > (other.number, other.nonce)


class IncarnationHistory(msgspec.Struct, frozen=True):
    """The latest incarnations that a member's storage has recorded.

    `number` is the number of the running one; `nonces` are in order, the running one's last.
    """

    number: int
    nonces: tuple[str, ...]

    def has(self, incarnation: Incarnation) -> bool:
        """Whether the storage recorded this incarnation. False if it is older than the history."""
        place = len(self.nonces) - 1 - (self.number - incarnation.number)
        return 0 <= place < len(self.nonces) and self.nonces[place] == incarnation.nonce


class Comparison(enum.Enum):
    """How an incarnation compares to the newest known one of its member."""

    CURRENT = enum.auto()
    """It is the newest one, the first one known, or the member does not count incarnations."""
    NEWER = enum.auto()
    OLDER = enum.auto()


class IncarnationsSeen:
    """The newest known incarnation of each member, and some older ones.

    Only proved incarnations may get in. The memory that it takes has a limit.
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
        """Record the incarnation that a member's message names, and compare it."""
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


# ------------------------------------------------------------------------------------------- proofs


_LABEL = b"raft signals 2"
_INCARNATION = "start"
"""Takes the place of a signal's kind in the proof of an incarnation."""
_ABSENT = b"\xff\xff\xff\xff"


class IncarnationAuthenticator:
    """Proves the incarnations of `member`, and verifies those of all members.

    docs/reference/webrtc.md has the algorithm for other programs, with an example.

    :raises ValueError: the cluster key is malformed.
    """

    def __init__(self, member: str, cluster_key: str) -> None:
        self._member = member
        # A key for this purpose only: a MAC says nothing about other keys derived from the cluster
        # key.
        self._key = hmac.digest(key_bytes(cluster_key), _LABEL, "sha256")
        self.incarnation: Incarnation | None = None
        """The member's incarnation; None if it has no number."""

    def set_incarnation(self, number: int, nonce: str) -> None:
        """Set the member's incarnation. `nonce` is 16 random hexadecimal digits."""
        self.incarnation = self.incarnation_of(self._member, number, nonce)

    def incarnation_of(self, member: str, number: int, nonce: str) -> Incarnation:
        """Return the incarnation of any member with its proof. The caller knows that it existed."""
        return Incarnation(number, nonce, self._prove_incarnation(member, number, nonce))

    def verify_incarnation(self, member: str, incarnation: Incarnation) -> bool:
        """Whether the proof of an incarnation of `member` was made with the cluster key."""
        expected = self._prove_incarnation(member, incarnation.number, incarnation.nonce)
        return hmac.compare_digest(incarnation.proof.encode(), expected.encode())

    def _prove_incarnation(self, member: str, number: int, nonce: str) -> str:
        return self._digest([member, "", _INCARNATION, number, nonce])

    def _digest(self, fields: list[str | int | Incarnation | None]) -> str:
        message = b"".join([_field(field) for field in fields])
        return hmac.digest(self._key, message, "sha256").hex()


def _field(value: str | int | Incarnation | None) -> bytes:
    """Encode a field after its length, so that no two lists of fields have the same bytes."""
    if value is None:
        return _ABSENT
    if isinstance(value, Incarnation):
        return b"".join([_field(part) for part in (value.number, value.nonce, value.proof)])
    data = utf8(str(value))
    return len(data).to_bytes(4, "big") + data


def utf8(text: str) -> bytes:
    """Encode text that came as JSON. Half of a surrogate pair, which JSON can have, is no error."""
    return text.encode("utf-8", "surrogatepass")
