"""Linearizable reads: a quorum confirms the leader."""

from collections.abc import Callable

import pytest

from tests.unit.core import thrifty
from tests.unit.core.changes import of
from tests.unit.core.roles import in_every_role, whole_state
from tests.unit.core.support import (
    ABC,
    Member,
    leadership_of,
    replicated,
    sent,
)
from wraft.core import Config, NodeId
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import Output, Proposed, ReadRequested, Received
from wraft.core._consensus.reads import on_acknowledged
from wraft.core._wire.messages import AppendEntries, AppendReply, ReadIndex, ReadIndexReply

READ = ReadRequested(7)
HEARTBEAT = Config().heartbeat_interval


def leader(configuration: Configuration = ABC, config: Config | None = None) -> Member:
    """Return a leader that has committed and applied its whole log."""
    return Member([1, 1], configuration=configuration, config=config).lead().settle()


def acknowledge(member: Member, peer: NodeId, number: int | None = None) -> Output:
    """Receive the reply of `peer` to a round, by default the latest."""
    raft = member.raft
    number = leadership_of(raft).read_round if number is None else number
    return member.receive(
        peer, AppendReply(raft.term, True, raft.log.last_index, read_round=number)
    )


def rounds(out: Output) -> set[int]:
    return {message.read_round for message in sent(out, AppendEntries)}


# --- rounds -------------------------------------------------------------------------------------


def test_a_learner_does_not_confirm_a_read() -> None:
    member = leader(Configuration.of("abc", "d"))
    member.step(READ)
    assert acknowledge(member, "d").reads == ()
    assert acknowledge(member, "b").reads == [7]


def test_a_reply_to_an_earlier_round_does_not_confirm_a_read() -> None:
    member = leader()
    member.step(READ)
    reply = AppendReply(member.raft.term, True, 4, read_round=1)
    assert member.step(ReadRequested(8), Received("b", reply)).reads == [7]
    assert acknowledge(member, "c", 1).reads == ()
    assert acknowledge(member, "b", 2).reads == [8]


def test_all_reads_of_a_step_share_a_round() -> None:
    member = leader()
    out = member.step(READ, ReadRequested(8), Received("c", ReadIndex(9)), Proposed(1, b"x"))
    assert rounds(out) == {1}
    out = acknowledge(member, "b")
    assert out.reads == [7, 8]
    assert sent(out, ReadIndexReply) == [ReadIndexReply(9, 4)]


def test_a_heartbeat_repeats_a_round_that_was_lost() -> None:
    member = leader()
    member.step(READ)
    assert rounds(member.step(after=HEARTBEAT)) == {1}


def test_a_new_leader_first_commits_an_entry_of_its_term() -> None:
    """It does not know before what its predecessors committed."""
    member = Member([1, 1]).lead()
    member.step(READ)
    before = AppendReply(
        member.raft.term, True, leadership_of(member.raft).term_start - 1, read_round=1
    )
    assert not member.receive("b", before).reads
    assert member.accept("b").reads == [7]


def test_a_read_waits_until_its_entry_is_applied() -> None:
    member = leader()
    member.slow = True
    member.step(Proposed(1, b"x"))
    for peer in "bc":
        member.accept(peer)
    member.step(READ)
    assert not acknowledge(member, "b").reads
    assert member.persist().reads == [7]


@pytest.mark.parametrize(
    "configuration, peers",
    [(of("abc", "d"), "db"), (of("abcde"), "be"), (of("ade", (), "abc"), "bcd")],
    ids=["learners do not count", "two of four others", "both majorities"],
)
def test_a_quorum_is_needed(configuration: Configuration, peers: str) -> None:
    """The last of these peers completes it."""
    member = leader(configuration)
    member.step(READ, after=HEARTBEAT)
    for peer in peers[:-1]:
        assert acknowledge(member, peer).reads == ()
    assert acknowledge(member, peers[-1]).reads == [7]


def test_a_former_leader_confirms_no_read() -> None:
    member = leader()
    member.step(READ)
    member.receive("c", AppendReply(member.raft.term + 1, False, 0))
    member.lead().settle()
    assert acknowledge(member, "b", 1).reads == ()
    assert rounds(member.step(READ)) == {1}, "each term numbers its rounds from 1"


# --- reads of other members ---------------------------------------------------------------------


def test_non_members_get_no_reply() -> None:
    member = leader()
    before = whole_state(member.raft)
    assert member.receive("x", ReadIndex(9)).sends == []
    assert whole_state(member.raft) == before


@in_every_role
def test_without_a_leader_a_read_gets_no_reply(make: Callable[[], Member]) -> None:
    member = make()
    member.receive("c", AppendReply(member.raft.term + 1, False, 0))
    assert member.raft.leader is None
    out = member.step(READ, Received("b", ReadIndex(9)))
    assert (out.sends, out.reads) == ([], ())


def test_a_read_needs_a_new_round_although_a_quorum_has_just_replied() -> None:
    """The clock may have stood still since, while others elected a new leader."""
    member = leader()
    member.step(READ, after=HEARTBEAT)
    assert acknowledge(member, "b").reads == [7]
    assert member.step(ReadRequested(8)).reads == ()
    assert acknowledge(member, "b").reads == [8]


# --- entries that a thrifty leader holds back ---------------------------------------------------


def test_a_follower_that_reads_gets_the_entries_that_it_needs() -> None:
    member = thrifty.leader()
    thrifty.propose(member)
    thrifty.acknowledge(member, "b")
    member.receive("c", ReadIndex(1))
    assert replicated(member.out) == {"b": [[]], "c": [[5]]}


def test_a_follower_that_needs_no_more_entries_gets_none() -> None:
    member = thrifty.leader()
    thrifty.propose(member)
    for peer in "cb":
        member.receive(peer, ReadIndex(1))
        assert replicated(member.out) == {"b": [[]]}, "entry 5 is not committed"


def test_a_read_of_the_leader_sends_no_entries() -> None:
    member = thrifty.leader()
    thrifty.propose(member)
    thrifty.acknowledge(member, "b")
    member.step(READ)
    assert replicated(member.out) == {"b": [[]]}


# --- The read rounds that peers have acknowledged ------------------------------------------------


def test_a_peer_acknowledges_the_latest_round_that_has_started() -> None:
    leadership = leadership_of(Member().lead().raft)
    leadership.read_round = 5
    progress = leadership.progress["b"]
    for number, acknowledged in ((3, 3), (2, 3), (6, 3), (5, 5)):
        on_acknowledged(leadership, progress, number)
        assert progress.read_round == acknowledged
