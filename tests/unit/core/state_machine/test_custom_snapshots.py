"""A State with its own `snapshot` may hold anything, but must restore what it compares."""

import pytest

from wraft.core import Context
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._values.coercions import ValueChanged


class Tally:
    def __init__(self) -> None:
        self.total = 0
        self.unsaved = 0

    def apply(self, add: int, context: Context) -> None:
        self.total += add

    def snapshot(self) -> bytes:
        return self.total.to_bytes(8)

    def restore(self, data: bytes) -> None:
        self.total = int.from_bytes(data)

    def compared(self) -> object:
        return self.total, self.unsaved


def test_a_snapshot_that_loses_a_compared_value_is_refused() -> None:
    machine = StateMachine(Tally(), is_shared=True)
    machine.snapshot()
    vars(machine.state)["unsaved"] = 1
    with pytest.raises(ValueChanged, match=r"compared\(\) differs after its snapshot is restored"):
        machine.snapshot()


def test_a_compared_value_that_changes_outside_a_command_is_reset() -> None:
    tally = Tally()
    mirror = StateMachine(tally, is_shared=True).programs.own.mirror
    assert mirror is not None
    tally.total = 5
    assert mirror.check()
    assert tally.total == 0
    assert "Tally was changed outside a command" in str(mirror.undone)


def test_a_state_whose_snapshot_fails_cannot_be_passed_on() -> None:
    tally = Tally()
    machine = StateMachine(tally)
    tally.total = -1
    with pytest.raises(ValueError, match="it cannot be saved, even for `migrate`"):
        StateMachine(Tally()).programs.active.take_over(machine.programs.active, 1)


def test_a_state_that_fails_to_count_its_size_has_none() -> None:
    class Sized(Tally):
        def state_size(self) -> int:
            return 100 // self.total

        def grows_with(self, command: int) -> bool:
            return False

    sized = Sized()
    machine = StateMachine(sized)
    assert machine.quota.counted_size() is None
    sized.total = 2
    assert machine.quota.counted_size() == 50
