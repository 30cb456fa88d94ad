"""Client tokens, and the keys with which a client and a member authenticate each other.

The secret is random, so it needs no key stretching. See `docs/reference/security.md` for the
protocol.
"""

from __future__ import annotations

import hmac
import re
import secrets
from enum import StrEnum
from typing import Final, NamedTuple

import msgspec

TOKEN_ID: Final = "[0-9a-f]{12}"  # noqa: S105 - a pattern
"""Matches a token's id, which is not secret."""

_TOKEN: Final = re.compile(f"wraft_({TOKEN_ID})_([0-9a-f]{{64}})")


class Verifier(msgspec.Struct, frozen=True, array_like=True):
    """What members store to verify a token. The token cannot be derived from it."""

    public_key: bytes
    """The Ed25519 key that verifies the client's proof."""
    server_key: bytes
    """The HMAC-SHA256 key for the member's proof."""


class ClientToken:
    """A parsed token. Its `repr` does not reveal the secret.

    :raises ValueError: the text is not a token
    """

    def __init__(self, text: str) -> None:
        match = _TOKEN.fullmatch(text.removeprefix("\N{BOM}").strip())  # `read_text` keeps a BOM.
        if match is None:
            raise ValueError(
                "this is not a token: a token starts with wraft_ and has 83 characters. Clients"
                " do not use the cluster key. Create a token with `wraft token create`"
            )
        self.id = match[1]
        secret = bytes.fromhex(match[2])
        self.client_key = hmac.digest(secret, b"Client Key", "sha256")
        self.server_key = hmac.digest(secret, b"Server Key", "sha256")


def new_token() -> str:
    """Generate a token with a 256-bit secret."""
    return f"wraft_{secrets.token_hex(6)}_{secrets.token_hex(32)}"


class Verdict(StrEnum):
    """The result of a member's token check."""

    ACCEPTED = "accepted"
    REVOKED = "revoked"
    EXPIRED = "expired"
    UNKNOWN = "unknown"
    UNAVAILABLE = "unavailable"
    """The member cannot check tokens at the moment."""

    def explain(self, token_id: str) -> str:
        """Return a message that explains the verdict and what to do about it."""
        advice = "An operator can create a new one with `wraft token create`"
        return {
            Verdict.ACCEPTED: f"the token {token_id} is valid",
            Verdict.REVOKED: f"the token {token_id} was revoked. {advice}",
            Verdict.EXPIRED: f"the token {token_id} has expired. {advice}",
            Verdict.UNKNOWN: (
                f"it does not know the token {token_id}, which belongs to another cluster, ended"
                f" long ago, or is newer than a restored backup. {advice}"
            ),
            Verdict.UNAVAILABLE: "it has no leader or is behind, so it cannot check a token. "
            "`wraft status` with --data or --key-file says why",
        }[self]


class Admission(NamedTuple):
    """The result of looking up a token id."""

    verdict: Verdict
    verifier: Verifier | None = None
    """None if the member knows no token with this id."""
