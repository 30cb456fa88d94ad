"""Snapshots that a member takes, and that a leader sends to its peers.

`test_snapshot_transfer_installed.py` has the receiver.
"""

import pytest

from tests.unit.core.support import (
    ABC,
    Member,
    append,
    configured,
    entries,
    entry,
    indexes,
    leadership_of,
    only,
    sent,
)
from wraft.core import Config
from wraft.core._config import TRAILING_BYTES
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import (
    Checkpoint,
    Output,
    PeersChanged,
    Proposed,
    ReadRequested,
    SnapshotTaken,
)
from wraft.core._consensus.log import Snapshot
from wraft.core._consensus.progress import PROBE, SNAPSHOT
from wraft.core._wire.messages import AppendEntries, InstallSnapshot, SnapshotReply
from wraft.core.errors import InvariantBroken

ABCD = Configuration.of("abcd")
STATE = bytes(150)
TIGHT = Config(trailing_entries=0, snapshot_chunk_bytes=40, max_inflight_messages=2)


def take(member: Member, index: int | None = None) -> Output:
    """Take a snapshot, by default of all applied entries."""
    return member.step(SnapshotTaken(member.raft.applied_index if index is None else index, STATE))


# --- compaction ---------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "config, first_index",
    [
        (Config(trailing_entries=0), 9),
        (Config(trailing_entries=3), 6),
        (Config(), 1),
    ],
    ids=["none", "three entries", "all"],
)
def test_some_entries_before_the_snapshot_stay_in_the_log(config: Config, first_index: int) -> None:
    member = Member([1] * 9, config=config)
    member.follow(commit=8)
    checkpoint = take(member).write
    assert isinstance(checkpoint, Checkpoint)
    assert checkpoint.snapshot == Snapshot(8, 1, 1, ABC, STATE)
    assert indexes(checkpoint.entries) == [*range(first_index, 11)]
    assert member.raft.log.first_index == first_index


def test_the_entries_that_stay_have_a_limited_size() -> None:
    member = Member()
    member.raft.append([entry(index, 1, bytes(TRAILING_BYTES // 2)) for index in range(2, 6)])
    member.follow(commit=5)
    take(member)
    assert member.raft.log.first_index == 4


def test_a_snapshot_contains_the_configuration_in_force_at_its_index() -> None:
    member = Member([1], config=TIGHT)
    new = (*entries([2], 3), configured(4, 2, ABCD), *entries([2], 5))
    member.receive("b", AppendEntries(2, 2, 1, 3, new))
    take(member)
    assert member.raft.snapshot == Snapshot(3, 2, 1, ABC, STATE)
    assert member.raft.configuration == ABCD
    member.receive("c", append(3, 3, 2, [3]))
    assert member.raft.configuration == ABC, "the later one can still be truncated"


@pytest.mark.parametrize("index", [0, 3, 4])
def test_an_older_snapshot_is_ignored(index: int) -> None:
    member = Member([1] * 6, config=TIGHT)
    member.follow(commit=5)
    take(member)
    assert take(member, index).write is None


def test_a_snapshot_of_an_entry_that_is_not_applied_stops_the_member() -> None:
    member = Member([1] * 6)
    member.follow(commit=5)
    with pytest.raises(InvariantBroken, match="entry 6 has a snapshot, but it is not applied here"):
        take(member, 6)


# --- sent to peers ------------------------------------------------------------------------------


def leader(config: Config = TIGHT) -> Member:
    """Return a leader in term 2. "b" has its eight entries, and "c" has not replied."""
    member = Member([1] * 6, config=config).lead()
    member.accept("b")
    return member


def sending(config: Config = TIGHT) -> Member:
    """Return a leader that sends a snapshot of entry 8 to "c"."""
    member = leader(config)
    probe = only(take(member), InstallSnapshot)
    assert (probe.last_index, probe.last_term, probe.offset, probe.data) == (8, 2, 1, b"")
    assert leadership_of(member.raft).progress["c"].state is SNAPSHOT
    return member


def test_a_transfer_continues_although_there_is_a_newer_snapshot() -> None:
    member = sending()
    old = member.raft.encoded_snapshot
    assert old is not None
    for number in range(5):
        member.step(Proposed(number, bytes(100)))
    member.accept("b")
    take(member)
    assert member.raft.log.first_index == 9, "the peer needs the entries after the old one"
    out = member.receive("c", SnapshotReply(2, old.digest, 40, 0))
    assert {chunk.digest for chunk in sent(out, InstallSnapshot)} == {old.digest}


def test_a_peer_that_reconnects_gets_the_newest_snapshot() -> None:
    member = sending()
    member.step(Proposed(1, b"x"))
    member.accept("b")
    take(member)
    out = member.step(PeersChanged(frozenset("c")))
    (probe,) = sent(out, InstallSnapshot)
    assert (probe.last_index, probe.data) == (9, b"")


def test_replies_of_other_peers_or_about_other_snapshots_are_ignored() -> None:
    member = sending()
    for peer in "bcx":
        assert member.receive(peer, SnapshotReply(2, b"other", 0, 1)).sends == []


def test_a_new_member_gets_a_snapshot_only_if_it_needs_one() -> None:
    member = leader()
    take(member)
    assert member.raft.log.last_index == member.raft.log.base_index
    member.step(PeersChanged(frozenset("bcd")))
    assert leadership_of(member.raft).progress["d"].state is PROBE


def test_a_reply_confirms_its_read_round_unless_it_is_of_an_earlier_memory_epoch() -> None:
    member = sending()
    member.step(ReadRequested(7), ReadRequested(8))
    assert member.raft.encoded_snapshot is not None
    digest, number = member.raft.encoded_snapshot.digest, leadership_of(member.raft).read_round
    member.receive("c", SnapshotReply(2, digest, 0, 0, 0, 1, True))
    earlier = SnapshotReply(2, digest, 0, 0, number)
    assert member.receive("c", earlier).reads == (), "it is of an earlier memory epoch"
    member = sending()
    member.step(ReadRequested(7))
    assert member.receive("c", SnapshotReply(2, digest, 0, 0, 1)).reads == [7]
