import pytest

from wraft.testing import InvariantViolated
from wraft.testing._invariants.clients import ExactlyOnce


def test_a_command_is_applied_once_and_has_one_position() -> None:
    invariant = ExactlyOnce()
    invariant.applied("a", 7, 1)
    invariant.applied("b", 7, 1)
    with pytest.raises(InvariantViolated, match="a applies 7 at positions 1 and 2"):
        invariant.applied("a", 7, 2)
    with pytest.raises(InvariantViolated, match="b has 8 at position 1, another member has 7"):
        invariant.applied("b", 8, 1)
    with pytest.raises(InvariantViolated, match="at position 3 after 1 commands"):
        invariant.applied("b", 8, 3)


def test_a_client_gets_the_position_of_its_command() -> None:
    invariant = ExactlyOnce()
    invariant.applied("a", 7, 1)
    invariant.acknowledge(7, 1)
    assert invariant.acknowledged == {7: 1}
    with pytest.raises(InvariantViolated, match="got position 2, applied at 1"):
        invariant.acknowledge(7, 2)
    with pytest.raises(InvariantViolated, match="applied at None"):
        invariant.acknowledge(8, 1)


def test_a_denied_command_is_never_applied() -> None:
    invariant = ExactlyOnce()
    invariant.deny(7)
    with pytest.raises(InvariantViolated, match="told that it is not"):
        invariant.applied("a", 7, 1)
    invariant.applied("a", 8, 1)
    with pytest.raises(InvariantViolated, match="told that it is not"):
        invariant.deny(8)


def before_recovery() -> ExactlyOnce:
    """Commands 7, 8 and 9 were acknowledged, and 5 was denied."""
    invariant = ExactlyOnce()
    for position, name in enumerate((7, 8, 9), 1):
        invariant.applied("b", name, position)
        invariant.acknowledge(name, position)
    invariant.deny(5)
    return invariant


def test_a_recovery_keeps_the_acknowledgements_of_the_survivors_commands() -> None:
    after = before_recovery().next_generation([7, 8, 6], 2)
    assert (after.order, after.acknowledged) == ([7, 8, 6], {7: 1, 8: 2})
    with pytest.raises(InvariantViolated, match="a has 9 at position 3, another member has 6"):
        after.applied("a", 9, 3)
    after.applied("a", 9, 4)


@pytest.mark.parametrize(
    "names,agreed,error", [([7], 2, "are not the common ones"), ([7, 5], 1, "were denied")]
)
def test_a_survivor_has_the_common_commands_and_no_denied_one(
    names: list[int], agreed: int, error: str
) -> None:
    with pytest.raises(InvariantViolated, match=error):
        before_recovery().next_generation(names, agreed)
