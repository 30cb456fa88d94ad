import pytest

from tests.unit.testing.invariants.support import NOTHING, FakeMember, durable, log
from wraft.core._wire.messages import (
    AppendEntries,
    AppendReply,
    ForwardReply,
    Message,
    RequestVote,
    VoteReply,
)
from wraft.core._wire.records import Step
from wraft.testing import InvariantViolated
from wraft.testing._invariants import Invariants
from wraft.testing._invariants.persistence import DurableBeforeSend, Monotonic

SENDER = durable("a", 1, 1, term=2, vote="b")


@pytest.mark.parametrize(
    "to,message",
    [
        ("b", AppendEntries(3, 0, 0, 0, ())),
        ("b", ForwardReply(3, 0, ())),
        ("b", AppendReply(3, False, 0)),
        ("b", AppendReply(2, True, 3)),
        ("b", VoteReply(3, False, False)),
        ("b", VoteReply(3, True, False)),
        ("c", VoteReply(2, True, False)),
        ("b", VoteReply(3, False, True)),
        ("b", RequestVote(2, 2, 1, False)),
        ("b", RequestVote(3, 2, 1, False)),
    ],
)
def test_what_a_message_reports_must_be_durable(to: str, message: Message) -> None:
    with pytest.raises(InvariantViolated, match="only term 2, vote b and entries up to 2"):
        DurableBeforeSend().transmitted(SENDER, to, message)


def test_a_late_reply_may_acknowledge_what_a_later_term_has_removed() -> None:
    sender = durable("a", 1, 1, 1, term=2)
    sender.add(Step(3, 3, None, 2, ()))
    DurableBeforeSend().transmitted(sender, "b", AppendReply(2, True, 3))
    for reply in AppendReply(3, True, 3), AppendReply(2, True, 4):
        with pytest.raises(InvariantViolated):
            DurableBeforeSend().transmitted(sender, "b", reply)


@pytest.mark.parametrize(
    "after,error",
    [
        (FakeMember(term=2, commit_index=1, durable_index=1, log=log(1)), "from 3 to 2"),
        (FakeMember(term=3, commit_index=0, durable_index=1, log=log(1)), "from 1 to 0"),
        (FakeMember(term=3, commit_index=2, durable_index=1, log=log(1)), "its log ends at 1"),
        (FakeMember(term=3, commit_index=1, durable_index=2, log=log(1)), "its log ends at 1"),
    ],
)
def test_term_and_commit_index_do_not_decrease(after: FakeMember, error: str) -> None:
    invariant = Monotonic()
    before = FakeMember(term=3, commit_index=1, durable_index=1, log=log(1))
    invariant.started(before, durable("a"))
    invariant.stepped(before, NOTHING)
    with pytest.raises(InvariantViolated, match=error):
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


def test_every_invariant_gets_the_events() -> None:
    state, member = durable("a", term=1), FakeMember(term=1)
    invariants = Invariants({"a": member}, {"a": state})
    invariants.started(member, state)
    invariants.stepped(member, NOTHING)
    with pytest.raises(InvariantViolated, match="durable before send"):
        invariants.transmitted(state, "b", AppendEntries(2, 0, 0, 0, ()))
    assert len({invariant.name for invariant in invariants.all}) == len(invariants.all)


def test_a_member_starts_with_its_durable_vote() -> None:
    with pytest.raises(InvariantViolated, match="restart"):
        Invariants({}, {}).started(FakeMember(term=1), durable("a", term=1, vote="b"))
