"""Conformance tests for `State`."""

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from functools import cached_property
from math import inf
from typing import Any, Final, TypeAlias

import msgspec

from wraft.core import Call, Context
from wraft.core._commands.dispatch import types_of_apply
from wraft.core._protection.shared_globals import AliasGuard, Apply
from wraft.core._release import rules
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._values.digest import digest_of
from wraft.core._values.equality import difference
from wraft.core._values.serializer import serializer_of
from wraft.core.errors import (
    CommandFailed,
    InvalidState,
    NondeterminismError,
    ResultLost,
)
from wraft.core.interfaces import ComparedState, SnapshotState, State
from wraft.testing._replica import Replica

Outcome: TypeAlias = tuple[str, Any]
"""Whether `apply` returned or raised, and what."""

_TIMERS_AT_THE_END: Final = 20
"""A limit, because a timer can keep setting itself forever."""

_LONG_RUNS: Final = 32
"""How many restored states apply all the remaining commands, instead of only the next one."""


class StateConformance:
    """The conformance suite for a `State`.

    For example::

        class TestCounter(StateConformance):
            def make(self) -> Counter:
                return Counter()

            def commands(self) -> Sequence[Increment]:
                return [Increment(1), Increment(-5), Increment(2**40)]

    `check_state` runs it in one call. The suite runs in one process, so it cannot find results
    that depend on `hash`, which differs between processes.
    """

    _latest: tuple[tuple[State, Apply], ...] = ()

    def make(self) -> State:
        """Return a new state in its initial condition."""
        raise NotImplementedError("define how to create your state: def make(self) -> State")

    def commands(self) -> Sequence[Any]:
        """Return the commands to apply, in log order.

        Include every kind of command, some invalid ones, and some that depend on earlier ones.
        """
        raise NotImplementedError("define some commands: def commands(self) -> Sequence[Command]")

    def sender(self, number: int) -> str:
        """Return `Context.sender` for the command at index `number` in `commands`.

        Commands are one second apart. Timers fire only in the nondeterminism test; for the other
        tests, list the timers' commands explicitly, with the sender "".
        """
        command = self._commands[number]
        return "" if isinstance(command, Call) and command.__command__.timer_only else "me"

    def encode(self, state: State) -> bytes:
        """Return the content of a state: its own `snapshot` if it has one, or else its fields."""
        if isinstance(state, SnapshotState):
            return state.snapshot()
        try:
            return msgspec.msgpack.encode(state)
        except TypeError as error:
            self._types()  # It explains a class that no member could use.
            raise AssertionError(
                f"a command has stored a value of a wrong type: {error}"
            ) from error

    # --- types ------------------------------------------------------------------------------------

    def test_apply_has_type_annotations(self) -> None:
        self._types()

    def test_commands_can_be_encoded(self) -> None:
        for command, decoded in zip(self._commands, self._decoded(), strict=True):
            assert type(decoded) is type(command), f"{command!r} was decoded as {decoded!r}"
            assert decoded == command, f"{command!r} was decoded as {decoded!r}"

    def test_results_can_be_encoded(self) -> None:
        _, result_type = self._types()
        state = self.make()
        for number, command in enumerate(self._decoded()):
            if isinstance(command, Call):
                result_type = command.__command__.result_type
            how, result = self._apply(state, command, number)
            if how == "raised":
                continue
            try:
                data = msgspec.msgpack.encode(result)
                decoded = msgspec.msgpack.decode(data, type=result_type)
            except (TypeError, ValueError, OverflowError) as error:
                raise AssertionError(
                    f"the result of {command!r} does not have the annotated type: {error}"
                ) from error
            assert decoded == result, f"{result!r} was decoded as {decoded!r}"
            given = type(result)
            arrived = type(decoded)
            is_same_type = arrived is given or (given, arrived) == (int, float)
            assert is_same_type, f"{result!r} was decoded as {decoded!r}"

    # --- apply ------------------------------------------------------------------------------------

    def test_no_nondeterminism_is_detected(self) -> None:
        """Commands must not depend on clocks, randomness, set order or data outside the fields."""
        replica = Replica(self.make(), check_seconds=inf)
        for number, command in enumerate(self._decoded()):
            with _any_outcome():
                if sender := self.sender(number):  # Timers fire on their own here.
                    replica.propose(command, sender=sender)
            if replica.deadline > replica.now + 1:  # No code would run, so skip the checks.
                replica.machine.timeline.now += 1
                continue
            with _any_outcome():
                replica.advance(1)
        with _any_outcome():
            for _ in range(_TIMERS_AT_THE_END):
                if (deadline := replica.deadline) < inf:
                    replica.advance(deadline - replica.now)

    def test_new_states_are_equal(self) -> None:
        assert self.encode(self.make()) == self.encode(self.make()), "make returns different states"

    def test_apply_is_deterministic(self) -> None:
        left, right = self.make(), self.make()
        first = [self._apply(left, command, n) for n, command in enumerate(self._decoded())]
        second = [self._apply(right, command, n) for n, command in enumerate(self._decoded())]
        for command, result, another in zip(self._commands, first, second, strict=True):
            assert result == another, (
                f"{command!r} had the result {result!r}, and {another!r} on another member"
            )
        assert self.encode(left) == self.encode(right), "the same log has led to different states"

    def test_states_share_nothing(self) -> None:
        unchanged = self.make()
        before = self.encode(unchanged)
        self._replay(self._decoded())
        assert self.encode(unchanged) == before, "commands for one state have changed another"
        assert self.encode(self.make()) == before, "a new state has the content of another"

    def test_apply_does_not_change_the_command(self) -> None:
        """The log and the observers share the same command object."""
        commands = self._decoded()
        before = [msgspec.msgpack.encode(command) for command in commands]
        self._replay(commands)
        for command, data in zip(commands, before, strict=True):
            assert msgspec.msgpack.encode(command) == data, f"apply has changed {command!r}"

    def test_the_commands_change_the_state(self) -> None:
        """Otherwise the other tests would prove nothing."""
        state = self.make()
        outcomes = [
            self._apply(state, command, number) for number, command in enumerate(self._decoded())
        ]
        errors = "".join(f"; one raised {what}" for how, what in outcomes if how == "raised")
        assert self.encode(state) != self.encode(self.make()), (
            f"the commands have no effect{errors}"
        )

    # --- snapshots --------------------------------------------------------------------------------

    def test_a_restored_state_is_like_the_original(self) -> None:
        """It has the same content and the same results, after any number of commands."""
        self._check_each_restore()
        count = len(self._commands)
        for saved in sorted({count * step // _LONG_RUNS for step in range(_LONG_RUNS + 1)}):
            commands, others = self._decoded(), self._decoded()
            original = self._replay(commands[:saved])
            restored = self._replay(self._decoded())
            StateMachine(restored).restore(StateMachine(original).snapshot())
            self._compare_restored(original, restored, saved)
            for number in range(saved, count):
                expected = self._apply(original, commands[number], number)
                self._compare_result(restored, others[number], number, expected)

    def test_a_snapshot_does_not_change_the_state(self) -> None:
        state = self._replay(self._decoded())
        before = self._fields(state), self.encode(state)
        first = StateMachine(state).snapshot()
        assert (self._fields(state), self.encode(state)) == before, "snapshot has changed the state"
        assert StateMachine(state).snapshot() == first, "a second snapshot differs from the first"

    # --- releases ---------------------------------------------------------------------------------

    def test_the_state_can_be_released(self) -> None:
        # A page has no code for making releases, but can run the other suites.
        from wraft.core._release.authoring import ReleaseError  # noqa: PLC0415
        from wraft.core._release.authoring.release import check_releasable  # noqa: PLC0415

        self._types()
        try:
            check_releasable(type(self.make()))
        except ReleaseError as error:
            raise AssertionError(str(error)) from None

    # --- helpers ----------------------------------------------------------------------------------

    @cached_property
    def _commands(self) -> Sequence[Any]:
        return self.commands()  # Only once, because each call draws new ids.

    @cached_property
    def _alias_guard(self) -> AliasGuard:
        return AliasGuard(self.make())

    @cached_property
    def _log(self) -> tuple[Any, list[bytes]]:
        """The type of the commands, and their encodings."""
        command_type, _ = self._types()
        codec = StateMachine(self.make()).codec
        assert self._commands, "commands() returned none"
        try:
            log = [codec.encode_command(command, for_timer=True) for command in self._commands]
        except TypeError as error:
            raise AssertionError(str(error)) from error
        return command_type, log

    @property
    def _has_own_encode(self) -> bool:
        return type(self).encode is not StateConformance.encode

    def _check_each_restore(self) -> None:
        """Restore after every command, and apply the next one.

        Snapshots go into a new state, which lacks whatever they omit, and into one that has
        applied all commands, which keeps whatever `restore` does not replace.
        """
        commands, others = self._decoded(), self._decoded()
        original, used = self.make(), self._replay(self._decoded())
        save, load_used = serializer_of(original).save, serializer_of(used).load
        is_custom = isinstance(original, SnapshotState)  # Otherwise each field is replaced.
        may_differ = is_custom or isinstance(original, ComparedState) or self._has_own_encode
        for saved in range(len(commands) + 1):
            data = save()
            load_used(data)
            # Fields with the same encoding have the same digest, which takes far longer to compute.
            if may_differ or self._fields(used) != self._fields(original):
                self._compare_restored(original, used, saved)
            restored = used
            if is_custom:
                restored = self.make()
                serializer_of(restored).load(data)
                self._compare_restored(original, restored, saved)
            if saved < len(commands):
                expected = self._apply(original, commands[saved], saved)
                self._compare_result(restored, others[saved], saved, expected)

    def _compare_restored(self, original: State, restored: State, saved: int) -> None:
        found = self._difference(original, restored)
        assert found is None, (
            f"after {saved} commands the restored state differs from the original: {found}"
        )
        assert digest_of(restored) == digest_of(original), (
            f"after {saved} commands the restored state has another digest, so members would "
            "call it corrupt: check the types of its values, and what compared returns"
        )

    def _compare_result(
        self, restored: State, command: Any, number: int, expected: Outcome
    ) -> None:
        result = self._apply(restored, command, number)
        assert result == expected, (
            f"{command!r} has the result {expected!r}, and {result!r} after a restore"
        )

    def _fields(self, state: State) -> bytes | None:
        """Encode the fields without the State's own `snapshot`, if msgspec can."""
        with suppress(TypeError):
            return msgspec.msgpack.encode(state)
        return None

    def _difference(self, left: State, right: State) -> str | None:
        """Describe where two states differ. Equal sets may encode in different orders."""
        if self.encode(left) == self.encode(right):
            return None
        if self._has_own_encode:
            return "encode returns different bytes"
        return difference(left, right, type(left).__name__)

    def _types(self) -> tuple[Any, Any]:
        """Return the annotated types of commands and results."""
        state = self.make()
        try:
            rules.check_state(state, may_have_data=True)
        except InvalidState as error:
            raise AssertionError(str(error)) from None
        return types_of_apply(state)

    def _decoded(self) -> list[Any]:
        """Return new copies of the commands, as a member gets them from its log."""
        command_type, log = self._log
        decode = msgspec.msgpack.Decoder(command_type).decode
        return list(map(decode, log))

    def _replay(self, commands: Sequence[Any]) -> State:
        """Return a new state after these commands."""
        state = self.make()
        for number, command in enumerate(commands):
            self._apply(state, command, number)
        return state

    def _apply_function(self, state: State) -> Apply:
        """Reuse the functions of the latest two states, because the tests alternate between two."""
        for known, apply in self._latest:
            if known is state:
                return apply
        apply = self._alias_guard.apply_function(state)
        self._latest = (*self._latest[-1:], (state, apply))
        return apply

    def _apply(self, state: State, command: Any, number: int) -> Outcome:
        """Apply a command. An exception is a result too, and must be the same on every member."""
        now = 1_800_000_000.0 + number
        context = Context(self.sender(number), now, number, 1 + number * 1000)
        try:
            return "returned", self._apply_function(state)(command, context)
        except Exception as error:  # noqa: BLE001 - the state may raise anything
            return "raised", f"{type(error).__name__}: {error}"


@contextmanager
def _any_outcome() -> Iterator[None]:
    """A command that fails does not fail the test, unless it breaks the State."""
    try:
        yield
    except (CommandFailed, ResultLost) as error:
        if isinstance(error, NondeterminismError):
            raise


def check_state(make: Callable[[], Any], *commands: Any) -> None:
    """Run all tests of `StateConformance`: `check_state(Items, Items.add("milk"))`.

    :param make: the class of the State, or a function that returns a new one
    :param commands: see `StateConformance.commands`. Their sender is "me", or a timer
    :raises AssertionError: a test has failed
    """

    class Suite(StateConformance):
        def make(self) -> Any:
            return make()

        def commands(self) -> Sequence[Any]:
            return commands

    for name in vars(StateConformance):
        if name.startswith("test_"):
            getattr(Suite(), name)()
