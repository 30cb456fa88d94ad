import pytest

from tests.unit.testing.invariants.support import NOTHING, leader
from wraft.testing.invariants import InvariantViolated
from wraft.testing.invariants.elections import ElectionSafety


def test_a_term_has_one_leader() -> None:
    invariant = ElectionSafety()
    invariant.stepped(leader("a", 1), NOTHING)
    invariant.stepped(leader("b", 2), NOTHING)
    invariant.stepped(leader("a", 1), NOTHING)
    with pytest.raises(InvariantViolated, match="a and b are both leaders of term 1"):
        invariant.stepped(leader("b", 1), NOTHING)
