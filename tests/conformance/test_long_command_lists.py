"""The state suite does linear work on a long list, and finds a fault that shows only late in it."""

from collections.abc import Callable
from typing import Any

import pytest
from msgspec import field

from tests.conformance.outcomes import failure
from tests.conformance.test_state_suite import (
    BROKEN,
    Counter,
    DoesNothing,
    Increment,
    SharesItems,
    suite_of,
)
from wraft.core import Context

RESTORE = "a_restored_state_is_like_the_original"
LATE = 97
"""The position of the one command that shows a fault, between two of the long runs."""
COMMANDS = [Increment(-1 if number == LATE else 1) for number in range(130)]


class Saved(Counter):
    def snapshot(self) -> bytes:
        return b"%d" % self.value

    def restore(self, data: bytes) -> None:
        self.value = int(data)


class ForgetsForOneCommand(Saved):
    bonus: int = 0

    def apply(self, command: Increment, context: Context) -> int:
        bonus, self.bonus = self.bonus, int(command.by < 0)
        return super().apply(command, context) + bonus


class ForgetsUntilMuchLater(Saved):
    bonus: int = 0

    def apply(self, command: Increment, context: Context) -> int:
        self.bonus += command.by < 0
        return super().apply(command, context) + (self.bonus if self.value == 120 else 0)


class MisreadsOneSnapshot(Saved):
    def restore(self, data: bytes) -> None:
        self.value = 0 if data == b"99" else int(data)


class SkipsOneRestore(Saved):
    def restore(self, data: bytes) -> None:
        if data != b"99" or not self.value:
            self.value = int(data)


class StoresATupleOnce(Counter):
    latest: list[int] = field(default_factory=list)

    def apply(self, command: Increment, context: Context) -> int:
        latest: Any = (1,) if command.by < 0 else [1]
        self.latest = latest
        return super().apply(command, context)


class UsesSetOrderOnce(Counter):
    names: set[str] = field(default_factory=set)

    def apply(self, command: Increment, context: Context) -> int:
        self.names = {"a", "bb", "ccc"}
        if command.by < 0:
            for name in self.names:
                return len(name)
        return super().apply(command, context)


@pytest.mark.parametrize(
    "test, state",
    [
        (RESTORE, ForgetsForOneCommand),
        (RESTORE, ForgetsUntilMuchLater),
        (RESTORE, MisreadsOneSnapshot),
        (RESTORE, SkipsOneRestore),
        ("no_nondeterminism_is_detected", StoresATupleOnce),
        ("no_nondeterminism_is_detected", UsesSetOrderOnce),
    ],
)
async def test_a_fault_at_one_late_command_is_found(test: str, state: Callable[[], Any]) -> None:
    assert await failure(suite_of(state, COMMANDS[:LATE]), test) is None
    assert await failure(suite_of(state, COMMANDS), test) is not None


@pytest.mark.parametrize(
    "test, state", [(test, state) for test, states in BROKEN.items() for state in states]
)
async def test_a_broken_state_fails_with_a_long_list(test: str, state: Callable[[], Any]) -> None:
    SharesItems.items.clear()
    assert await failure(suite_of(state, COMMANDS), test) is not None


async def test_twice_the_commands_take_twice_the_runs(monkeypatch: pytest.MonkeyPatch) -> None:
    runs: list[int] = []

    def apply(self: Counter, command: Increment, context: Context) -> int:
        runs[-1] += 1
        return 0

    monkeypatch.setattr(DoesNothing, "apply", apply)
    for count in 64, 128:
        runs.append(0)
        assert await failure(suite_of(DoesNothing, [Increment()] * count), RESTORE) is None
    assert 0 < runs[1] <= 2 * runs[0]


class TakesFromALiteral(Counter):
    def apply(self, command: Increment, context: Context) -> int:
        for number in {0, 8}:  # noqa: PLC0208 - their hashes collide
            return number
        return 0


async def test_a_set_literal_that_was_loaded_in_another_order_is_found(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """A .pyc file and a fresh compilation may insert its items in different orders."""
    code = TakesFromALiteral.apply.__code__
    constants = [frozenset([8, 0]) if each == {0, 8} else each for each in code.co_consts]
    monkeypatch.setattr(TakesFromALiteral.apply, "__code__", code.replace(co_consts=(*constants,)))
    suite = suite_of(TakesFromALiteral, [Increment()])
    assert "order of a set" in str(await failure(suite, "no_nondeterminism_is_detected"))
