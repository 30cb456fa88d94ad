"""Encodes and decodes the records of a journal.

A record has a version (1 byte), the CRC-32 of all its other bytes (4 bytes, big-endian), then
msgpack.
"""

from typing import Final, get_args
from zlib import crc32

import msgspec

from wraft.core.errors import JournalDamaged, UnsupportedVersion
from wraft.core.wire.depth_limit import MAX_MESSAGE_NESTING, is_too_deep
from wraft.core.wire.newer_versions import UNREADABLE, entry_kinds, find_newer, tags_of
from wraft.core.wire.records import CheckpointRecord, Record, Step

RECORD_VERSION: Final = 1

_HEAD: Final = bytes([RECORD_VERSION])
_HEAD_SUM: Final = crc32(_HEAD)
_CHECKSUM_END: Final = 5

_encode = msgspec.msgpack.Encoder().encode
_decoder: msgspec.msgpack.Decoder[Record] = msgspec.msgpack.Decoder(Record)

_RECORDS: Final = tags_of(
    get_args(Record), {Step: entry_kinds(5), CheckpointRecord: entry_kinds(8)}
)


def encode_record(record: Record) -> bytes:
    """Encode a record."""
    body = _encode(record)
    return _HEAD + crc32(body, _HEAD_SUM).to_bytes(4, "big") + body


def decode_record(data: bytes) -> Record:
    """Decode a record.

    :raises UnsupportedVersion: a newer version wrote it
    :raises JournalDamaged: it is not what was written
    """
    if not data:
        raise JournalDamaged("it is empty")
    body = memoryview(data)[_CHECKSUM_END:]
    checksum = crc32(body, crc32(data[:1]))
    if len(data) <= _CHECKSUM_END or checksum != int.from_bytes(data[1:_CHECKSUM_END], "big"):
        raise JournalDamaged("its checksum is wrong")
    if data[0] != RECORD_VERSION:
        raise UnsupportedVersion(
            f"it has version {data[0]}, but this program knows only {RECORD_VERSION}: update it"
        )
    if len(data) > MAX_MESSAGE_NESTING and is_too_deep(data[_CHECKSUM_END:], MAX_MESSAGE_NESTING):
        raise JournalDamaged(f"it is nested over {MAX_MESSAGE_NESTING} levels")
    try:
        return _decoder.decode(body)
    except UNREADABLE as error:
        unknown = find_newer(body, "a record of kind", _RECORDS)
        if unknown is not None:
            raise UnsupportedVersion(
                f"it has {unknown}, which is unknown to this program: update it"
            ) from error
        raise JournalDamaged(f"it cannot be decoded: {error}") from error
