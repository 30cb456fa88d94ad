"""A member receives a snapshot from the leader and installs it."""

from collections.abc import Callable
from hashlib import sha256

import pytest
from msgspec.structs import replace

from tests.unit.core.support import Member, append, indexes, only
from wraft.core import Config, NodeId
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import Checkpoint, Output
from wraft.core._consensus.log import (
    EncodedSnapshot,
    Snapshot,
    decode_snapshot,
    encode_snapshot,
    prepare_snapshot,
)
from wraft.core._wire.messages import AppendReply, InstallSnapshot, SnapshotReply
from wraft.core._wire.records import Incarnation

SNAPSHOT = Snapshot(9, 3, 8, Configuration.of("abcd"), bytes(range(150)))
ENCODED = prepare_snapshot(SNAPSHOT)
SIZE = len(ENCODED.payload)


def chunk(
    offset: int = 0, size: int = SIZE, *, term: int = 4, encoded: EncodedSnapshot = ENCODED
) -> InstallSnapshot:
    """Return a chunk of a snapshot. With the size 0 it is the probe number `offset`."""
    data = encoded.payload[offset : offset + size]
    total = len(encoded.payload)
    return InstallSnapshot(term, encoded.index, encoded.term, total, encoded.digest, offset, data)


def install(member: Member, sender: NodeId = "b") -> Output:
    return member.receive(sender, chunk())


def test_a_reply_says_how_many_bytes_have_arrived() -> None:
    member = Member([1, 1], incarnation=Incarnation(3, True, 1))
    recovering = (3, True)
    out = member.receive("b", chunk(0, 60))
    assert only(out, SnapshotReply) == SnapshotReply(4, ENCODED.digest, 60, 0, 0, *recovering)
    probe = replace(chunk(7, 0), read_round=5)
    out = member.receive("b", probe)
    assert only(out, SnapshotReply) == SnapshotReply(4, ENCODED.digest, 60, 7, 5, *recovering)
    assert (member.raft.leader, member.raft.term) == ("b", 4)


def test_a_complete_snapshot_replaces_the_log() -> None:
    member = Member([1, *[2] * 12], slow=True)
    for offset in range(0, SIZE - 7, 7):
        member.receive("b", chunk(offset, 7))
    out = member.receive("b", replace(chunk(SIZE - 7, 7), read_round=5))
    checkpoint = out.write
    assert isinstance(checkpoint, Checkpoint)
    assert (checkpoint.snapshot, checkpoint.base_index, checkpoint.entries) == (SNAPSHOT, 9, [])
    assert only(out, AppendReply) == AppendReply(4, True, 9, read_round=5)
    assert (out.sends[0].after, out.install) == (checkpoint.id, None)
    assert member.persist().install == SNAPSHOT
    assert (member.raft.applied_index, member.raft.log.last_index) == (9, 9)


def test_entries_can_follow_in_the_same_step() -> None:
    member = Member([1, 1])
    out = member.receive("b", chunk(), append(4, 9, 3, [4, 4], commit=10))
    assert isinstance(out.write, Checkpoint)
    assert indexes(out.write.entries) == [10, 11]
    assert only(out, AppendReply) == AppendReply(4, True, 11)


@pytest.mark.parametrize("commit", [0, 11])
def test_a_snapshot_of_known_entries_is_not_needed(commit: int) -> None:
    member = Member([1, *[3] * 9])
    member.follow("b", commit=commit, term=4)
    out = member.receive("b", replace(chunk(1, 0), read_round=5))
    assert only(out, AppendReply) == AppendReply(4, True, 9, read_round=5)
    assert (member.raft.commit_index, member.raft.snapshot) == (max(commit, 9), None)


def test_another_leader_can_continue_with_the_same_snapshot() -> None:
    member = Member([1, 1])
    member.receive("b", chunk(0, 60))
    assert only(member.receive("c", chunk(1, 0, term=5)), SnapshotReply).offset == 60
    other = prepare_snapshot(replace(SNAPSHOT, data=b"other"))
    out = member.receive("c", chunk(1, 0, term=5, encoded=other))
    assert only(out, SnapshotReply).offset == 0


def test_late_chunks_of_an_installed_snapshot_do_not_disturb_the_next_one() -> None:
    member = Member([1, 1])
    install(member)
    later = prepare_snapshot(replace(SNAPSHOT, index=20, term=4))
    member.receive("b", chunk(0, 60, encoded=later))
    install(member)
    member.receive("b", chunk(60, encoded=later))
    assert member.raft.commit_index == 20


def test_an_invalid_snapshot_is_received_again() -> None:
    member = Member([1, 1])
    out = member.receive("b", replace(chunk(), data=bytes(SIZE)))
    assert only(out, SnapshotReply).offset == 0
    install(member)
    assert member.raft.snapshot == SNAPSHOT


@pytest.mark.parametrize("configuration_index", [10, -1])
def test_the_configuration_must_be_of_an_entry_in_the_snapshot(configuration_index: int) -> None:
    member = Member([1, 1])
    invalid = replace(SNAPSHOT, configuration_index=configuration_index)
    member.receive("b", chunk(encoded=prepare_snapshot(invalid)))
    assert member.raft.snapshot is None


def test_a_snapshot_in_a_newer_format_is_reported_and_not_received_again() -> None:
    payload = b"\x96" + ENCODED.payload
    newer = EncodedSnapshot(9, 3, payload, sha256(payload).digest())
    member = Member([1, 1])
    for message, probe in ((chunk(0, 1000, encoded=newer), 0), (chunk(7, 0, encoded=newer), 7)):
        out = member.receive("b", message)
        assert out.incompatible == [("b", "its snapshot has a newer format: update this member")]
        assert only(out, SnapshotReply) == SnapshotReply(4, newer.digest, len(payload), probe)
    install(member)
    assert member.raft.snapshot == SNAPSHOT


def test_a_snapshot_above_the_quota_is_received() -> None:
    """Otherwise this member would stay behind forever."""
    member = Member([1, 1], config=Config(quota_bytes=10_000))
    large = replace(SNAPSHOT, data=bytes(100_000))
    member.receive("b", chunk(0, 200_000, encoded=prepare_snapshot(large)))
    assert member.raft.snapshot == large


@pytest.mark.parametrize(
    "make, message",
    [
        (lambda: Member([1] * 3).lead(), chunk(0, 60, term=2)),
        (lambda: Member([1, 1]), replace(chunk(0, 60), last_term=5)),
    ],
    ids=["a second leader of the term", "a future term"],
)
def test_impossible_snapshots_are_ignored(
    make: Callable[[], Member], message: InstallSnapshot
) -> None:
    member = make()
    assert member.receive("b", message).sends == []
    assert member.raft.incoming is None


# --- The encoding of snapshots -------------------------------------------------------------------


SMALL = Snapshot(7, 2, 3, Configuration.of("abc", "d"), b"state")


@pytest.mark.parametrize(
    "data", [b"", b"\xff", b"\x01", encode_snapshot(SMALL)[:-1], b"\x91" * 100_000]
)
def test_invalid_bytes_are_no_snapshot(data: bytes) -> None:
    assert decode_snapshot(data) is None
