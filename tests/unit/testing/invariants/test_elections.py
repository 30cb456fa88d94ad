import pytest
from msgspec.structs import replace

from tests.unit.testing.invariants.support import NOTHING, FakeMember, durable, leader, log
from wraft.core._wire.messages import AppendEntries, RequestVote, TimeoutNow, VoteReply
from wraft.testing import InvariantViolated
from wraft.testing._invariants.elections import ElectionSafety, LeadershipTransfer, VoteStability

VOTE = VoteReply(1, granted=True, pre=False)


def test_a_member_does_not_change_its_vote_in_memory() -> None:
    invariant = VoteStability()
    invariant.started(FakeMember(voted_for=None), durable("a"))
    invariant.stepped(FakeMember(voted_for="b"), NOTHING)
    with pytest.raises(InvariantViolated, match="from b to c"):
        invariant.stepped(FakeMember(voted_for="c"), NOTHING)


def test_a_member_does_not_change_a_sent_vote_in_a_restart() -> None:
    invariant = VoteStability()
    invariant.transmitted(durable("a"), "b", VOTE)
    invariant.transmitted(durable("a"), "b", VOTE)
    invariant.started(FakeMember(), durable("a"))
    with pytest.raises(InvariantViolated, match="a votes for b and for c in term 1"):
        invariant.transmitted(durable("a"), "c", VOTE)


@pytest.mark.parametrize("requests", [True, False])
def test_a_candidate_votes_for_itself(requests: bool) -> None:
    invariant = VoteStability()
    invariant.started(FakeMember(voted_for="a"), durable("a"))
    if requests:
        invariant.transmitted(durable("a"), "b", RequestVote(1, 0, 0, False))
    else:
        invariant.stepped(leader("a", 1), NOTHING)
    with pytest.raises(InvariantViolated, match="a votes for a and for c"):
        invariant.transmitted(durable("a"), "c", VOTE)


def cloned_after_election() -> VoteStability:
    """ "b" is the leader of term 2 by the vote of "a", which then becomes a clone."""
    invariant = VoteStability()
    invariant.transmitted(durable("a", term=2), "b", VoteReply(2, granted=True, pre=False))
    invariant.started(leader("b", 2), durable("b"))
    invariant.stepped(leader("b", 2), NOTHING)
    invariant.cloned(durable("a", term=1))
    invariant.started(FakeMember("a"), durable("a"))
    return invariant


def test_a_clone_may_vote_again_only_if_the_original_has_elected_nobody() -> None:
    invariant = VoteStability()
    invariant.transmitted(durable("a", term=2), "b", VoteReply(2, granted=True, pre=False))
    invariant.cloned(durable("a", term=1))
    invariant.transmitted(durable("a"), "c", VoteReply(2, granted=True, pre=False))
    with pytest.raises(InvariantViolated, match="votes for b and for c in term 2"):
        cloned_after_election().transmitted(durable("a"), "c", VoteReply(2, True, False))


def test_a_term_has_one_leader() -> None:
    invariant = ElectionSafety()
    invariant.stepped(leader("a", 1), NOTHING)
    invariant.stepped(leader("b", 2), NOTHING)
    invariant.stepped(leader("a", 1), NOTHING)
    with pytest.raises(InvariantViolated, match="a and b are both leaders of term 1"):
        invariant.stepped(leader("b", 1), NOTHING)


def transfer(commit_index: int) -> LeadershipTransfer:
    """ "a" is the leader of term 1; "b" has the first of its two entries."""
    members = {"a": leader("a", 1, commit_index=commit_index, log=log(1, 1))}
    return LeadershipTransfer(members, {"a": durable("a", 1, 1), "b": durable("b", 1)})


def test_the_successor_has_all_committed_entries() -> None:
    transfer(1).transmitted(durable("a", 1, 1), "b", TimeoutNow(1))
    with pytest.raises(InvariantViolated, match="entries up to 2 are committed"):
        transfer(2).transmitted(durable("a", 1, 1), "b", TimeoutNow(1))


def test_a_candidate_claims_a_transfer_only_after_timeout_now_of_the_term_before() -> None:
    vote = RequestVote(2, 1, 1, False, True)
    invariant = transfer(1)
    with pytest.raises(InvariantViolated, match="did not ask it"):
        invariant.transmitted(durable("b", 1), "c", vote)
    invariant.transmitted(durable("a", 1, 1), "b", TimeoutNow(1))
    invariant.transmitted(durable("b", 1), "c", vote)
    with pytest.raises(InvariantViolated, match="did not ask it"):
        invariant.transmitted(durable("b", 1), "c", replace(vote, term=3))
    invariant.transmitted(durable("b", 1), "c", RequestVote(9, 1, 1, True))
    invariant.transmitted(durable("b", 1), "c", AppendEntries(2, 0, 0, 0, ()))
