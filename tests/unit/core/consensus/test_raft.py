"""The term rule, and which handler gets each input and message.

``test_raft_fuzz.py`` sends arbitrary messages.
"""

from collections.abc import Callable

import pytest

from tests.unit.core.roles import ROLES, follower, in_every_role, whole_state
from tests.unit.core.support import Member, append, only, request_vote, sent
from wraft.core.config import Config
from wraft.core.consensus.configuration import Configuration
from wraft.core.consensus.effects import (
    Applied,
    ApplyFailed,
    CloneDetected,
    HeaderReceived,
    Input,
    OperationRequested,
    PeersChanged,
    Persisted,
    Proposed,
    ReadRequested,
    Received,
    SnapshotTaken,
    StepDown,
    Unreachable,
)
from wraft.core.types import Role
from wraft.core.wire.messages import (
    APPLIED,
    DONE,
    NO_LEADER,
    NOT_LEADER,
    TRY_AGAIN,
    Acknowledged,
    Answer,
    AppendReply,
    Forward,
    ForwardedChange,
    ForwardedProposal,
    ForwardReply,
    Greeting,
    Header,
    InstallSnapshot,
    LogSummary,
    LogSurvey,
    MembersChange,
    Message,
    OperationReply,
    ReadIndex,
    ReadIndexReply,
    Recovered,
    Removal,
    RequestVote,
    SnapshotReply,
    TimeoutNow,
    TransferRequest,
    VoteReply,
)
from wraft.core.wire.records import Incarnation

CHANGE = ForwardedChange("me.1", 1, MembersChange(learn=("d",)), "")
TRANSFER = TransferRequest("me.1", 1, "x")

# --- steps --------------------------------------------------------------------------------------


@in_every_role
@pytest.mark.parametrize("part", [0.0, 0.999])
def test_a_step_before_the_deadline_changes_nothing(
    make: Callable[[], Member], part: float
) -> None:
    member = make()
    before, deadline = whole_state(member.raft), member.out.deadline
    out = member.raft.step(member.now + part * (min(deadline, 1e6) - member.now), ())
    assert whole_state(member.raft) == before
    assert (out.deadline, out.write, out.sends, out.apply) == (deadline, None, [], ())


@in_every_role
def test_equal_inputs_have_equal_results(make: Callable[[], Member]) -> None:
    one, other = make(), make()
    messages = (RequestVote(9, 9, 9, pre=False), append(9, 1, 1))
    assert one.receive("b", *messages, after=2.0) == other.receive("b", *messages, after=2.0)
    assert whole_state(one.raft) == whole_state(other.raft)


def test_inputs_are_handled_in_their_order() -> None:
    member = Member([1, 1]).lead()
    member.receive("b", AppendReply(2, True, 4), AppendReply(9, True, 4))
    assert member.raft.commit_index == 4
    member = Member([1, 1]).lead()
    member.receive("b", AppendReply(9, True, 4), AppendReply(2, True, 4))
    assert member.raft.commit_index == 0


def test_proposals_go_to_the_leader_at_the_end_of_the_step() -> None:
    out = Member([1, 1], term=3).step(Proposed(7, b"x"), Received("c", append(3, 3, 1)))
    assert [send.to for send in out.sends if isinstance(send.message, Forward)] == [("c",)]
    member = Member([1, 1], term=3).become_candidate()
    member.step(Proposed(7, b"x"), Received("c", VoteReply(4, granted=True, pre=False)))
    assert member.raft.log.entry(5).data == b"x"


def test_an_unknown_input_is_an_error() -> None:
    with pytest.raises(TypeError, match="'tick' is not an input"):
        Member().raft.step(101.0, ["tick"])  # type: ignore[list-item]


def test_a_write_is_awaited_if_it_can_commit_an_entry_or_elect_a_leader() -> None:
    raft = Member([1, 1]).raft
    assert not raft.awaits_write()
    raft.commit_index = 2
    assert raft.awaits_write()
    assert Member(slow=True).become_candidate().raft.awaits_write()
    leader = Member([1]).lead().settle()
    leader.slow = True
    leader.step(Proposed(1, b"x"))
    assert not leader.raft.awaits_write()
    leader.accept("b")
    assert leader.raft.awaits_write()
    single = Member(configuration=Configuration.of("a"))
    single.step()
    assert single.raft.awaits_write()


# --- the term rule ------------------------------------------------------------------------------


@in_every_role
@pytest.mark.parametrize(
    "message",
    [
        VoteReply(9, granted=True, pre=False),
        VoteReply(9, granted=False, pre=True),
        AppendReply(9, True, 1),
        ForwardReply(9, 1, ()),
    ],
)
def test_a_newer_term_makes_every_member_a_follower(
    make: Callable[[], Member], message: Message
) -> None:
    member = make()
    member.receive("c", message)
    raft = member.raft
    assert (raft.term, raft.role, raft.leader, raft.voted_for) == (9, Role.FOLLOWER, None, None)


@in_every_role
@pytest.mark.parametrize(
    "message",
    [
        RequestVote(9, 9, 9, pre=True),
        VoteReply(4, granted=True, pre=True),
        AppendReply(2**63, False, 0),
        RequestVote(2**64 - 1, 9, 9, pre=False),
        ForwardReply(2**28 + 10, 0, ()),
    ],
    ids=["a pre-vote", "a granted pre-vote", "2**63", "2**64 - 1", "2**28 + 10"],
)
def test_pre_votes_and_impossible_terms_do_not_change_the_term(
    make: Callable[[], Member], message: Message
) -> None:
    member = make()
    before = member.raft.term
    member.receive("x", message)
    assert member.raft.term == before


@pytest.mark.parametrize("role", ["follower", "learner", "new leader", "leader"])
@pytest.mark.parametrize("pre", [True, False], ids=["pre-vote", "vote"])
def test_a_member_that_hears_a_leader_ignores_requests_for_votes(role: str, pre: bool) -> None:
    member = ROLES[role]()
    before = whole_state(member.raft)
    assert member.receive("c", RequestVote(9, 9, 9, pre)).sends == []
    assert whole_state(member.raft) == before


def test_a_request_for_a_vote_counts_if_the_leader_wants_it_or_is_silent() -> None:
    member = follower()
    member.receive("c", RequestVote(4, 3, 1, False, transfer=True))
    assert member.raft.voted_for == "c"
    member = follower()
    timeout = Config().election_timeout
    assert member.receive("c", request_vote(member.raft), after=timeout - 0.01).sends == []
    assert only(member.receive("c", request_vote(member.raft), after=0.01), VoteReply).granted


@pytest.mark.parametrize(
    "message, reply",
    [
        (RequestVote(2, 9, 9, pre=False), VoteReply(3, False, False, True)),
        (RequestVote(2, 9, 9, pre=True), VoteReply(3, False, True, True)),
        (append(2, 7, 2, [2]), AppendReply(3, False, 7, 3, 1, 0, 2, True)),
        (InstallSnapshot(2, 9, 2, 1, b"", 0, b"x"), AppendReply(3, False, 0, 0, 0, 0, 2, True)),
        (VoteReply(2, granted=True, pre=False), None),
        (AppendReply(2, True, 3), None),
        (Recovered(2, 2), None),
    ],
)
def test_a_sender_with_an_older_term_gets_the_newer_one(
    message: Message, reply: Message | None
) -> None:
    member = Member([1, 1], term=3, incarnation=Incarnation(2, True, 1))
    member.step()
    before = whole_state(member.raft)
    out = member.receive("c", message)
    assert [send.message for send in out.sends] == ([] if reply is None else [reply])
    assert whole_state(member.raft) == before


def test_results_of_proposals_are_valid_in_every_term() -> None:
    result = Answer(7, APPLIED)
    assert follower().receive("c", ForwardReply(2, 3, (result,))).answers == [result]


# --- inputs and messages ------------------------------------------------------------------------


@pytest.mark.parametrize(
    "item",
    [
        Unreachable("b"),
        StepDown(),
        Persisted(0),
        Applied(()),
        SnapshotTaken(0, b""),
        Received("b", SnapshotReply(3, b"digest", 0, 0)),
        Received("b", AppendReply(3, True, 3)),
        Received("b", Acknowledged(3, 3, 1)),
        Received("b", Recovered(3, 0)),
        Received("c", TimeoutNow(3)),
    ],
    ids=lambda item: type(getattr(item, "message", item)).__name__,
)
def test_a_follower_ignores_what_concerns_other_members(item: Input) -> None:
    member = follower()
    before = whole_state(member.raft)
    assert member.step(item).sends == []
    assert whole_state(member.raft) == before


def test_a_clone_that_is_detected_recovers() -> None:
    member = follower()
    member.step(CloneDetected())
    assert member.raft.recovering


def test_the_leader_handles_requests_of_all_members() -> None:
    for item in (OperationRequested(CHANGE), Received("b", CHANGE)):
        member = Member([1]).lead().settle()
        member.step(item)
        assert member.raft.configuration.learners == ("d",)
    leader = Member([1]).lead().settle()
    (reply,) = leader.step(OperationRequested(TRANSFER)).replies
    assert only(leader.receive("b", TRANSFER), OperationReply) == reply


def test_other_members_forward_requests_of_their_own_clients() -> None:
    assert only(follower().step(OperationRequested(CHANGE)), ForwardedChange) == CHANGE
    (reply,) = Member().step(OperationRequested(CHANGE)).replies
    assert reply.status == NO_LEADER
    expected = OperationReply("me.1", 1, TRY_AGAIN, "a is not the leader")
    assert only(follower().receive("c", CHANGE), OperationReply) == expected


def test_messages_without_a_term_are_handled_in_every_term() -> None:
    member = Member([1, 1])
    reply = OperationReply("me.1", 1, DONE)
    assert member.receive("b", reply).replies == [reply]
    assert member.receive("b", ReadIndexReply(7, 0)).reads == [7]
    assert sent(member.receive("b", LogSurvey()), LogSummary) == [LogSummary(3, 1, 0)]
    member.receive("b", LogSummary(7, 2, 6))
    assert member.raft.log_summaries.keys() == {"b"}
    assert member.receive("b", ReadIndex(7)).sends == []
    refused = member.receive("b", Forward((ForwardedProposal(7, b"x"),)))
    assert only(refused, ForwardReply).answers == (Answer(7, NOT_LEADER),)
    member.receive("b", Removal(5))
    assert member.raft.removed


def test_a_follower_asks_the_leader_before_a_read() -> None:
    assert only(follower().step(ReadRequested(7)), ReadIndex) == ReadIndex(7)


def test_a_log_survey_needs_no_leader() -> None:
    member = Member()
    member.step(PeersChanged(frozenset("b")))
    assert only(member.step(OperationRequested(LogSurvey())), LogSurvey) == LogSurvey()


def test_a_follower_collects_the_leaders_snapshot() -> None:
    chunk = InstallSnapshot(3, 9, 3, 100, b"digest", 0, b"x")
    assert only(follower().receive("b", chunk), SnapshotReply).offset == 1


def test_messages_of_removed_members_are_ignored() -> None:
    member = follower()
    member.raft.tombstones = frozenset("bc")
    assert isinstance(only(member.receive("c", append(9, 3, 1)), Removal), Removal)
    assert only(member.receive("b", append(3, 3, 1)), AppendReply).accepted, "the leader counts"


def test_members_store_what_peers_say_about_themselves() -> None:
    member = follower()
    member.step(HeaderReceived("b", Header("c1")), HeaderReceived("x", Header("c2")))
    member.step(PeersChanged(frozenset("bx")))
    member.step(PeersChanged(frozenset()))
    assert member.raft.headers == {"b": Header("c1")}, "non-members are forgotten"


def test_a_member_that_cannot_apply_an_entry_applies_nothing_more() -> None:
    member = follower()
    member.step(ApplyFailed(1))
    assert member.receive("b", append(3, 3, 1, commit=3)).apply == ()


def test_a_greeting_says_nothing_more_than_its_header() -> None:
    member = follower()
    assert member.receive("b", Greeting(3, 9)).sends == []
