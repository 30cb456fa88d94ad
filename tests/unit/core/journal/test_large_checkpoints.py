"""A checkpoint is encoded without copying its snapshot more than once."""

import tracemalloc

import pytest

from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import Checkpoint
from wraft.core._consensus.log import Snapshot, encode_snapshot
from wraft.core._journal.records import checkpoint_record
from wraft.core._wire.records import CheckpointRecord, decode_record, encode_record


def checkpoint_of(size: int) -> Checkpoint:
    snapshot = Snapshot(5, 1, 1, Configuration.of("a"), b"x" * size)
    return Checkpoint(
        id=1,
        term=1,
        voted_for=None,
        snapshot=snapshot,
        base_index=5,
        base_term=1,
        entries=[],
        commit_index=5,
    )


@pytest.mark.parametrize("size", [0, 255, 256, 2**16 - 20, 2**16 - 1, 2**16, 2**20])
def test_its_bytes_are_those_of_an_ordinary_record(size: int) -> None:
    checkpoint = checkpoint_of(size)
    data = checkpoint_record(7, "a", checkpoint)
    record = decode_record(data)
    assert isinstance(record, CheckpointRecord)
    assert record.snapshot == encode_snapshot(checkpoint.snapshot)
    assert encode_record(record) == data


def test_it_copies_the_snapshot_once() -> None:
    checkpoint = checkpoint_of(2**22)
    tracemalloc.start()
    try:
        checkpoint_record(7, "a", checkpoint)
        _, peak = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert peak < 1.5 * 2**22
