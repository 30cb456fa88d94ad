"""Snapshots: the state that replaces the log up to an index (paper, section 7)."""

from hashlib import sha256

import msgspec
from msgspec import Struct

from wraft.core.configuration.configuration import Configuration
from wraft.core.types import Index, Term
from wraft.core.wire.depth_limit import require_shallow
from wraft.core.wire.newer_versions import UNREADABLE


class Snapshot(Struct, frozen=True, array_like=True):
    """The result of all entries up to ``index``, which has ``term``.

    ``data`` is the encoded state machine. ``configuration`` was in force at ``index``, and is from
    entry ``configuration_index``.
    """

    index: Index
    term: Term
    configuration_index: Index
    configuration: Configuration
    data: bytes


class EncodedSnapshot(Struct, frozen=True):
    """A snapshot as it is sent to peers. The digest identifies it."""

    index: Index
    term: Term
    payload: bytes
    digest: bytes


_encode = msgspec.msgpack.Encoder().encode
_decode = msgspec.msgpack.Decoder(Snapshot).decode


def encode_snapshot(snapshot: Snapshot) -> bytes:
    """Encode a snapshot, to send or to store it."""
    return _encode(snapshot)


def decode_snapshot(payload: bytes) -> Snapshot | None:
    """Decode a snapshot. None if the bytes are invalid, or if a later version encoded them."""
    try:
        require_shallow(payload)
        return _decode(payload)
    except UNREADABLE:
        return None


def prepare_snapshot(snapshot: Snapshot) -> EncodedSnapshot:
    """Encode a snapshot for peers. This copies and hashes it, so do it once for all peers."""
    payload = encode_snapshot(snapshot)
    return EncodedSnapshot(snapshot.index, snapshot.term, payload, sha256(payload).digest())
