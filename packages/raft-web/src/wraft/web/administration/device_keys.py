"""The key pairs of devices, with which one of them gives a new cluster key to some of the others.

Whoever has the old link can read all traffic, and claim any member's id. So a device trusts only
the first public key that it has seen for an id. `docs/reference/security.md` has the protocol.
"""

from __future__ import annotations

import hmac
import secrets
import time
from collections.abc import Collection
from hashlib import sha256
from typing import TYPE_CHECKING, Final, Protocol

import msgspec
from msgspec import Struct

from wraft.core import MsgpackDecoder
from wraft.transport.common.cluster_key import key_bytes
from wraft.transport.common.member_id import MemberId
from wraft.web.storage.cluster_store import DEVICE_KEYS

if TYPE_CHECKING:
    from wraft.transport.keeper.platform import Cipher
    from wraft.web.storage.cluster_store import ClusterStore

MAX_DEVICES: Final = 500
"""Later ones get a new link by hand. No key makes room: an impostor could take its place."""

_PUBLIC_BYTES: Final = 65
_NONCE_BYTES: Final = 12
_SEED_BYTES: Final = 16
_SEALED_BYTES: Final = _NONCE_BYTES + _SEED_BYTES + 16  # with the tag


class Crypto(Protocol):
    """ECDH on P-256."""

    async def generate(self) -> tuple[bytes, bytes]:
        """Return a new private key in PKCS #8, and its public key as an uncompressed point."""

    async def agree(self, private: bytes, public: bytes, info: bytes) -> Cipher | None:
        """Return AES-GCM with HKDF-SHA256 of the shared secret; None if a key is invalid."""


class Closing(Struct, frozen=True, array_like=True):
    """The metadata that closes a cluster: the seed of the next key, for each device that moves."""

    founder: MemberId
    sealed: dict[MemberId, bytes]


def decode_closing(data: bytes) -> Closing:
    """Return the closing in this metadata. One that is malformed names nobody."""
    try:
        return MsgpackDecoder(Closing).decode(data)
    except msgspec.DecodeError:
        return Closing("", {})


class _Device(Struct, frozen=True, array_like=True):
    public: bytes
    since: int  # seconds since 1970


class _Stored(Struct):
    private: bytes = b""
    public: bytes = b""
    devices: dict[str, _Device] = {}


class DeviceKeys:
    """This device's key pair for one cluster, and the public keys of the others."""

    def __init__(self, store: ClusterStore, crypto: Crypto) -> None:
        self._store = store
        self._crypto = crypto
        self._stored = store.load(DEVICE_KEYS, _Stored)

    async def start(self) -> None:
        """Make the key pair, unless it is stored."""
        if not self._stored.private:
            self._stored.private, self._stored.public = await self._crypto.generate()
            self.save()

    def save(self) -> bool:
        """Store all keys; return False if there is no space."""
        return self._store.save(DEVICE_KEYS, self._stored)

    @property
    def public(self) -> bytes:
        """This device's public key."""
        return self._stored.public

    def learn(self, member: str, public: bytes) -> None:
        """Remember the key of a member, if it is the first one."""
        devices = self._stored.devices
        if member not in devices and len(public) == _PUBLIC_BYTES and len(devices) < MAX_DEVICES:
            devices[member] = _Device(public, int(time.time()))
            self.save()

    def known_for(self, member: str) -> float | None:
        """Return the seconds since the key of a member was first seen; None if it never was."""
        device = self._stored.devices.get(member)
        return None if device is None else time.time() - device.since

    async def seal(self, own: str, others: Collection[str]) -> bytes:
        """Return an encoded `Closing` that gives a new key to this member and to these others."""
        members, seed = {own, *others}, secrets.token_bytes(_SEED_BYTES)
        sealed = dict.fromkeys(members, b"")  # An invalid public key gets nothing.
        for member in members:
            if cipher := await self._cipher(own, member, (own, member, sorted(members))):
                nonce = secrets.token_bytes(_NONCE_BYTES)
                sealed[member] = nonce + (await cipher.encrypt([(nonce, seed, b"")]))[0]
        return msgspec.msgpack.encode(Closing(own, sealed))

    async def open(self, closing: Closing, own: str) -> str | None:
        """Return the new cluster key, if the founder has sealed it for this member."""
        founder, data = closing.founder, closing.sealed.get(own, b"")
        if len(data) != _SEALED_BYTES:
            return None
        cipher = await self._cipher(own, founder, (founder, own, sorted(closing.sealed)))
        opened = cipher and await cipher.decrypt([(data[:_NONCE_BYTES], data[_NONCE_BYTES:], b"")])
        return self._key_from(opened[0]) if opened else None

    def _key_from(self, seed: bytes) -> str:
        """A founder who could choose the key could lead this device into another of its lists."""
        key = hmac.digest(seed, f"wraft new link key 1 {self._store.name}".encode(), sha256)
        durability = key_bytes(self._store.key)[0] & 0x80
        return (bytes([durability | key[0] & 0x7F]) + key[1:16]).hex()

    async def _cipher(self, own: str, peer: str, roles: object) -> Cipher | None:
        device = _Device(self.public, 0) if peer == own else self._stored.devices.get(peer)
        if device is None:
            return None
        info = msgspec.msgpack.encode(("wraft new link 1", self._store.name, roles))
        # Hashed, because WebCrypto takes at most 1024 bytes there.
        return await self._crypto.agree(self._stored.private, device.public, sha256(info).digest())
