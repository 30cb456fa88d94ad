"""Incarnations: which start of its member a client is.

A member runs twice when its storage was cloned. Then the newest incarnation continues and the older
one stops. The introducer cannot verify the proof of an incarnation, because it does not know the
cluster key. It only forwards the proof, so that the older incarnation can verify it.
"""

from typing import Annotated

from msgspec import Meta, Struct


class Incarnation(Struct, frozen=True, forbid_unknown_fields=True):
    """One incarnation of a member, as the member describes it."""

    number: Annotated[int, Meta(ge=1, le=2**53 - 1)]
    nonce: Annotated[str, Meta(pattern="^[0-9a-f]{16}$")]
    proof: Annotated[str, Meta(pattern="^[0-9a-f]{64}$")]

    def is_newer_than(self, other: "Incarnation | None") -> bool:
        """Compare two incarnations of one member. False if the other one is unknown."""
        return other is not None and (self.number, self.nonce) > (other.number, other.nonce)
