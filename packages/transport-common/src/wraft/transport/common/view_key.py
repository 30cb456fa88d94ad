"""The key in a link to view: it reads a cluster's data, and cannot change it.

`wraft.transport.keeper.view_key_of` derives it from the cluster key. There is no way back.
"""

import base64
import hashlib
import re
from typing import Final, Self

from msgspec import Struct

SECRET_BYTES: Final = 16
_PUBLIC_KEY_BYTES: Final = 32

PREFIX: Final = "view"
"""No separator follows it, so no part of a view key looks like a cluster key."""

VIEW_KEY_IN_TEXT: Final = re.compile(rf"{PREFIX}[a-z2-7]{{26,}}", re.IGNORECASE | re.ASCII)
"""Finds a view key, also one whose end was cut off: 26 characters have all of its secret."""

_WHOLE: Final = re.compile(rf"{PREFIX}([a-z2-7]{{80}})", re.IGNORECASE | re.ASCII)


class ViewKey(Struct, frozen=True):
    """`str` gives its text: "view", and 80 characters of Base32 with a checksum.

    :raises ValueError: a field has the wrong size
    """

    secret: bytes
    """16 bytes, from which the keys for decryption are derived."""
    public_key: bytes
    """32 bytes of Ed25519. It verifies what members have signed."""

    def __post_init__(self) -> None:
        if (len(self.secret), len(self.public_key)) != (SECRET_BYTES, _PUBLIC_KEY_BYTES):
            raise ValueError("a view key has a secret of 16 bytes, and a public key of 32")

    def __str__(self) -> str:
        data = self.secret + self.public_key
        return PREFIX + base64.b32encode(data + hashlib.sha256(data).digest()[:2]).decode().lower()

    def __repr__(self) -> str:
        return "ViewKey(...)"  # The secret must not get into a log.

    @classmethod
    def parse(cls, text: str) -> Self:
        """Find the view key in a text, such as a link.

        :raises ValueError: it has none, or a damaged one
        """
        if found := _WHOLE.search(text):
            data = base64.b32decode(found[1], casefold=True)
            key = cls(data[:SECRET_BYTES], data[SECRET_BYTES:-2])
            if str(key) == found[0].lower():
                return key
        raise ValueError("This is no complete link to view: check that you copied all of it.")
