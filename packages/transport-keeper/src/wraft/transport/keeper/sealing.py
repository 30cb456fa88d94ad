"""Encrypts entries and snapshots on the way to a keeper, and decrypts them on the way back.

The associated data say where the bytes belong: in which cluster and generation, and at which index
and term. So a keeper cannot invent or move them. Each entry also contains the term of the one
before it. So a keeper cannot join entries of two leaders that never were in one log. It also
contains its time, which a keeper neither sees nor stores apart.
"""

import os
import struct
from collections.abc import Sequence
from typing import Final

import msgspec
from msgspec.structs import replace

from wraft.core.keeper import KeeperReply, KeeperRequest
from wraft.core.types import Term, generation_of
from wraft.core.wire.entries import Entry
from wraft.core.wire.messages import AppendEntries, FetchReply, InstallSnapshot
from wraft.transport.keeper.frames import SEAL_BYTES
from wraft.transport.keeper.platform import Cipher

_NONCE_BYTES: Final = 12
_HEAD: Final = struct.Struct(">QQ")
"""Before the data of an entry: the term of the entry before it, and its own time."""

_encode: Final = msgspec.msgpack.Encoder().encode


class Forged(Exception):
    """No member has written these bytes for this place."""


async def seal_request(cipher: Cipher, cluster: str, request: KeeperRequest) -> KeeperRequest:
    """Return the request as a keeper may see it."""
    if isinstance(request, InstallSnapshot) and request.data:
        place = _place_of_chunk(cluster, request.term, request)
        [data] = await _seal(cipher, [(request.data, place)])
        return replace(request, data=data)
    if not isinstance(request, AppendEntries):
        return request
    entries = request.entries
    before = (request.prev_log_term, *(entry.term for entry in entries))
    sealed = await _seal(
        cipher,
        [
            (
                _HEAD.pack(term, entry.time) + entry.data,
                _place_of_entry(cluster, request.term, entry),
            )
            for term, entry in zip(before, entries, strict=False)
        ],
    )
    hidden = (
        replace(entry, data=data, time=0) for entry, data in zip(entries, sealed, strict=True)
    )
    return replace(request, entries=tuple(hidden), lagging=(), prev_nonce=b"")


async def open_reply(cipher: Cipher, cluster: str, reply: KeeperReply) -> KeeperReply:
    """Return the reply with its plaintext.

    :raises Forged: some of it is not authentic
    """
    if not isinstance(reply, FetchReply):
        return reply
    chunk, count = reply.chunk, len(reply.entries)
    if chunk is not None:
        [data] = await _open(cipher, [(chunk.data, _place_of_chunk(cluster, reply.term, chunk))])
        chunk = replace(chunk, data=data)
    entries = (*reply.entries, *reply.term_starts)
    opened = await _open(
        cipher, [(entry.data, _place_of_entry(cluster, reply.term, entry)) for entry in entries]
    )
    before = (reply.after_term, *(entry.term for entry in reply.entries))
    for term, data in zip(before, opened[:count], strict=False):
        if _HEAD.unpack_from(data)[0] != term:
            raise Forged
    entries = tuple(
        replace(entry, data=data[_HEAD.size :], time=_HEAD.unpack_from(data)[1])
        for entry, data in zip(entries, opened, strict=True)
    )
    return replace(reply, entries=entries[:count], term_starts=entries[count:], chunk=chunk)


def _place_of_entry(cluster: str, term: Term, entry: Entry) -> bytes:
    return _encode(("entry", cluster, generation_of(term), entry.index, entry.term, entry.kind))


def _place_of_chunk(cluster: str, term: Term, chunk: InstallSnapshot) -> bytes:
    snapshot = (chunk.last_index, chunk.last_term, chunk.size, chunk.digest)
    return _encode(("chunk", cluster, generation_of(term), *snapshot, chunk.offset))


async def _seal(cipher: Cipher, plain: Sequence[tuple[bytes, bytes]]) -> list[bytes]:
    if not plain:
        return []
    items = [(os.urandom(_NONCE_BYTES), data, place) for data, place in plain]
    return [item[0] + data for item, data in zip(items, await cipher.encrypt(items), strict=True)]


async def _open(cipher: Cipher, sealed: Sequence[tuple[bytes, bytes]]) -> list[bytes]:
    if not sealed:
        return []
    if any(len(data) < SEAL_BYTES for data, _ in sealed):
        raise Forged
    items = [(data[:_NONCE_BYTES], data[_NONCE_BYTES:], place) for data, place in sealed]
    opened = await cipher.decrypt(items)
    if opened is None:
        raise Forged
    return opened
