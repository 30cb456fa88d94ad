"""The encoding of snapshots."""

import pytest

from wraft.core.consensus.configuration import Configuration
from wraft.core.consensus.log import Snapshot, decode_snapshot, encode_snapshot

SNAPSHOT = Snapshot(7, 2, 3, Configuration.of("abc", "d"), b"state")


@pytest.mark.parametrize(
    "data", [b"", b"\xff", b"\x01", encode_snapshot(SNAPSHOT)[:-1], b"\x91" * 100_000]
)
def test_invalid_bytes_are_no_snapshot(data: bytes) -> None:
    assert decode_snapshot(data) is None
