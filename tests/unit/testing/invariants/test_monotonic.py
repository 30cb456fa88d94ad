import pytest

from tests.unit.testing.invariants.support import NOTHING, FakeMember, durable, log
from wraft.core.wire.messages import AppendEntries, AppendReply, ForwardReply, Message, RequestVote
from wraft.testing.invariants import InvariantViolated
from wraft.testing.invariants.persistence import Monotonic


@pytest.mark.parametrize(
    "after,problem",
    [
        (FakeMember(term=2, commit_index=1, durable_index=1, log=log(1)), "from 3 to 2"),
        (FakeMember(term=3, commit_index=0, durable_index=1, log=log(1)), "from 1 to 0"),
        (FakeMember(term=3, commit_index=2, durable_index=1, log=log(1)), "its log ends at 1"),
        (FakeMember(term=3, commit_index=1, durable_index=2, log=log(1)), "its log ends at 1"),
    ],
)
def test_term_and_commit_index_do_not_decrease(after: FakeMember, problem: str) -> None:
    invariant = Monotonic()
    before = FakeMember(term=3, commit_index=1, durable_index=1, log=log(1))
    invariant.started(before, durable("a"))
    invariant.stepped(before, NOTHING)
    with pytest.raises(InvariantViolated, match=problem):
        invariant.stepped(after, NOTHING)


@pytest.mark.parametrize(
    "message",
    [
        AppendEntries(3, 0, 0, 0, ()),
        AppendReply(3, True, 0),
        ForwardReply(3, 0, ()),
        RequestVote(3, 0, 0, False),
    ],
)
def test_a_member_restarts_in_no_lower_term_than_it_has_sent(message: Message) -> None:
    invariant = Monotonic()
    invariant.transmitted(durable("a", term=3), "b", message)
    invariant.started(FakeMember(term=3), durable("a"))
    with pytest.raises(InvariantViolated, match="has already sent term 3"):
        invariant.started(FakeMember(term=2), durable("a"))
