"""The state suite accepts a correct state, and rejects a state that breaks a guarantee."""

import itertools
from collections.abc import Callable, Sequence
from typing import Any, ClassVar

import pytest
from msgspec import Struct

from tests.conformance.outcomes import failure, failures, names
from wraft.core import Context
from wraft.core.interfaces import State
from wraft.testing.conformance import StateConformance

_clock = itertools.count()
"""Returns another value on every member, as a clock or a random number does."""


class Increment(Struct, tag="increment"):
    by: int = 1


class Counter(Struct):
    """Correct."""

    value: int = 0

    def apply(self, command: Increment, context: Context) -> int:
        self.value += command.by
        return self.value


class RaisingCounter(Counter):
    """Correct: raises for the same commands on every member."""

    def apply(self, command: Increment, context: Context) -> int:
        if command.by < 0:
            raise ValueError("negative")
        return super().apply(command, context)


class LacksAnnotations(Struct):
    value: int = 0

    def apply(self, command, _more=None):  # type: ignore[no-untyped-def]
        self.value += 1


class StartsWithTime(Counter):
    def __post_init__(self) -> None:
        self.value = next(_clock)


class DecodesOtherType(Struct):
    value: int = 0

    def apply(self, command: dict[str, Any], context: Context) -> int:
        self.value += 1
        return self.value


class ReturnsOtherType(Struct):
    value: int = 0

    def apply(self, command: Increment, context: Context) -> str:
        self.value += command.by
        return self.value  # type: ignore[return-value]


class ReturnsTuple(Struct):
    """Its results are decoded as lists."""

    value: int = 0

    def apply(self, command: Increment, context: Context) -> list[int]:
        self.value += command.by
        return (self.value,)  # type: ignore[return-value]


class ReturnsTime(Counter):
    def apply(self, command: Increment, context: Context) -> int:
        super().apply(command, context)
        return next(_clock)


class RaisesWithTime(Counter):
    def apply(self, command: Increment, context: Context) -> int:
        super().apply(command, context)
        raise ValueError(f"at {next(_clock)}")


class StoresTime(Counter):
    changed: int = 0

    def apply(self, command: Increment, context: Context) -> int:
        self.changed = next(_clock)
        return super().apply(command, context)


class SharesItems:
    """All instances have the same list."""

    items: ClassVar[list[int]] = []

    def apply(self, command: Increment, context: Context) -> int:
        self.items.append(command.by)
        return command.by

    def snapshot(self) -> bytes:
        return b""

    def restore(self, data: bytes) -> None:
        """Do nothing."""


class ChangesCommands(Counter):
    def apply(self, command: Increment, context: Context) -> int:
        result = super().apply(command, context)
        command.by = 0
        return result


class DoesNothing(Counter):
    def apply(self, command: Increment, context: Context) -> int:
        return 0


class SavesPart(Counter):
    count: int = 0

    def apply(self, command: Increment, context: Context) -> int:
        self.count += 1
        return super().apply(command, context) + self.count

    def snapshot(self) -> bytes:
        return b"%d" % self.value

    def restore(self, data: bytes) -> None:
        self.value = int(data)


class CountsSnapshots(Counter):
    snapshots: int = 0

    def snapshot(self) -> bytes:
        self.snapshots += 1
        return b"%d" % self.value

    def restore(self, data: bytes) -> None:
        self.value = int(data)


class ReadsItsDocstring(Counter):
    def help(self) -> str | None:
        return self.__doc__


LIMITS: dict[str, int] = {}
globals()["LIMITS"]["most"] = 5


class UsesALateConstant(Counter):
    def limit(self) -> int:
        return LIMITS["most"]


BROKEN: dict[str, tuple[type[State], ...]] = {
    "apply_has_type_annotations": (LacksAnnotations,),
    "commands_can_be_encoded": (DecodesOtherType,),
    "results_can_be_encoded": (ReturnsOtherType, ReturnsTuple),
    "no_nondeterminism_is_detected": (ReturnsTime, SharesItems, SavesPart),
    "new_states_are_equal": (StartsWithTime,),
    "apply_is_deterministic": (ReturnsTime, RaisesWithTime, StoresTime),
    "states_share_nothing": (SharesItems,),
    "apply_does_not_change_the_command": (ChangesCommands,),
    "the_commands_change_the_state": (DoesNothing,),
    "a_restored_state_is_like_the_original": (SavesPart,),
    "a_snapshot_does_not_change_the_state": (CountsSnapshots,),
    "the_state_can_be_released": (ReadsItsDocstring, UsesALateConstant),
}


def suite_of(
    state: Callable[[], State], given: Sequence[Increment] = (Increment(), Increment(-5))
) -> type[StateConformance]:
    class Suite(StateConformance):
        def make(self) -> State:
            return state()

        def commands(self) -> Sequence[Any]:
            return given

        def encode(self, state: State) -> bytes:
            if isinstance(state, SharesItems):
                return repr(state.items).encode()
            return super().encode(state)

    return Suite


@pytest.fixture(autouse=True)
def _no_items() -> None:
    SharesItems.items.clear()


@pytest.mark.parametrize(
    "test, state", [(test, state) for test, states in BROKEN.items() for state in states]
)
async def test_a_broken_state_fails(test: str, state: type[State]) -> None:
    assert await failure(suite_of(state), test) is not None


@pytest.mark.parametrize("state", [Counter, RaisingCounter])
async def test_a_correct_state_passes(state: type[State]) -> None:
    assert await failures(suite_of(state)) == {}


def test_every_test_of_the_suite_can_fail() -> None:
    assert BROKEN.keys() == names(StateConformance)


async def test_the_suite_does_not_change_the_commands() -> None:
    commands = [Increment(1), Increment(2)]
    assert "apply_does_not_change_the_command" in await failures(
        suite_of(ChangesCommands, commands)
    )
    assert commands == [Increment(1), Increment(2)]


async def test_missing_hooks_are_named() -> None:
    with pytest.raises(NotImplementedError, match="def make"):
        StateConformance().make()
    with pytest.raises(NotImplementedError, match="def commands"):
        StateConformance().commands()
    assert await failure(suite_of(Counter, []), "apply_is_deterministic") == (
        "commands() returned none"
    )
