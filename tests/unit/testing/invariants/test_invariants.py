import pytest

from tests.unit.testing.invariants.support import NOTHING, FakeMember, durable
from wraft.core.wire.messages import AppendEntries
from wraft.testing.invariants import Invariants, InvariantViolated


def test_every_invariant_gets_the_events() -> None:
    state, member = durable("a", term=1), FakeMember(term=1)
    invariants = Invariants({"a": member}, {"a": state})
    invariants.started(member, state)
    invariants.stepped(member, NOTHING)
    with pytest.raises(InvariantViolated, match="durable before send"):
        invariants.transmitted(state, "b", AppendEntries(2, 0, 0, 0, ()))
    assert len({each.name for each in invariants.all}) == len(invariants.all)


def test_a_member_starts_with_its_durable_vote() -> None:
    with pytest.raises(InvariantViolated, match="restart"):
        Invariants({}, {}).started(FakeMember(term=1), durable("a", term=1, vote="b"))
