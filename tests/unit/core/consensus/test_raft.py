"""The term rule, and the order of inputs in a step.

`test_raft_fuzz.py` sends arbitrary messages.
"""

from collections.abc import Callable

import pytest

from tests.unit.core.roles import ROLES, follower, in_every_role, whole_state
from tests.unit.core.support import Member, append, only, request_vote
from wraft.core import Config, Role
from wraft.core._consensus.effects import (
    Applied,
    Input,
    Persisted,
    Proposed,
    Received,
    SnapshotTaken,
    StepDown,
    Unreachable,
)
from wraft.core._wire.messages import (
    Acknowledged,
    AppendReply,
    Forward,
    ForwardReply,
    InstallSnapshot,
    Message,
    Recovered,
    RequestVote,
    SnapshotReply,
    TimeoutNow,
    VoteReply,
)
from wraft.core._wire.records import Incarnation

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
        ForwardReply(2**48 + 10, 0, ()),
    ],
    ids=["a pre-vote", "a granted pre-vote", "2**63", "2**64 - 1", "2**48 + 10"],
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
