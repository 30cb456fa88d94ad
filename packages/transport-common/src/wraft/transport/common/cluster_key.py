"""Cluster keys and view keys: generating them, parsing them, and deriving names from them.

The cluster key is a cluster's only secret, and anyone who knows it can join. The introducer and the
storage see only derived names, which do not reveal it.

The key's first digit encodes the cluster's `Durability` and its `Kind`, so all members agree on
both without communicating, and neither ever changes.
"""

from __future__ import annotations

import base64
import hashlib
import re
import secrets
from enum import StrEnum
from typing import Final, Self
from urllib.parse import unquote

from msgspec import Struct

KEY_DIGITS: Final = 32
"""The length of a cluster key in hexadecimal digits. Of its 128 bits, 126 are random."""

_BROWSER_BIT: Final = 8
_KEPT_BIT: Final = 4

LINK_QUERY: Final = "?shared"
"""Precedes the `#` in an invite link, so that the page can tell when the key has been cut off."""

_KEY: Final = re.compile(rf"[0-9a-f]{{{KEY_DIGITS}}}", re.IGNORECASE)
_KEY_IN_TEXT: Final = re.compile(
    rf"(?:(?<![0-9a-z])|(?<=%23)|(?<=%2523)){_KEY.pattern}(?![0-9a-z])", re.IGNORECASE
)

VIEW_SECRET_BYTES: Final = 16
_PUBLIC_KEY_BYTES: Final = 32

_VIEW_PREFIX: Final = "view"
"""No separator follows it, so no part of a view key looks like a cluster key."""

VIEW_KEY_IN_TEXT: Final = re.compile(rf"{_VIEW_PREFIX}[a-z2-7]{{26,}}", re.IGNORECASE | re.ASCII)
"""Matches a view key, even a truncated one: its first 26 characters contain the whole secret."""

_WHOLE_VIEW_KEY: Final = re.compile(rf"{_VIEW_PREFIX}([a-z2-7]{{80}})", re.IGNORECASE | re.ASCII)


class Durability(StrEnum):
    """Where a browser window stores a log entry before it acknowledges it.

    Browser windows write terms and votes to disk in both modes. Headless members write everything
    to disk.
    """

    DISK = "disk"
    """On disk, in IndexedDB. No acknowledged entry is lost if the browser is killed."""
    BROWSER = "browser"
    """In localStorage, which is faster. If the browser is killed, up to a minute may be lost.
    The window detects this and recovers from the majority (`docs/explanation/durability.md`)."""


class Kind(StrEnum):
    """Who stores a cluster's log and votes. To change it, copy the state to a new key."""

    DEVICES = "devices"
    """Only the members, so a write needs a majority of their voters. Keepers at most relay."""
    KEPT = "kept"
    """Keepers, which store an encrypted log, so a member can write while no other is online."""


class ViewKey(Struct, frozen=True):
    """The key in a view-only link, which can read a cluster's data but not change it.

    `wraft.transport.keeper.view_key_of` derives it from the cluster key with a one-way function.
    `str` returns its text form: "view" followed by 80 Base32 characters that include a checksum.

    :raises ValueError: a field has the wrong size
    """

    secret: bytes
    """The 16 bytes from which the decryption keys are derived."""
    public_key: bytes
    """The 32-byte Ed25519 key that verifies the members' signatures."""

    def __post_init__(self) -> None:
        if (len(self.secret), len(self.public_key)) != (VIEW_SECRET_BYTES, _PUBLIC_KEY_BYTES):
            raise ValueError("a view key has a secret of 16 bytes, and a public key of 32")

    def __str__(self) -> str:
        data = self.secret + self.public_key
        checksum = hashlib.sha256(data).digest()[:2]
        return _VIEW_PREFIX + base64.b32encode(data + checksum).decode().lower()

    def __repr__(self) -> str:
        return "ViewKey(...)"  # The secret must not get into a log.

    @classmethod
    def parse(cls, text: str) -> Self:
        """Extract the view key from a text, such as a view-only link.

        :raises ValueError: the key is missing or damaged
        """
        if found := _WHOLE_VIEW_KEY.search(text):
            data = base64.b32decode(found[1], casefold=True)
            key = cls(data[:VIEW_SECRET_BYTES], data[VIEW_SECRET_BYTES:-2])
            if str(key) == found[0].lower():
                return key
        raise ValueError("This view-only link is incomplete: check that you copied all of it.")


class InvalidInvitationError(ValueError):
    """A text contains no usable cluster key. The message tells the user what to paste instead."""


def new_key(durability: Durability = Durability.DISK, kind: Kind = Kind.DEVICES) -> str:
    """Generate the key for a new cluster.

    :raises ValueError: `durability` is not a `Durability`, or `kind` is not a `Kind`.
    """
    first = secrets.randbelow(_KEPT_BIT)
    if Durability(durability) is Durability.BROWSER:
        first |= _BROWSER_BIT
    if Kind(kind) is Kind.KEPT:
        first |= _KEPT_BIT
    return f"{first:x}{secrets.token_hex(KEY_DIGITS // 2)[1:]}"


def is_key(value: object) -> bool:
    """Whether `value` is exactly one cluster key, in upper or lower case."""
    return isinstance(value, str) and _KEY.fullmatch(value) is not None


def durability_of(key: str) -> Durability:
    """Return the durability of a cluster: a first digit from 8 to f means `BROWSER`.

    :raises ValueError: it is not a cluster key.
    """
    return Durability.BROWSER if _first_digit(key) & _BROWSER_BIT else Durability.DISK


def kind_of(key: str) -> Kind:
    """Return the kind of a cluster: a first digit from 4 to 7 or from c to f means `KEPT`.

    :raises ValueError: it is not a cluster key.
    """
    return Kind.KEPT if _first_digit(key) & _KEPT_BIT else Kind.DEVICES


def _first_digit(key: str) -> int:
    if not is_key(key):
        raise ValueError(f"not a cluster key: a key has {KEY_DIGITS} hexadecimal digits")
    return int(key[0], 16)


def key_bytes(key: str) -> bytes:
    """Return the 16 bytes of a cluster key.

    :raises ValueError: `key` is not a lower-case cluster key.
    """
    if not is_key(key) or key != key.lower():
        raise ValueError(f"not a cluster key: a key has {KEY_DIGITS} lower-case hexadecimal digits")
    return bytes.fromhex(key)


def room_id(key: str) -> str:
    """Return the id of the cluster's room at the introducer: a hash, which does not reveal the key.

    :raises ValueError: `key` is not a lower-case cluster key.
    """
    return hashlib.sha256(b"raft room " + key_bytes(key)).hexdigest()


def cluster_name(key: str) -> str:
    """Return the 16-digit name under which the cluster is stored. It does not reveal the key.

    :raises ValueError: `key` is not a lower-case cluster key.
    """
    return room_id(key)[:16]


def unescape(link: str) -> str:
    """Undo percent-encoding, which messaging apps and mail filters apply up to twice."""
    return unquote(unquote(link))


def parse_invitation(text: str) -> str:
    """Extract the cluster key from pasted text: an invite link, or the key itself.

    :raises InvalidInvitationError: the text contains no key, or more than one.
    """
    if not text.strip():
        raise InvalidInvitationError("Enter the cluster key or an invite link.")
    found = {match.group().lower() for match in _KEY_IN_TEXT.finditer(unescape(text))}
    if len(found) > 1:
        raise InvalidInvitationError("This contains more than one cluster key: enter only one.")
    if not found and VIEW_KEY_IN_TEXT.search(text):
        raise InvalidInvitationError(
            "This is a view-only link: it opens in a browser and cannot change anything. To take"
            " part, ask for an invite link."
        )
    if not found:
        raise InvalidInvitationError(
            f"This is neither a cluster key nor an invite link. A key has {KEY_DIGITS} characters,"
            " 0 to 9 and a to f: check that you copied all of them."
        )
    return found.pop()


def parse_keys(text: str) -> tuple[str, ...]:
    """Return the keys of a key file, which has one key or link per line.

    During a key rotation it has two: the old key, followed by the new one.

    :raises InvalidInvitationError: a line has no key, there are more than two keys, or one of two
        is `Kind.KEPT`: a kind never changes, and a keeper's copy is encrypted with a single key.
    """
    lines = [line for line in text.splitlines() if line.strip()] or [""]
    keys = tuple(dict.fromkeys(map(parse_invitation, lines)))
    if len(keys) > 2:
        raise InvalidInvitationError(
            f"This contains {len(keys)} cluster keys: use one, or the old one and the new one."
        )
    if len(keys) == 2 and Kind.KEPT in map(kind_of, keys):
        raise InvalidInvitationError(
            "This contains two cluster keys, but only devices-only keys can be rotated. To move"
            " from or to a kept key, back up the cluster and restore it with only the new key."
        )
    return keys
