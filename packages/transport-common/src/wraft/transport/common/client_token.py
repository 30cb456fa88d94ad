"""The token of a client, and the keys with which it and a member recognize each other.

The secret is random, so it is not stretched. `docs/reference/security.md` has the protocol.
"""

from __future__ import annotations

import hmac
import re
import secrets
from enum import StrEnum
from typing import Final, NamedTuple

import msgspec

TOKEN_ID: Final = "[0-9a-f]{12}"  # noqa: S105 - a pattern
"""The regular expression of a token's id. The id is no secret."""

_TOKEN: Final = re.compile(f"wraft_({TOKEN_ID})_([0-9a-f]{{64}})")


class Verifier(msgspec.Struct, frozen=True, array_like=True):
    """What members store of a token. The token cannot be computed from it."""

    public_key: bytes
    """Ed25519. It checks the client's proof, and cannot make one."""
    server_key: bytes
    """HMAC-SHA256. It makes the member's proof."""


class ClientToken:
    """A token. Its `repr` does not show the secret.

    :raises ValueError: the text is no token
    """

    def __init__(self, text: str) -> None:
        match = _TOKEN.fullmatch(text.strip())
        if match is None:
            raise ValueError(
                "this is no token: one begins with wraft_ and has 83 characters. Clients do not "
                "use the cluster key. `wraft token create` makes a token"
            )
        self.id = match[1]
        secret = bytes.fromhex(match[2])
        self.client_key = hmac.digest(secret, b"Client Key", "sha256")
        self.server_key = hmac.digest(secret, b"Server Key", "sha256")


def new_token() -> str:
    """Make the text of a token, with a secret of 256 bits."""
    return f"wraft_{secrets.token_hex(6)}_{secrets.token_hex(32)}"


class Verdict(StrEnum):
    """What a member says about a token."""

    ACCEPTED = "accepted"
    REVOKED = "revoked"
    EXPIRED = "expired"
    UNKNOWN = "unknown"
    UNAVAILABLE = "unavailable"
    """The member cannot tell now."""

    def explain(self, token_id: str) -> str:
        """Say it in words, and what to do."""
        advice = "An operator makes a new one with `wraft token create`"
        return {
            Verdict.ACCEPTED: f"the token {token_id} is valid",
            Verdict.REVOKED: f"the token {token_id} was revoked. {advice}",
            Verdict.EXPIRED: f"the token {token_id} has expired. {advice}",
            Verdict.UNKNOWN: f"it does not know the token {token_id}, which is of another cluster, "
            f"has ended long ago, or is newer than a restored backup. {advice}",
            Verdict.UNAVAILABLE: "it has no leader or is behind, so it cannot check a token. "
            "`wraft status` with --data or --key-file says why",
        }[self]


class Admission(NamedTuple):
    """What a member has found for the id of a token."""

    verdict: Verdict
    verifier: Verifier | None = None
    """None: it has no token with this id."""
