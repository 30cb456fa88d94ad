"""Signs and encrypts entries and snapshots on the way to a keeper, and opens them on the way back.

The associated data binds each ciphertext to its cluster, forced recovery, index and term, so a
keeper cannot invent or move entries, or lie in the header of a reply that has any. Receivers take
data under only one such header. Under it, no two leaders have the same term
(`wraft.core._consensus.extensions.keepers`), and each entry contains the term of its predecessor,
so a keeper cannot splice two logs. An entry's timestamp is inside the ciphertext too.

Viewers have the encryption key, but the signature stops them from writing even with a keeper's
help. See `docs/reference/security.md` for the key derivations.
"""

import struct
from collections.abc import Sequence
from typing import Final

import msgspec
from msgspec.structs import replace

from wraft.core._keeper import KeeperReply, KeeperRequest
from wraft.core._types import Entry, generation_of
from wraft.core._wire.messages import (
    AppendEntries,
    FetchReply,
    Header,
    InstallSnapshot,
    SnapshotReply,
)
from wraft.transport.common import ViewKey
from wraft.transport.common.cipher import seal, unseal
from wraft.transport.common.cluster_key import VIEW_SECRET_BYTES, key_bytes
from wraft.transport.keeper._platform import Platform, Signer
from wraft.transport.keeper.frames import SEAL_BYTES

_SIGNATURE_BYTES: Final = 64
_HEAD: Final = struct.Struct(">QQ")
"""Before the data of an entry: the term of the entry before it, and its own time."""

_encode: Final = msgspec.msgpack.Encoder().encode


class Forged(Exception):
    """These bytes were not written by a member for this position in the log."""


async def signer_of(cluster_key: str, platform: Platform) -> Signer:
    """Return the key that only members have. Sign only arrays whose first item names a purpose.

    :raises ValueError: the cluster key is malformed
    :raises Unsupported: the platform lacks the algorithms
    """
    return await platform.signer(key_bytes(cluster_key), b"wraft keeper signature 1")


async def view_key_of(cluster_key: str, platform: Platform) -> ViewKey:
    """Derive the view key, which can read this cluster's data but not change it.

    :raises ValueError: the cluster key is malformed
    :raises wraft.transport.keeper._platform.Unsupported: the platform lacks the algorithms
    """
    signer = await signer_of(cluster_key, platform)
    secret = await platform.derive(key_bytes(cluster_key), b"wraft view secret 1")
    return ViewKey(secret[:VIEW_SECRET_BYTES], signer.public_key)


class LogKey:
    """Seals and opens data, each for its place. Without `signer` it only opens."""

    def __init__(self, platform: Platform, view_key: ViewKey, signer: Signer | None = None) -> None:
        self._platform = platform
        self._cipher = platform.cipher(view_key.secret, b"wraft keeper log 1")
        self._public_key = view_key.public_key
        self._signer = signer
        self._secret = view_key.secret
        self.digests: dict[bytes, bytes] = {}
        """The digest of the snapshot that is being sent, by its name."""

    async def name_snapshot(self, digest: bytes) -> bytes:
        """Return a stable name. The digest itself would let a keeper test guesses of the state."""
        name = await self._platform.derive(self._secret, b"wraft snapshot name 1" + digest)
        self.digests = {name: digest}
        return name

    async def seal(self, plain: Sequence[tuple[bytes, bytes]]) -> list[bytes]:
        """The signature is encrypted too: a keeper could test its guesses against it."""
        if not plain:
            return []
        assert self._signer is not None  # noqa: S101 - a viewer sends nothing to seal
        signatures = await self._signer.sign([_signed(*item) for item in plain])
        items = [
            (signature + data, place)
            for signature, (data, place) in zip(signatures, plain, strict=True)
        ]
        return await seal(self._cipher, items)

    async def open(self, sealed: Sequence[tuple[bytes, bytes]]) -> list[bytes]:
        """Decrypt and authenticate sealed items.

        :raises Forged: one of them is not authentic
        """
        if not sealed:
            return []
        if any(len(data) < SEAL_BYTES for data, _ in sealed):
            raise Forged
        opened = await unseal(self._cipher, sealed)
        if opened is None:
            raise Forged
        signed = [
            (_signed(data[_SIGNATURE_BYTES:], place), data[:_SIGNATURE_BYTES])
            for data, (_, place) in zip(opened, sealed, strict=True)
        ]
        if not await self._platform.verify(self._public_key, signed):
            raise Forged
        return [data[_SIGNATURE_BYTES:] for data in opened]


def _signed(data: bytes, place: bytes) -> bytes:
    return _encode(("wraft keeper log 1", place, data))


async def seal_request(key: LogKey, header: Header, request: KeeperRequest) -> KeeperRequest:
    """Return the request as a keeper may see it."""
    if isinstance(request, InstallSnapshot):
        request = replace(request, digest=await key.name_snapshot(request.digest))
    if isinstance(request, InstallSnapshot) and request.data:
        place = _place_of_chunk(header, request)
        [data] = await key.seal([(request.data, place)])
        return replace(request, data=data)
    if not isinstance(request, AppendEntries):
        return request
    entries = request.entries
    before = (request.prev_log_term, *(entry.term for entry in entries))
    sealed = await key.seal(
        [
            (_HEAD.pack(term, entry.time) + entry.data, _place_of_entry(header, entry))
            for term, entry in zip(before, entries, strict=False)
        ],
    )
    hidden = (
        replace(entry, data=data, time=0) for entry, data in zip(entries, sealed, strict=True)
    )
    return replace(request, entries=tuple(hidden), lagging=())


async def open_reply(key: LogKey, header: Header, reply: KeeperReply) -> KeeperReply:
    """Return the reply with its plaintext.

    :raises Forged: some of it is not authentic
    """
    if isinstance(reply, SnapshotReply) and reply.digest:
        return replace(reply, digest=key.digests.get(reply.digest, b"unknown"))
    if not isinstance(reply, FetchReply):
        return reply
    chunk = reply.chunk
    entries = reply.entries
    if (chunk or entries) and generation_of(reply.term) != header.generation:
        raise Forged
    if chunk is not None:
        [data] = await key.open([(chunk.data, _place_of_chunk(header, chunk))])
        chunk = replace(chunk, data=data)
    opened = await key.open([(entry.data, _place_of_entry(header, entry)) for entry in entries])
    before = (reply.after_term, *(entry.term for entry in entries))
    for term, data in zip(before, opened, strict=False):
        if _HEAD.unpack_from(data)[0] != term:
            raise Forged
    entries = tuple(
        replace(entry, data=data[_HEAD.size :], time=_HEAD.unpack_from(data)[1])
        for entry, data in zip(entries, opened, strict=True)
    )
    return replace(reply, entries=entries, chunk=chunk)


def _place_of_entry(header: Header, entry: Entry) -> bytes:
    return _encode(("entry", *header.origin, entry.index, entry.term, entry.kind))


def _place_of_chunk(header: Header, chunk: InstallSnapshot) -> bytes:
    snapshot = (chunk.last_index, chunk.last_term, chunk.size, chunk.digest)
    return _encode(("chunk", *header.origin, *snapshot, chunk.offset))
