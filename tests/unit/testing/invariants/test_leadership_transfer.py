import pytest
from msgspec.structs import replace

from tests.unit.testing.invariants.support import durable, leader, log
from wraft.core.wire.messages import AppendEntries, RequestVote, TimeoutNow
from wraft.testing.invariants import InvariantViolated
from wraft.testing.invariants.elections import LeadershipTransfer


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
