"""All voters skip an entry for which ``State.apply`` has no memory or stack."""

from tests.unit.core.changes import HEARTBEAT, connect
from tests.unit.core.support import ABC, Member, append, entry, indexes, leadership_of, sent
from wraft.core.config import Config
from wraft.core.consensus.configuration import Configuration
from wraft.core.consensus.effects import (
    ApplyFailed,
    HeaderReceived,
    Output,
    Proposed,
    SnapshotTaken,
)
from wraft.core.consensus.faults.state_versions import commit_index_for, exhausted_voters
from wraft.core.consensus.membership.other_clusters import own_header
from wraft.core.types import NodeId, Role
from wraft.core.wire.entries import HOLD, NOOP, SKIP, Entry, EntryKind, name_entry, named_entry
from wraft.core.wire.messages import AppendEntries, AppendReply, Header
from wraft.core.wire.records import Incarnation

DEEP = 4
"""The entry for which there is not enough stack."""


def marks(member: Member) -> list[tuple[EntryKind, int]]:
    """Return the HOLDs and SKIPs in the log, with the entries that they name."""
    return [(each.kind, named_entry(each)) for each in member.raft.skips.entries]


def exhausted_leader(configuration: Configuration = ABC) -> Member:
    """Return a leader that is exhausted at entry 4. Nothing is known of the others."""
    member = Member([1], configuration=configuration).lead().settle()
    connect(member, configuration.members - {"a"})
    member.step(Proposed(1, b"deep"))
    member.accept("b")
    assert member.raft.applied_index == DEEP
    member.step(ApplyFailed(DEEP - 1, exhausted=True))
    return member


def hear(member: Member, *peers: NodeId, at: int = DEEP) -> Output:
    """The peers say that they are exhausted."""
    header = Header(can_apply=False, exhausted_at=at)
    return member.step(*(HeaderReceived(peer, header) for peer in peers))


def hold(member: Member, peer: NodeId, *, at: int = DEEP) -> Output:
    """A peer acknowledges the whole log, and says where it is exhausted."""
    match = member.raft.log.last_index
    return member.receive(peer, AppendReply(member.raft.term, True, match, exhausted_at=at))


def commit_indexes(member: Member) -> dict[NodeId, int]:
    """Send a heartbeat, and return the commit index that each peer gets."""
    return {
        peer: send.message.commit_index
        for send in member.step(after=4.1 * HEARTBEAT).sends  # Learners do not get each one.
        if isinstance(send.message, AppendEntries)
        for peer in send.to
    }


def follower(*entries: Entry, commit: int = 0) -> Member:
    """Return a follower with these entries from index 3 on, of leader "b"."""
    member = Member([1])
    member.receive("b", AppendEntries(entries[-1].term, 2, 1, commit, entries))
    return member


def mark(index: int, kind: EntryKind, named: int = 3, term: int = 1) -> Entry:
    return Entry(index, term, kind, name_entry(named))


# --- what a member says ------------------------------------------------------------------------


def test_a_member_says_where_it_is_exhausted() -> None:
    member = follower(entry(3, 1), commit=3)
    out = member.step(ApplyFailed(2, exhausted=True))
    assert out.write is not None
    assert out.write.incarnation is not None
    assert out.write.incarnation.exhausted_at == 3, "the journal knows it first"
    assert own_header(member.raft).exhausted_at == 3
    (reply,) = sent(member.receive("b", append(1, 3, 1, commit=3)), AppendReply)
    assert reply.exhausted_at == 3


def test_it_does_not_say_so_if_it_may_have_applied_the_entry_before() -> None:
    member = Member([1, 1])
    member.follow(commit=3)
    member.step(ApplyFailed(2, exhausted=True))
    assert (member.raft.can_apply, member.raft.skips.exhausted_at) == (False, 0)


def test_it_does_not_say_so_if_the_entry_was_written_by_a_newer_program() -> None:
    member = follower(entry(3, 1), commit=3)
    member.step(ApplyFailed(2))
    assert member.raft.skips.exhausted_at == 0


def test_an_entry_is_tried_again_after_a_start_when_the_journal_does_not_name_it() -> None:
    """Otherwise the next start would believe that the entry was never applied."""
    member = Member([1, 1], incarnation=Incarnation(exhausted_at=3), slow=True)
    member.follow(commit=3)
    assert member.raft.applied_index == 2
    (write,) = member.writes
    assert write.incarnation == Incarnation(configuration_index=1)
    assert indexes(member.persist().apply) == [3]
    member.step(ApplyFailed(2, exhausted=True))
    assert member.raft.skips.exhausted_at == 3, "it still knows that it has never applied it"


# --- the leader --------------------------------------------------------------------------------


def test_the_leader_skips_an_entry_if_all_voters_hold_it() -> None:
    member = exhausted_leader()
    hear(member, "b")
    assert marks(member) == []
    hear(member, "c")
    assert marks(member) == [(HOLD, DEEP)]
    hold(member, "b")
    member.accept("c")
    assert marks(member) == [(HOLD, DEEP)], "c may have applied it meanwhile"
    hold(member, "c")
    assert marks(member) == [(HOLD, DEEP), (SKIP, DEEP)]
    member.step(after=HEARTBEAT)
    assert len(marks(member)) == 2, "the SKIP is not committed yet"
    out = hold(member, "b")
    assert indexes(out.apply) == [1, 2, 3, 4, 5, 6]
    assert out.skipped == {DEEP}
    assert member.raft.can_apply
    assert leadership_of(member.raft).uncommitted_bytes == 0


def test_late_replies_do_not_count() -> None:
    member = exhausted_leader()
    before = member.raft.log.last_index
    hear(member, "b", "c")
    term = member.raft.term
    for peer in "bc":
        member.receive(peer, AppendReply(term, True, before, exhausted_at=DEEP))
        member.receive(peer, AppendReply(term, False, before + 1, exhausted_at=DEEP))
    assert marks(member) == [(HOLD, DEEP)]


def test_the_hold_must_be_durable_on_the_leader_as_well() -> None:
    member = exhausted_leader()
    member.slow = True
    hear(member, "b", "c")
    hold(member, "b")
    hold(member, "c")
    assert marks(member) == [(HOLD, DEEP)]
    member.persist()
    member.step(after=HEARTBEAT)
    assert marks(member) == [(HOLD, DEEP), (SKIP, DEEP)]


def test_a_voter_that_was_removed_since_counts() -> None:
    member = exhausted_leader()
    member.raft.configurations.append((DEEP + 1, Configuration.of("ab")))
    hear(member, "b")
    assert exhausted_voters(member.raft) == {}
    hear(member, "c")
    assert exhausted_voters(member.raft) == {"a": DEEP, "b": DEEP, "c": DEEP}


def test_a_voter_that_is_away_counts() -> None:
    member = exhausted_leader()
    connect(member, "b")
    hear(member, "b", "c")
    assert marks(member) == []
    assert member.step(after=HEARTBEAT).role is Role.FOLLOWER


def test_exhausted_voters_elect_a_leader() -> None:
    member = follower(entry(3, 1), commit=3)
    connect(member, "bc")
    member.step(ApplyFailed(2, exhausted=True))
    hear(member, "b", "c", at=3)
    member.wait()
    member.lead()


def test_the_last_of_several_entries_is_skipped_after_a_while() -> None:
    """The others may not know yet that the earlier one is skipped."""
    member = exhausted_leader()
    hear(member, "b", "c", at=DEEP - 1)
    assert marks(member) == []
    for _ in range(11):
        for peer in "bc":
            hold(member, peer, at=DEEP - 1)
        member.step(after=HEARTBEAT)
    assert marks(member) == [(HOLD, DEEP)]
    hold(member, "b", at=DEEP - 1)
    hold(member, "c", at=DEEP - 1)
    assert marks(member)[1:] == [(SKIP, DEEP)], "nobody has applied anything after entry 3"


def test_a_later_entry_replaces_the_held_one() -> None:
    member = exhausted_leader()
    hear(member, "b", "c")
    member.raft.skips.exhausted_at = DEEP + 1
    hear(member, "b", "c", at=DEEP + 1)
    assert marks(member) == [(HOLD, DEEP), (HOLD, DEEP + 1)]
    assert leadership_of(member.raft).holders == set()


# --- every member ------------------------------------------------------------------------------


def test_a_held_entry_is_not_applied() -> None:
    member = follower(entry(3, 1), mark(4, HOLD), entry(5, 1), commit=5)
    assert member.raft.applied_index == 2


def test_a_hold_ends_when_its_leader_can_skip_the_entry_no_more() -> None:
    for end in (Entry(5, 2, NOOP, b""), mark(5, HOLD, named=9)):
        member = follower(entry(3, 1), mark(4, HOLD), end, commit=4)
        assert member.raft.applied_index == 2, "there may be a SKIP before that entry"
        out = member.receive("b", append(end.term, 5, end.term, commit=5))
        assert (indexes(out.apply), out.skipped) == ([3, 4, 5], set())


def test_a_skipped_entry_is_never_applied() -> None:
    member = follower(entry(3, 1), mark(4, HOLD), mark(5, SKIP), commit=5)
    assert (member.raft.applied_index, member.out.skipped) == (5, {3})


def test_a_member_that_has_applied_the_entry_starts_again_from_its_snapshot() -> None:
    member = follower(entry(3, 1), commit=2)
    member.step(SnapshotTaken(2, b"before"))
    member.receive("b", append(1, 3, 1, commit=3))
    member.receive("b", AppendEntries(1, 3, 1, 4, (mark(4, SKIP),)))
    out = member.out
    assert out.install is not None
    assert out.install.data == b"before"
    assert (indexes(out.apply), out.skipped) == ([3, 4], {3})
    assert member.raft.skips.known_index == 3, "it must not say that it has never applied entry 3"


def test_other_members_do_not_start_again() -> None:
    member = follower(entry(3, 1), mark(4, HOLD), mark(5, SKIP), commit=5)
    member.receive("b", append(1, 5, 1, [1], commit=6))
    assert indexes(member.out.apply) == [6]


def test_a_snapshot_replaces_the_skipped_entry() -> None:
    """Although the log would keep the latest entries for others."""
    member = follower(entry(3, 1), mark(4, HOLD), mark(5, SKIP), entry(6, 1), commit=6)
    member.step(SnapshotTaken(6, b"without"))
    assert (member.raft.log.base_index, marks(member)) == (5, [])


def test_a_learner_applies_only_what_its_leader_has_applied() -> None:
    member = Member([1], configuration=Configuration.of("abc", "d"), config=Config())
    member.lead().settle()
    connect(member, "bcd")
    member.step(Proposed(1, b"deep"))
    member.accept("b")
    assert member.raft.commit_index == DEEP
    member.step(ApplyFailed(DEEP - 1, exhausted=True))
    assert commit_indexes(member) == {"b": DEEP, "c": DEEP, "d": DEEP - 1}


def test_a_learner_needs_the_skip_before_it_may_apply_later_entries() -> None:
    member = exhausted_leader(Configuration.of("abc", "d"))
    hear(member, "b", "c")
    for _ in range(2):
        hold(member, "b")
        hold(member, "c")
    assert member.raft.applied_index == 6
    assert commit_indexes(member) == {"b": 6, "c": 6, "d": DEEP - 1}
    member.accept("d")
    assert commit_indexes(member) == {"b": 6, "c": 6, "d": 6}


def test_a_learner_that_needs_a_snapshot_hears_of_no_commit_before() -> None:
    """Its log may end between the skipped entry and the SKIP."""
    member = exhausted_leader(Configuration.of("abc", "d"))
    hear(member, "b", "c")
    for _ in range(2):
        hold(member, "b")
        hold(member, "c")
    member.step(SnapshotTaken(6, b"without"))
    progress = leadership_of(member.raft).progress
    assert commit_index_for(member.raft, "d", progress["d"]) == 0
    assert commit_index_for(member.raft, "b", progress["b"]) == 6
