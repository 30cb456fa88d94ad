"""Proves with the cluster key that an incarnation of a member existed.

docs/reference/webrtc.md has the algorithm for other programs, with an example.
"""

import hmac

from wraft.transport.common.cluster_key import key_bytes
from wraft.transport.common.incarnations import Incarnation

_LABEL = b"raft signals 2"
_INCARNATION = "start"
"""Takes the place of a signal's kind in the proof of an incarnation."""
_ABSENT = b"\xff\xff\xff\xff"


class IncarnationAuthenticator:
    """Proves the incarnations of `member`, and verifies those of all members.

    :raises ValueError: the cluster key is malformed.
    """

    def __init__(self, member: str, cluster_key: str) -> None:
        self._member = member
        # A key for this purpose only: a MAC says nothing about other keys derived from the session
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
