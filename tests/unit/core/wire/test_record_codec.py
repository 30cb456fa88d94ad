"""Records are encoded with a version and a checksum, and any damage is detected."""

from contextlib import suppress
from zlib import crc32

import msgspec
import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from tests.unit.core.documents import documented, fields_of, tag_of
from tests.unit.core.strategies import records
from tests.unit.core.support import sealed
from wraft.core._wire.records import (
    CheckpointRecord,
    DigestRecord,
    IdentityRecord,
    Record,
    Step,
    decode_record,
    encode_record,
)
from wraft.core.errors import JournalDamaged, UnsupportedVersion

DEEP = b"\x91" * 100_000 + b"\x01"
"""An array in an array, and so on."""


@given(records)
def test_a_record_is_decoded_as_it_was(record: Record) -> None:
    assert decode_record(encode_record(record)) == record


def test_a_record_is_a_version_a_checksum_and_its_content() -> None:
    body = b"\x94\x00\x01\xa1a\xc3"
    checksum = crc32(b"\x01" + body).to_bytes(4, "big")
    assert encode_record(IdentityRecord(1, "a", bootstraps=True)) == b"\x01" + checksum + body


def test_the_documentation_has_all_records_and_their_fields() -> None:
    identity = ["sequence=1", "node_id", "bootstraps=False"]
    assert documented("journal.md") == {
        (tag_of(IdentityRecord), "IdentityRecord"): identity,
        (tag_of(Step), "Step"): fields_of(Step),
        (tag_of(CheckpointRecord), "CheckpointRecord"): fields_of(CheckpointRecord),
        (tag_of(DigestRecord), "DigestRecord"): fields_of(DigestRecord),
    }


@given(records, st.data())
def test_any_damage_to_a_record_is_detected(record: Record, data: st.DataObject) -> None:
    stored = encode_record(record)
    position = data.draw(st.integers(0, len(stored) - 1))
    changed = bytearray(stored)
    changed[position] ^= data.draw(st.integers(1, 255))
    for damaged in (bytes(changed), stored[:position], stored + stored[:1]):
        with pytest.raises(JournalDamaged):
            decode_record(damaged)


@given(st.binary(min_size=1))
@example(b"\x93\x00\x01\xa1\xff")  # text that is not UTF-8
def test_any_content_with_a_right_checksum_is_a_record_or_an_error(body: bytes) -> None:
    with suppress(JournalDamaged, UnsupportedVersion):
        decode_record(sealed(body))


def test_a_record_may_be_nested_too_deeply() -> None:
    with pytest.raises(JournalDamaged, match="nested over 500 levels"):
        decode_record(sealed(b"\x95\x00\x01\xa1a\xc2" + DEEP))


@pytest.mark.parametrize(
    "record,unknown",
    [
        ([9, 2, "anything"], "a record of kind 9"),
        ([1, 2, 1, None, 0, [[1, 1, 7, b"x"]]], "an entry of kind 7"),
        ([2, 2, "a", 1, None, b"", 0, 0, [[1, 1, 7, b"x"]], 1], "an entry of kind 7"),
    ],
)
def test_records_of_a_newer_version(record: object, unknown: str) -> None:
    with pytest.raises(UnsupportedVersion, match=f"{unknown}, which is unknown to this program"):
        decode_record(sealed(msgspec.msgpack.encode(record)))
