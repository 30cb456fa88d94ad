import pytest

from tests.unit.testing.invariants.support import durable
from wraft.core.wire.messages import (
    AppendEntries,
    AppendReply,
    ForwardReply,
    Message,
    RequestVote,
    VoteReply,
)
from wraft.core.wire.records import Step
from wraft.testing.invariants import InvariantViolated
from wraft.testing.invariants.persistence import DurableBeforeSend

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
