import pytest

from wraft.testing import InvariantViolated
from wraft.testing._invariants.clients import Linearizability, LinearizableReads


def test_a_write_with_an_unknown_outcome_may_be_applied_and_a_refused_one_not() -> None:
    invariant = Linearizability()
    invariant.called("lost", "a", 1)
    invariant.called("one", "b", 1)
    invariant.returned("one", 2)
    invariant.check()
    invariant.refused("lost")
    with pytest.raises(InvariantViolated):
        invariant.check()


def test_a_read_sees_all_commands_that_were_acknowledged_before_its_call() -> None:
    invariant = LinearizableReads([7, 8, 9])
    early = invariant.called()
    invariant.acknowledged(2)
    late = invariant.called()
    invariant.replied("a", early, [7])
    with pytest.raises(InvariantViolated, match="a shows 1 commands to a read that must see 2"):
        invariant.replied("a", late, [7])


def test_a_read_sees_all_commands_that_an_earlier_read_has_seen() -> None:
    invariant = LinearizableReads([7, 8, 9])
    concurrent = invariant.called()
    invariant.replied("a", invariant.called(), [7, 8, 9])
    invariant.replied("b", concurrent, [7])
    with pytest.raises(InvariantViolated, match="b shows 2 commands to a read that must see 3"):
        invariant.replied("b", invariant.called(), [7, 8])


def test_a_read_sees_the_common_order() -> None:
    invariant = LinearizableReads([7, 8, 9])
    invariant.replied("a", 0, [])
    with pytest.raises(InvariantViolated, match="b shows 9 at position 2, which has 8"):
        invariant.replied("b", 0, [7, 9])
