import pytest

from wraft.testing.invariants import InvariantViolated
from wraft.testing.invariants.clients import Linearizability


def writes(*positions: int) -> Linearizability:
    """One write after the other, with these results."""
    invariant = Linearizability()
    for number, position in enumerate(positions):
        invariant.called(number, "a", 1)
        invariant.returned(number, position)
    return invariant


def test_writes_get_their_positions_in_the_order_of_their_calls() -> None:
    invariant = writes(1, 2, 3)
    invariant.check()
    assert invariant.verdict is not None
    assert not invariant.gave_up
    with pytest.raises(InvariantViolated, match="linearizability: not linearizable"):
        writes(2, 1).check()


def test_a_write_with_an_unknown_outcome_may_be_applied_and_a_refused_one_not() -> None:
    invariant = Linearizability()
    invariant.called("lost", "a", 1)
    invariant.called("one", "b", 1)
    invariant.returned("one", 2)
    invariant.check()
    invariant.refused("lost")
    with pytest.raises(InvariantViolated):
        invariant.check()
