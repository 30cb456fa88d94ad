"""The keys in a cluster's links: makes them, derives names, and finds them in a pasted text.

The cluster key is its only secret: who knows it can be a member. The introducer and the stored
data only know names that are derived from it and do not reveal it.

The first digit says how durable the browser windows of the cluster are. So all members agree on it
without asking, and it never changes.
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
"""Hexadecimal digits of a cluster key: one bit for the durability, and 127 random ones."""

LINK_QUERY: Final = "?shared"
"""It stands before the `#` of a link. It tells the page that a key was cut off."""

_KEY: Final = re.compile(rf"[0-9a-f]{{{KEY_DIGITS}}}", re.IGNORECASE)
_KEY_IN_TEXT: Final = re.compile(
    rf"(?:(?<![0-9a-z])|(?<=%23)|(?<=%2523)){_KEY.pattern}(?![0-9a-z])", re.IGNORECASE
)

VIEW_SECRET_BYTES: Final = 16
_PUBLIC_KEY_BYTES: Final = 32

_VIEW_PREFIX: Final = "view"
"""No separator follows it, so no part of a view key looks like a cluster key."""

VIEW_KEY_IN_TEXT: Final = re.compile(rf"{_VIEW_PREFIX}[a-z2-7]{{26,}}", re.IGNORECASE | re.ASCII)
"""Finds a view key, also one whose end was cut off: 26 characters have all of its secret."""

_WHOLE_VIEW_KEY: Final = re.compile(rf"{_VIEW_PREFIX}([a-z2-7]{{80}})", re.IGNORECASE | re.ASCII)


class Durability(StrEnum):
    """Where a browser window stores a log entry before it acknowledges it.

    Windows write terms and votes to the disk in both cases. Members without a browser write
    everything to the disk.
    """

    DISK = "disk"
    """On the disk, in IndexedDB. No acknowledged entry is lost when the browser is killed."""
    BROWSER = "browser"
    """In local storage, which is faster. A browser that is killed can lose its last seconds; then
    the window says so, and recovers from the majority (`docs/explanation/durability.md`)."""


class ViewKey(Struct, frozen=True):
    """The key in a link to view: it reads a cluster's data, and cannot change it.

    `wraft.transport.keeper.view_key_of` derives it from the cluster key, and there is no way back.
    `str` gives its text: "view", and 80 characters of Base32 with a checksum.

    :raises ValueError: a field has the wrong size
    """

    secret: bytes
    """16 bytes, from which the keys for decryption are derived."""
    public_key: bytes
    """32 bytes of Ed25519. It verifies what members have signed."""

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
        """Find the view key in a text, such as a link.

        :raises ValueError: it has none, or a damaged one
        """
        if found := _WHOLE_VIEW_KEY.search(text):
            data = base64.b32decode(found[1], casefold=True)
            key = cls(data[:VIEW_SECRET_BYTES], data[VIEW_SECRET_BYTES:-2])
            if str(key) == found[0].lower():
                return key
        raise ValueError("This is no complete link to view: check that you copied all of it.")


class InvalidInvitationError(ValueError):
    """A text has no cluster key in it. The message tells a user what to paste instead."""


def new_key(durability: Durability) -> str:
    """Make a cluster key for a new cluster of this durability.

    :raises ValueError: `durability` is something else.
    """
    first = 1 if Durability(durability) is Durability.BROWSER else 0
    bits = 4 * KEY_DIGITS - 1
    return f"{first << bits | secrets.randbits(bits):0{KEY_DIGITS}x}"


def is_key(value: object) -> bool:
    """Whether this is a string with a cluster key only. Capital letters are accepted."""
    return isinstance(value, str) and _KEY.fullmatch(value) is not None


def durability_of(key: str) -> Durability:
    """Return the durability of a cluster: a first digit from 8 to f means `BROWSER`.

    :raises ValueError: it is not a cluster key.
    """
    if not is_key(key):
        raise ValueError(f"not a cluster key: it has {KEY_DIGITS} hexadecimal digits")
    return Durability.BROWSER if int(key[0], 16) >= 8 else Durability.DISK


def key_bytes(key: str) -> bytes:
    """Return the 16 bytes of a cluster key.

    :raises ValueError: it is not a cluster key with lower-case letters.
    """
    if not is_key(key) or key != key.lower():
        raise ValueError(f"not a cluster key: it has {KEY_DIGITS} lower-case hexadecimal digits")
    return bytes.fromhex(key)


def room_id(key: str) -> str:
    """Return the id of the cluster's room at the introducer: a hash, which does not reveal the key.

    :raises ValueError: it is not a cluster key with lower-case letters.
    """
    return hashlib.sha256(b"raft room " + key_bytes(key)).hexdigest()


def cluster_name(key: str) -> str:
    """Return the cluster's name in stored data: 16 digits, which do not reveal the key.

    :raises ValueError: it is not a cluster key with lower-case letters.
    """
    return room_id(key)[:16]


def hide_keys(text: str) -> str:
    """Return a text for a log or a terminal, without what looks like a key or a token."""
    text = re.sub("wraft_[0-9a-f_]{20,}", "<a token>", text)
    return _KEY_IN_TEXT.sub("<a key>", VIEW_KEY_IN_TEXT.sub("<a key>", text))


def unescape(link: str) -> str:
    """Return a link without percent-encoding. Messengers and mail filters apply it up to twice."""
    return unquote(unquote(link))


def parse_invitation(text: str) -> str:
    """Find the cluster key in what a user pasted: the link of a member, or the key itself.

    :raises InvalidInvitationError: there is no key in it, or more than one.
    """
    if not text.strip():
        raise InvalidInvitationError("Give the cluster key, or the link of a member.")
    found = {match.group().lower() for match in _KEY_IN_TEXT.finditer(unescape(text))}
    if len(found) > 1:
        raise InvalidInvitationError("This has more than one cluster key: give only one.")
    if not found and VIEW_KEY_IN_TEXT.search(text):
        raise InvalidInvitationError(
            "This is a link to view: it opens in a browser, and can change nothing. To take part,"
            " ask for the link to edit."
        )
    if not found:
        raise InvalidInvitationError(
            "This is neither a cluster key nor a member's link. A key has"
            f" {KEY_DIGITS} characters, 0 to 9 and a to f: check that you copied all of them."
        )
    return found.pop()


def parse_keys(text: str) -> tuple[str, ...]:
    """Return the keys of a key file, which has one key or link per line.

    It has two while the key is changed: the old one, and then the new one.

    :raises InvalidInvitationError: a line has no key, or there are more than two keys.
    """
    lines = [line for line in text.splitlines() if line.strip()] or [""]
    keys = tuple(dict.fromkeys(map(parse_invitation, lines)))
    if len(keys) > 2:
        raise InvalidInvitationError(
            f"This has {len(keys)} cluster keys: give one, or the old one and the new one."
        )
    return keys
