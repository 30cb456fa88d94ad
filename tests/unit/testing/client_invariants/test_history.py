import pytest

from wraft.testing import InvariantViolated
from wraft.testing._invariants.clients import ClientHistory


def acknowledged(*names: int) -> ClientHistory:
    """These commands were applied and acknowledged in this order."""
    history = ClientHistory()
    for position, name in enumerate(names, 1):
        history.linearizability.called(name, "a", 1)
        history.applied("a", name, position)
        history.acknowledged(name, position)
    return history


def read(history: ClientHistory, length: int) -> None:
    history.linearizability.called("read", "a", 0)
    history.linearizability.returned("read", length)


def test_acknowledged_commands_are_there_at_the_end() -> None:
    acknowledged(7, 8).end()
    history = acknowledged(7, 8)
    history.exactly_once.order[1] = 9
    with pytest.raises(InvariantViolated, match="acknowledged 8 is lost"):
        history.end()


def test_the_history_is_linearizable_at_the_end() -> None:
    history = acknowledged(7)
    read(history, 0)
    with pytest.raises(InvariantViolated, match="linearizability"):
        history.end()
    assert str(history.linearizability.verdict).startswith("not linearizable")


def test_a_new_generation_starts_with_the_survivors_commands() -> None:
    history = acknowledged(7, 8, 9).next_generation([7, 8], 2)
    read(history, 1)
    with pytest.raises(InvariantViolated, match="linearizability"):
        history.end()


def test_a_command_that_was_called_in_another_generation_may_be_applied() -> None:
    history = acknowledged(7, 8, 9).next_generation([7, 8], 2)
    history.applied("a", 9, 3)
    read(history, 3)
    history.linearizability.returned("elsewhere", 9)
    history.linearizability.refused("elsewhere")
    history.end()
