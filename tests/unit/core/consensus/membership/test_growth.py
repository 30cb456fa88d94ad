"""Changes of the members that the leader makes itself."""

from tests.unit.core.changes import (
    HEARTBEAT,
    appended,
    change,
    connect,
    members_of,
    of,
    settled,
    single_voter,
)
from tests.unit.core.support import Member, leadership_of
from wraft.core import Config
from wraft.core._consensus.effects import OperationRequested
from wraft.core._wire.messages import AppendReply, TransferRequest


def test_a_learner_that_is_behind_silent_or_recovering_does_not_become_a_voter() -> None:
    member = single_voter("bc")
    member.accept("b")
    member.accept("c", 1)
    assert appended(member.step(after=HEARTBEAT)) == []
    member.step(after=Config().election_timeout)
    member.accept("c")
    assert appended(member.step(after=HEARTBEAT)) == [], "b is silent"
    member.accept("b")
    term, last = member.raft.term, member.raft.log.last_index
    member.receive("c", AppendReply(term, True, last, memory_epoch=1, recovering=True))
    assert appended(member.step(after=HEARTBEAT)) == []
    member.receive("c", AppendReply(term, True, last, memory_epoch=1))
    assert appended(member.step(after=HEARTBEAT)) == [of("abc", "", "a")]


def test_a_change_waits_until_the_last_one_is_committed() -> None:
    member = Member([1]).lead()
    assert appended(connect(member, "bcd")) == []
    assert appended(member.accept("b")) == [of("abc", "d")]
    assert appended(connect(member, "bcde")) == []
    assert appended(member.accept("b")) == [of("abc", "de")]


def test_a_cluster_does_not_grow_during_a_leadership_transfer() -> None:
    member = settled(of("abc"))
    member.step(OperationRequested(TransferRequest("me.1", 1, "b")))
    assert appended(connect(member, "bcd")) == []


def test_a_learner_that_is_disconnected_for_long_is_dropped() -> None:
    member = single_voter("b", Config(learner_timeout=5.0))
    member.step(after=100.0)
    assert member.raft.configuration == of("a", "b"), "it is silent, but connected"
    member.accept("b")
    connect(member, "")
    member.step(after=4.9)
    assert member.raft.configuration == of("a", "b")
    assert member.step(after=0.2).configuration == of("a")
    assert leadership_of(member.raft).progress == {}
    assert connect(member, "b").configuration == of("a", "b")


def test_a_new_peer_evicts_the_disconnected_learner_that_is_silent_the_longest() -> None:
    member = single_voter("bcd", Config(target_size=1, max_members=4))
    member.step(after=HEARTBEAT)
    member.accept("b")
    assert connect(member, "ce").configuration == of("a", "bce")


def test_no_voter_keeper_or_connected_learner_is_evicted() -> None:
    member = settled(of("abc", ["@k", "d"]), Config(max_members=5))
    assert appended(connect(member, "bde")) == []
    assert appended(connect(member, "be")) == [of("abc", ["@k", "e"])]


def test_a_cluster_does_not_undo_a_requested_change() -> None:
    member = settled(of("abc", "d"))
    connect(member, "bcd")
    change(member, demote="c", remove="d")
    for _ in range(5):
        member.settle()
        member.step(after=HEARTBEAT)
    assert members_of(member.raft.configuration) == of("ab", "c")
    change(member, target_size=3, name="me.2", after="me.1")
    member.settle()
    assert members_of(member.raft.configuration) == of("abc")
