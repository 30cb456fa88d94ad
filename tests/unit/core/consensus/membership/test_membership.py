"""Changes of the members that a client requests."""

from msgspec.structs import replace

from tests.unit.core.changes import (
    HEARTBEAT,
    appended,
    change,
    of,
    reply,
    settled,
)
from tests.unit.core.support import Member, leadership_of, sent
from wraft.core import Config
from wraft.core._consensus.effects import OperationRequested, Proposed
from wraft.core._wire.messages import (
    DONE,
    REFUSED,
    STALE,
    TRY_AGAIN,
    AppendReply,
    OperationReply,
    TransferRequest,
)

# --- steps --------------------------------------------------------------------------------------


def test_a_learner_that_keeps_up_with_writes_has_caught_up() -> None:
    """Thesis, 4.2.1: it may never have the whole log."""
    member = settled(of("abc", "d"))
    change(member, add="de")
    member.settle()
    for _ in range(4):
        previous = member.raft.log.last_index
        member.step(Proposed(1, b"x"))
        for peer, match_index in (("b", None), ("c", None), ("d", previous), ("e", previous)):
            member.accept(peer, match_index)
        member.step(after=HEARTBEAT)
    assert leadership_of(member.raft).progress["d"].match_index < member.raft.commit_index
    assert "d" in member.raft.configuration.voters


def test_a_learner_that_needs_longer_than_an_election_timeout_does_not_keep_up() -> None:
    member = settled(config=Config(election_timeout=0.3))
    behind = member.raft.log.last_index - 1
    for _ in range(5):
        member.step(Proposed(1, b"x"), after=HEARTBEAT)
        for peer, match_index in (("b", None), ("c", None), ("d", behind)):
            member.accept(peer, match_index)
    assert appended(change(member, add="d")) == []
    member.accept("d")
    assert appended(member.step(after=HEARTBEAT)) == [of("abcd", "", "abc")]


# --- refusals -----------------------------------------------------------------------------------


def test_a_majority_of_the_new_voters_must_be_connected() -> None:
    member = settled(of("abc"))
    for _ in range(12):
        member.accept("b")
        member.step(after=HEARTBEAT)
    refused = "the new voters would have no majority: c cannot be reached"
    assert reply(change(member, remove="b")).reason == refused
    assert appended(change(member, remove="c", name="me.2")) == [of("ab", "", "abc")]


def test_a_recovering_member_does_not_count_in_that_majority() -> None:
    member = settled(of("abc"))
    term, last = member.raft.term, member.raft.log.last_index
    member.receive("c", AppendReply(term, True, last, memory_epoch=1, recovering=True))
    assert reply(change(member, remove="b")).status == REFUSED
    member.receive("c", AppendReply(term, True, last, memory_epoch=1))
    assert change(member, remove="b", name="me.2").replies == ()


def test_there_is_one_change_at_a_time() -> None:
    member = settled()
    change(member, add="d", name="you.1")
    for _ in range(2):
        out = change(member, remove="c", after="you.1")
        assert reply(out).status == TRY_AGAIN
        assert "another change or a transfer is in progress" in reply(out).reason
        member.accept("b")
        member.accept("d")
    member.settle()
    assert change(member, remove="c", after="you.1").replies == ()


def test_a_change_waits_for_a_committed_entry_of_the_term_and_for_a_transfer() -> None:
    member = Member([1]).lead()
    assert reply(change(member, remove="c")).status == TRY_AGAIN
    member.settle()
    member.step(OperationRequested(TransferRequest("me.2", 1, "b")))
    assert reply(change(member, remove="c")).status == TRY_AGAIN


# --- repeated and delayed requests --------------------------------------------------------------


def test_a_repeated_request_gets_a_reply_but_changes_nothing() -> None:
    member = settled()
    change(member, demote="d")
    assert change(member, demote="d", attempt=2, by="b").replies == ()
    expected = OperationReply("me.1", 2, DONE, "", 4, "me.1")
    assert sent(member.accept("b"), OperationReply) == [expected]
    assert reply(change(member, demote="d", attempt=3)).status == DONE
    assert member.raft.log.last_index == 4


def test_the_next_leader_finishes_a_change_when_it_is_requested_again() -> None:
    member = settled(replace(of("abc", "d"), change="me.1"))
    assert appended(change(member, add="d", remove="c", attempt=2)) == [of("abd", "", "abc")]


def test_a_client_must_know_the_last_change() -> None:
    member = settled()
    change(member, demote="d", name="you.1")
    member.settle()
    refused = reply(change(member, remove="c"))
    assert (refused.status, refused.change) == (STALE, "you.1")
    assert refused.reason == "another client has changed the members, in entry 4"
    assert change(member, remove="c", after="you.1").replies == ()


def test_a_delayed_request_does_not_undo_a_later_change() -> None:
    member = settled()
    change(member, demote="d")
    member.settle()
    change(member, remove="d", name="you.1", after="me.1")
    member.settle()
    refused = reply(change(member, demote="d"))
    assert (refused.status, refused.change) == (STALE, "me.1"), "it was made before"
