"""A State behind bytes: commands are applied once, and errors of `apply` are results."""

from asyncio import CancelledError
from functools import partial
from typing import Any

import pytest
from msgspec import Struct

from tests.unit.core.rig import alone
from wraft.core import Context
from wraft.core._commands.outcomes import MAX_ERROR_CHARACTERS, Outcome
from wraft.core._driver.health import StateHealth
from wraft.core._driver.requests.duplicates import known_outcomes
from wraft.core._driver.trust import Trust
from wraft.core._state_machine.sessions import (
    MAX_RESULT_BYTES,
    SessionCommands,
    encode_session_commands,
)
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._wire.decoding import MAX_NESTING
from wraft.core._wire.messages import APPLIED, FAILED
from wraft.core.errors import (
    CommandFailed,
    InvalidState,
    ResultLost,
    StateFailed,
    UnsupportedVersion,
)

DEEP = b"\x91" * 100_000


class Add(Struct, tag="add"):
    number: int


class Fail(Struct, tag="fail"):
    message: str


class Fill(Struct, tag="fill"):
    size: int


class Counter(Struct):
    """Adds numbers, raises an error, or returns a text of any size."""

    total: int = 0

    def apply(self, command: Add | Fail | Fill, context: Context) -> int | str:
        if isinstance(command, Add):
            self.total += command.number
            return self.total
        if isinstance(command, Fill):
            return "x" * command.size
        raise ValueError(command.message)


class Anything(Struct):
    """Takes and returns any value."""

    last: Any = None

    def apply(self, command: Any, context: Context) -> Any:
        self.last = command
        return command


def counter() -> StateMachine:
    return StateMachine(Counter())


def entry(machine: StateMachine, *commands: object, first: int = 1, client: str = "c") -> bytes:
    """Encode commands that were proposed together."""
    encoded = tuple(machine.codec.encode_command(command) for command in commands)
    return encode_session_commands(SessionCommands(client, first, 0, encoded))


def applied(*totals: int) -> list[Outcome]:
    return [Outcome(APPLIED, bytes([total])) for total in totals]


def nested(levels: int) -> list[object]:
    value: list[object] = []
    for _ in range(levels - 1):
        value = [value]
    return value


# --- apply --------------------------------------------------------------------------------------


def known(data, machine):
    return known_outcomes(data, machine, Trust(alone().raft, machine, StateHealth()))


def test_repeated_commands_have_the_first_results() -> None:
    machine = counter()
    machine.apply(entry(machine, Add(1), Add(2)))
    data = entry(machine, Add(1), Add(2), Add(3))
    assert known(data, machine) is None
    for _ in range(2):
        assert machine.apply(data)[2] == applied(1, 3, 6)
    assert known(data, machine) == applied(1, 3, 6)
    assert machine.state == Counter(6)


def test_observers_see_each_successful_command_once() -> None:
    machine, calls = counter(), list[object]()
    machine.observers.on_applied = lambda command, result: calls.append((command, result))
    data = entry(machine, Add(5), Fail("no"), Add(1))
    machine.apply(data)
    machine.apply(data)
    assert calls == [(Add(5), 5), (Add(1), 6)]


def test_the_message_of_an_error_is_shortened() -> None:
    machine = counter()
    (outcome,) = machine.apply(entry(machine, Fail("x" * 300_000)))[2]
    assert (outcome.status, len(outcome.data)) == (FAILED, MAX_ERROR_CHARACTERS)


@pytest.mark.parametrize(
    "result,error",
    [(object(), "TypeError"), ("\ud800", "UnicodeEncodeErr"), (2**64, "OverflowError")],
)
def test_a_result_that_cannot_be_encoded_is_lost_but_no_failure(result: object, error: str) -> None:
    class Wrong(Struct):
        def apply(self, command: int, context: Context) -> Any:
            return result

    machine = StateMachine(Wrong())
    (outcome,) = machine.apply(entry(machine, 1))[2]
    with pytest.raises(ResultLost, match=f"applied, but its result cannot be encoded: {error}"):
        machine.codec.decode_outcome(outcome)


def test_the_message_of_an_error_may_be_invalid_unicode() -> None:
    class Surrogate(Struct):
        def apply(self, command: int, context: Context) -> int:
            raise ValueError("half of \ud83d")

    machine = StateMachine(Surrogate())
    assert machine.apply(entry(machine, 1))[2] == [Outcome(FAILED, b"ValueError: half of \\ud83d")]


def test_a_result_that_is_too_large_is_lost_but_no_failure() -> None:
    machine = counter()
    fits, over = machine.apply(
        entry(machine, Fill(MAX_RESULT_BYTES - 5), Fill(MAX_RESULT_BYTES - 4))
    )[2]
    assert (fits.status, len(fits.data)) == (APPLIED, MAX_RESULT_BYTES)
    with pytest.raises(ResultLost, match=r"^applied, but its result has 262145 bytes"):
        machine.codec.decode_outcome(over)


@pytest.mark.parametrize("error", [MemoryError, RecursionError, SystemExit, CancelledError])
def test_errors_that_other_members_may_not_have_are_not_results(error: type[BaseException]) -> None:
    class Exhausted(Struct):
        def apply(self, command: int, context: Context) -> int:
            raise error("too much")

    machine = StateMachine(Exhausted())
    with pytest.raises(StateFailed, match=f"could not be applied here: {error.__name__}: too much"):
        machine.apply(entry(machine, 1))
    assert machine.sessions.command_count == 0


def test_observers_hear_only_of_complete_entries() -> None:
    class Exhausted(Struct):
        def apply(self, command: int, context: Context) -> int:
            if command == 2:
                raise RecursionError
            return command

    machine = StateMachine(Exhausted())
    heard: list[tuple[int, int]] = []
    machine.observers.on_applied = lambda command, result: heard.append((command, result))
    with pytest.raises(StateFailed):
        machine.apply(entry(machine, 1, 2))
    machine.apply(entry(machine, 3, 4))
    assert heard == [(3, 3), (4, 4)]


@pytest.mark.parametrize(
    "command", [b"\xc1", b"\x81\xa4type\xa6unknow", b"\x82\xa4type\xa3add\xa5newer" + DEEP]
)
def test_a_command_of_a_newer_version_is_an_error(command: bytes) -> None:
    data = encode_session_commands(SessionCommands("c", 1, 0, (command,)))
    for method in (
        counter().apply,
        partial(known, machine=counter()),
    ):
        with pytest.raises(UnsupportedVersion, match="cannot be read by this version of the state"):
            method(data)


# --- encoding -----------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "command",
    ["add", {"type": "sub"}, Add("x"), object(), Fail("\ud800"), Add(2**64), nested(100_000)],  # type: ignore[arg-type]
    ids=["text", "dict", "wrong type", "object", "no unicode", "too large", "bottomless"],
)
def test_only_commands_that_apply_takes_can_be_encoded(command: object) -> None:
    with pytest.raises(TypeError, match="not a command of Counter"):
        counter().codec.encode_command(command)


def test_a_command_cannot_be_nested_too_deeply() -> None:
    machine = StateMachine(Anything())
    machine.apply(entry(machine, nested(MAX_NESTING)))
    with pytest.raises(TypeError, match="nested over 500 levels"):
        machine.codec.encode_command(nested(MAX_NESTING + 1))


def test_failed_outcomes_raise_when_they_are_decoded() -> None:
    machine = StateMachine(Anything())
    assert machine.codec.decode_outcome(Outcome(APPLIED, b"\xda\x02\x00" + b"x" * 512)) == "x" * 512
    with pytest.raises(CommandFailed, match=r"^ValueError: no \\xff$"):
        machine.codec.decode_outcome(Outcome(FAILED, b"ValueError: no \xff"))
    with pytest.raises(ResultLost, match="nested over 500 levels"):
        machine.codec.decode_outcome(Outcome(APPLIED, DEEP))


class One(Struct):
    number: int


class Other(Struct):
    number: int


class Ambiguous(Struct):
    """Its commands cannot be distinguished, because they have no tags."""

    def apply(self, command: One | Other, context: Context) -> int:
        return 0


def test_the_types_of_apply_must_be_decodable() -> None:
    with pytest.raises(InvalidState, match=r"Ambiguous\.apply is a union of classes"):
        StateMachine(Ambiguous())


# --- snapshots ----------------------------------------------------------------------------------


def test_a_snapshot_contains_the_state_and_the_sessions() -> None:
    before, after = counter(), counter()
    data = entry(before, Add(3), first=7)
    before.apply(data)
    after.restore(before.snapshot())
    assert after.state == Counter(3)
    assert known(data, after) == applied(3)
    assert after.snapshot() == before.snapshot()


@pytest.mark.parametrize(
    "data", [b"", b"\x92\x91\x80\xc4\x01\xff", b"\x93\x91\x80\xc4\x01\xff" + DEEP]
)
def test_a_snapshot_of_a_newer_version_is_an_error(data: bytes) -> None:
    machine = counter()
    with pytest.raises(UnsupportedVersion, match="a snapshot cannot be read by this version"):
        machine.restore(data)
    assert machine.state == Counter(0)


def test_a_snapshot_that_could_not_be_restored_is_an_error() -> None:
    class Wrong(Counter):
        def snapshot(self) -> str:
            return "text"

        def restore(self, data: bytes) -> None:
            raise NotImplementedError

    with pytest.raises(TypeError, match=r"Wrong\.snapshot must return bytes, not str"):
        StateMachine(Wrong()).snapshot()
    state = Anything()
    machine = StateMachine(state)
    state.last = nested(MAX_NESTING)
    with pytest.raises(ValueError, match="nested over 500 levels"):
        machine.snapshot()
