"""The encoding of snapshots."""

import pytest
from msgspec.structs import replace

from wraft.core.consensus.configuration import Configuration
from wraft.core.consensus.log import Snapshot, decode_snapshot, encode_snapshot
from wraft.core.consensus.snapshot_chunks import prepare_snapshot

SNAPSHOT = Snapshot(7, 2, 3, Configuration.of("abc", "d"), b"state")


def test_a_snapshot_can_be_decoded() -> None:
    assert decode_snapshot(encode_snapshot(SNAPSHOT)) == SNAPSHOT


@pytest.mark.parametrize(
    "data", [b"", b"\xff", b"\x01", encode_snapshot(SNAPSHOT)[:-1], b"\x91" * 100_000]
)
def test_invalid_bytes_are_no_snapshot(data: bytes) -> None:
    assert decode_snapshot(data) is None


def test_equal_snapshots_have_the_same_digest() -> None:
    assert prepare_snapshot(replace(SNAPSHOT)) == prepare_snapshot(SNAPSHOT)
    other = replace(SNAPSHOT, data=b"other")
    assert prepare_snapshot(other).digest != prepare_snapshot(SNAPSHOT).digest
