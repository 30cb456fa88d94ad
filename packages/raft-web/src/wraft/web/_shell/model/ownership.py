"""Decides whether this device is an owner of a cluster.

The device that creates a cluster generates a secret, and publishes only its digest in the metadata.
The owner link carries the secret to other devices, so the rights never follow a person or a name.
A new link has a new secret, which revokes the rights of every other device.
Each page checks only itself: a modified one can still claim to be an owner.
"""

from __future__ import annotations

import secrets
from collections.abc import Mapping
from hashlib import sha256
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from wraft.web._shell.storage.cluster_store import OWNERSHIP, ClusterStore

OWNER_DIGEST: Final = "link/owner"
"""Metadata: the SHA-256 of the owners' secret."""

_SECRET_BYTES: Final = 12
"""Fewer than a cluster key has, so that a pasted owner link does not seem to have two keys."""


class _Notes(Struct, omit_defaults=True):
    secret: str = ""  # generated here, or verified
    claim: str | None = None  # Unverified. Any site can redirect to a wrong owner link.
    should_keep_link: bool = False


def _digest_of(secret: str) -> bytes:
    return sha256(secret.encode()).digest()


class Ownership:
    """This device's rights in one cluster."""

    def __init__(self, store: ClusterStore) -> None:
        self._store = store
        self._notes = store.load(OWNERSHIP, _Notes)
        self._digest: bytes | None = None

    @property
    def secret(self) -> str:
        """The secret of the owner link; "" if this device is not an owner."""
        secret = self._notes.secret
        return secret if self._digest in {None, _digest_of(secret)} else ""

    @property
    def is_owner(self) -> bool:
        return bool(self.secret)

    def is_owner_in(self, metadata: Mapping[str, bytes]) -> bool:
        """Return what `is_owner` is after an `update` with this metadata."""
        if (digest := metadata.get(OWNER_DIGEST)) is None:
            return bool(self._notes.secret)
        known = self._notes.secret, self._notes.claim
        return any(secret and _digest_of(secret) == digest for secret in known)

    @property
    def should_keep_link(self) -> bool:
        """Whether the user has made this link, and has yet to read about its owner link."""
        return self.is_owner and self._notes.should_keep_link

    @property
    def has_wrong_link(self) -> bool:
        """Whether the user is a guest although they have opened an owner link."""
        return self._notes.claim is not None and self._digest is not None

    def dismiss_notice(self) -> None:
        """End `should_keep_link` and `has_wrong_link`."""
        self._note(should_keep_link=False)
        if self.has_wrong_link:
            self._note(claim=None)

    async def create(self) -> None:
        """Become the owner of a new cluster. Idempotent."""
        if not self._notes.secret:
            self._note(secret=secrets.token_hex(_SECRET_BYTES), should_keep_link=True)
            await self._store.flush()  # No other device has the secret.

    def claim(self, secret: str) -> None:
        """Store the secret of an owner link for `update` to verify, before the member starts."""
        self._note(claim=secret)

    def update(self, metadata: Mapping[str, bytes]) -> None:
        """Follow the cluster's metadata."""
        self._digest = metadata.get(OWNER_DIGEST)
        for secret in self._notes.secret, self._notes.claim:
            if secret and _digest_of(secret) == self._digest:
                self._note(secret=secret, claim=None)

    def unpublished(self) -> dict[str, bytes]:
        """Return the metadata that the cluster lacks about its owners."""
        is_missing = self.is_owner and self._digest is None
        return {OWNER_DIGEST: _digest_of(self.secret)} if is_missing else {}

    def _note(self, **changes: object) -> None:
        """If the browser has no space, the notes last until the page is closed."""
        if (notes := replace(self._notes, **changes)) != self._notes:
            self._notes = notes
            self._store.save(OWNERSHIP, notes)
