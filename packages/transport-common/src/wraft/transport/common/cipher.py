"""Authenticated encryption. `native` implements it for processes, and `browser` for pages."""

import os
from collections.abc import Sequence
from typing import Final, Protocol, TypeAlias

_NONCE_BYTES: Final = 12

Item: TypeAlias = tuple[bytes, bytes, bytes]
"""A nonce of 12 bytes, the data, and the associated data."""


class Cipher(Protocol):
    """AES-256-GCM with one key. Items are batched, because each call is expensive in a page."""

    async def encrypt(self, items: Sequence[Item]) -> list[bytes]:
        """Return each ciphertext, with its tag of 16 bytes at the end."""

    async def decrypt(self, items: Sequence[Item]) -> list[bytes] | None:
        """Return each plaintext, or None if one of them is not authentic."""


async def seal(cipher: Cipher, items: Sequence[tuple[bytes, bytes]]) -> list[bytes]:
    """Encrypt pairs of data and associated data. Each result begins with its random nonce."""
    plain = [(os.urandom(_NONCE_BYTES), data, context) for data, context in items]
    encrypted = await cipher.encrypt(plain)
    return [nonce + data for (nonce, _, _), data in zip(plain, encrypted, strict=True)]


async def unseal(cipher: Cipher, items: Sequence[tuple[bytes, bytes]]) -> list[bytes] | None:
    """Decrypt the results of `seal`, or return None if one of them is not authentic."""
    if any(len(data) < _NONCE_BYTES for data, _ in items):
        return None
    split = [(data[:_NONCE_BYTES], data[_NONCE_BYTES:], context) for data, context in items]
    return await cipher.decrypt(split)
