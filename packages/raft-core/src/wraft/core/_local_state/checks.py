"""Detects nondeterminism in a State, at the command that would make its replicas diverge.

This is for tests and drafts; production members never import it. For each entry, it

- compares the state with what the previous entry left behind,
- watches which functions the State's code calls and which variables it changes (`watch`),
- restores a snapshot and compares it with the state,
- verifies `rollback = False`, if a command fails,
- applies the entry again to a restored copy, with every set reordered (`set_order`).
"""

import logging
import signal
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from copy import deepcopy
from functools import cache, partial
from time import monotonic, process_time
from typing import Any, Final, TypeAlias

from wraft.core._commands import Outcome, queries_of, wants_rollback
from wraft.core._protection.determinism.muting import muted
from wraft.core._protection.determinism.repetition import check_repeatable
from wraft.core._protection.determinism.watch import Watch
from wraft.core._state_machine import Observers, StateMachine, decode_session_commands
from wraft.core._values.coercions import ValueChanged
from wraft.core._values.equality import difference, state_difference
from wraft.core._values.unstorable import unencodable_field
from wraft.core.errors import NondeterminismError, RaftError, UnstorableValue
from wraft.core.interfaces import SnapshotState, State

_queries_log = logging.getLogger("wraft.core.queries")

_TIME_FRACTION: Final = 0.05
"""The fraction of the time that checks may use in the long run."""

_Applied: TypeAlias = tuple[str, int, list[Outcome]]


class StateChecks:
    """Checks a State for nondeterminism in tests: `Environment(checks=StateChecks(print))`.

    A checked command runs at least twice and costs as much as several snapshots. After an initial
    budget of `seconds`, checks are therefore limited to 5% of the time, and some commands go
    unchecked. The first command of each type is always checked. This class is not thread-safe.

    A command's `print`, logging and `breakpoint` take effect only in its first run.

    :param on_error: called once per distinct error, after the command is applied; must not raise
    :param on_failed: called with any exception from a command or timer, except `Refused`
    :param on_command: called with each command or timer, and its result or exception. It must not
        raise, nor keep or change its arguments
    :param seconds: the initial budget of CPU time; `math.inf` checks every command
    """

    def __init__(
        self,
        on_error: Callable[[NondeterminismError], None],
        *,
        on_failed: Callable[[Exception], None] | None = None,
        on_command: Callable[[Any, Any], None] = lambda _command, _outcome: None,
        seconds: float = 0.5,
    ) -> None:
        self._on_error = on_error
        self._on_failed = on_failed
        self._on_command = on_command
        self._burst = self._credit = seconds
        self._credited_at = monotonic()
        self._reported: set[str] = set()
        self._machines: list[_CheckedMachine] = []

    def machine(
        self,
        state: State,
        *,
        observers: Observers | None = None,
        is_shared: bool = False,
        is_lazy: bool = False,
        is_draft: bool = False,
    ) -> StateMachine:
        """Return a checked state machine. `Node` calls this with its new state."""
        observers = observers or Observers()
        observers.on_failed = self._on_failed or observers.on_failed
        machine = _CheckedMachine(
            state,
            self._report,
            self._has_time,
            self._spend,
            on_command=self._on_command,
            observers=observers,
            is_shared=is_shared,
            is_lazy=is_lazy,
            is_draft=is_draft,
        )
        self._machines.append(machine)
        return machine

    def check_unchanged(self) -> None:
        """Report changes made outside a command now, instead of at the next command."""
        for machine in self._machines:
            machine.check_unchanged()

    def _report(self, error: NondeterminismError) -> None:
        if str(error) not in self._reported:
            self._reported.add(str(error))
            self._on_error(error)

    def _has_time(self) -> bool:
        now = monotonic()
        self._credit = min(self._burst, self._credit + (now - self._credited_at) * _TIME_FRACTION)
        self._credited_at = now
        return self._credit > 0

    def _spend(self, seconds: float) -> None:
        self._credit -= seconds


class _CheckedMachine(StateMachine):
    def __init__(
        self,
        state: State,
        report: Callable[[NondeterminismError], None],
        has_time: Callable[[], bool],
        spend: Callable[[float], None],
        *,
        on_command: Callable[[Any, Any], None],
        observers: Observers,
        is_shared: bool,
        is_lazy: bool,
        is_draft: bool,
    ) -> None:
        super().__init__(
            state,
            observers=observers,
            is_shared=is_shared,
            is_lazy=is_lazy,
            is_draft=is_draft,
            wrap_repeats=muted,
        )
        self._on_command = on_command
        self._own = self.programs.own
        self._is_intact = True
        """False after a change that has failed, and so may have reached only some copies."""
        if self._own.mirror is not None:
            self._own.mirror.on_undone = self._report_error
            _note_guarded_queries(type(state))
        self._own.alias_guard.on_unreliable = self._report_error
        self._on_error, self._has_time, self._spend = report, has_time, spend
        self._name = type(state).__name__
        self._seen: set[type] = set()
        self._last_saved: bytes | None = None
        """The serialized state after the last entry, if that entry was checked."""
        self._scratch: StateMachine | None = None
        self._empty: Any = None
        with suppress(TypeError):  # A state that holds a lock or a file can only be watched.
            self._empty = deepcopy(state)

    def _report_error(self, text: str) -> None:
        self._on_error(NondeterminismError(text))

    def restore(self, data: bytes) -> None:
        self._last_saved = None
        with self._changing():
            super().restore(data)

    def on_forced_recovery(self, forced_at: int) -> None:
        self._last_saved = None
        with self._changing():
            super().on_forced_recovery(forced_at)

    @contextmanager
    def _changing(self) -> Iterator[None]:
        self._is_intact = True
        try:
            yield
        except RaftError:
            self._is_intact = False
            raise

    def check_unchanged(self) -> None:
        if self.programs.active is not self._own:
            return
        if self._own.mirror is not None and self._is_intact:
            self._own.mirror.check()
        saved, self._last_saved = self._last_saved, None
        try:
            self._last_saved = self._own.serializer.save()
        except Exception as error:  # noqa: BLE001 - the user's code or values
            changed = f"{self._name} ({error})"
        else:
            if saved is None or saved == self._last_saved or self._empty is None:
                return
            earlier = self._new_machine()
            earlier.programs.active.load(saved)
            changed = difference(self.state, earlier.state, self._name) or ""
        if changed and saved is not None and self._is_intact:
            self._report_error(
                f"{changed}: it was changed outside a command, so only this member has the change. "
                "Do not change the state in a view, or what `read` or `.state` returns: propose "
                "a command, or change a copy"
            )

    def apply(self, data: bytes, *args: Any, **kwargs: Any) -> _Applied:
        with self._changing():
            return self._apply_checked(data, *args, **kwargs)

    def _apply_command(
        self, command: Any, data: bytes, sender: str, number: int, *, is_owner: bool = False
    ) -> Any:
        apply = partial(super()._apply_command, sender=sender, number=number, is_owner=is_owner)
        unchanged = self.programs.active.decode_command(data)  # The command may edit its arguments.
        try:
            result = self._apply_despite_debugger(apply, command, data)
        except Exception as error:
            self._on_command(unchanged, error)
            raise
        self._on_command(unchanged, result)
        return result

    def _apply_despite_debugger(self, apply: Callable[..., Any], command: Any, data: bytes) -> Any:
        """Quitting pdb acts like Ctrl-C, and must not fail the command on only this member."""
        try:
            return apply(command, data)
        except Exception as error:
            if type(error).__name__ != "BdbQuit":
                raise
        sys.breakpointhook = lambda *_args, **_kwargs: None  # Or the next member would stop there.
        try:
            again = self.programs.active.decode_command(data)
            return muted(apply)(again, data)
        finally:
            signal.raise_signal(signal.SIGINT)

    def _apply_checked(self, data: bytes, *args: Any, **kwargs: Any) -> _Applied:
        commands = self.programs.decode_batch(decode_session_commands(data))
        kinds = set(map(type, commands))
        is_exempt = kwargs.get("skipped") or self.programs.active is not self._own
        if is_exempt or (kinds <= self._seen and not self._has_time()):
            self._last_saved = None
            return super().apply(data, *args, **kwargs)
        self._seen |= kinds
        started = process_time()
        self.check_unchanged()
        before = None
        with suppress(Exception):  # The user's code or values. `_check_restore` reports it.
            before = None if self._last_saved is None else self.snapshot()
        self._last_saved = None
        # Observers may use clocks, so they are called afterwards.
        later: list[Callable[[], None]] = []
        postponed = self.observers.replaced(
            on_applied=_postponed(self.observers.on_applied, later),
            on_failed=_postponed(self.observers.on_failed, later),
            on_progress=None,
        )
        failed_count = self.sessions.failed_count
        with postponed, Watch(type(self.state)) as watch:
            applied = super().apply(data, *args, **kwargs)
        unstorable = None if watch.error else self._check_restore()
        message = watch.error or unstorable
        if watch.partial and self.sessions.failed_count == failed_count:
            message = message or (
                f"{watch.partial} changed the state and then raised, but its caller caught the "
                "exception, so nothing is rolled back. Check before you change anything"
            )
        if not message and before is not None and self._empty is not None:

            @muted
            def again(*, with_rollback: bool = False) -> str | None:
                twin = self._new_machine(before) if with_rollback else self._restored(before)
                if with_rollback:
                    twin.programs.active.enable_rollback()
                try:
                    outcomes = twin.apply(data, *args, **kwargs)[2]
                except RaftError as error:
                    if not isinstance(error.__cause__, Exception | None):
                        raise  # Such as a test's timeout, which would not end the next repetition.
                    return str(error)
                return self._differs(twin, commands, applied[2], outcomes)

            message = check_repeatable(again, watch)
            has_failed = self.sessions.failed_count > failed_count
            may_be_partial = has_failed and not wants_rollback(self.state)
            if not message and may_be_partial and (found := again(with_rollback=True)):
                message = (
                    f"{found} with a rollback: {self._name} declares rollback = False, but was "
                    "changed before an exception. Check first, or remove the declaration"
                )
        if message and self._own.mirror is not None:
            # Otherwise it would report the same slip again, less precisely.
            self._own.mirror.reload()
        self._spend(process_time() - started)
        for call in later:
            call()
        if message:
            names = ", ".join(dict.fromkeys(type(command).__name__ for command in commands))
            make = UnstorableValue.because if unstorable else NondeterminismError
            self._on_error(make(f"{message} (at {f'the command {names}' if names else 'a timer'})"))
        return applied

    def _new_machine(self, snapshot: bytes | None = None) -> StateMachine:
        machine = StateMachine(deepcopy(self._empty), is_draft=self.programs.releases.is_draft)
        machine.quota.limit = self.quota.limit
        if snapshot is not None:
            machine.restore(snapshot)
        return machine

    def _restored(self, snapshot: bytes) -> StateMachine:
        """Return a machine with this snapshot, which is valid until the next call."""
        if isinstance(self.state, SnapshotState):  # Its `restore` may leave old data behind.
            return self._new_machine(snapshot)
        self._scratch = self._scratch or self._new_machine()
        self._scratch.quota.limit = self.quota.limit
        self._scratch.restore(snapshot)
        return self._scratch

    def _check_restore(self) -> str | None:
        """Return a message if the state does not survive a snapshot and restore."""
        try:
            self._last_saved = self._own.serializer.save()
            if self._empty is None:
                return None
            restored = self._restored(self.snapshot())
        except Exception as error:  # noqa: BLE001 - the user's code or values
            self._last_saved = None
            if isinstance(self.state, SnapshotState):
                return f"{self._name} cannot restore its own snapshot: {error}"
            if isinstance(error, ValueChanged):
                return str(error)
            where = unencodable_field(self.state, self._name)
            return f"a value in {where} breaks its annotation, so it cannot be stored: {error}"
        if found := state_difference(self.state, restored.state):
            return (
                f"{found} after a snapshot was restored. Keep all data in fields, and give each "
                "value exactly the type of its annotation, such as 0.0 or float(n) for a float"
            )
        return None

    def _differs(
        self,
        twin: StateMachine,
        commands: Sequence[Any],
        outcomes: Sequence[Outcome],
        others: Sequence[Outcome],
    ) -> str | None:
        """Return how `twin` differs after applying the same entry."""
        if found := state_difference(self.state, twin.state):
            return found
        for command, first, other in zip(commands, outcomes, others, strict=True):
            result, another = (_result(self, outcome, command) for outcome in (first, other))
            if found := difference(result, another, "the result"):
                return found
        return difference(_timers(self), _timers(twin), "the timers")


@cache
def _note_guarded_queries(kind: type) -> None:
    """Name the line that costs each query its fast path. A page serves no clients."""
    if sys.platform == "emscripten":
        return
    from wraft.core._release.read_only.search import doubt_about  # noqa: PLC0415 - not for pages

    for name in queries_of(kind):
        if doubt := doubt_about(kind, name):
            _queries_log.warning(
                "%s: the query %s.%s is not evidently read-only: %s. It works, but a member "
                "compares the whole State after it, which is slow if that is large. See "
                "docs/how_to/write_a_state.md#queries",
                doubt.place,
                kind.__name__,
                name,
                doubt.what,
            )


def _postponed(
    observer: Callable[..., None] | None, later: list[Callable[[], None]]
) -> Callable[..., None] | None:
    if observer is None:
        return None
    return lambda *arguments: later.append(partial(observer, *arguments))


def _result(machine: StateMachine, outcome: Outcome, command: object) -> object:
    try:
        return machine.codec.decode_outcome(outcome, command)
    except RaftError as error:
        return str(error)


def _timers(machine: StateMachine) -> list[tuple[float, object]]:
    timers = machine.timeline.timers.values()
    return [(timer.when, machine.programs.decode_timers([timer])) for timer in timers]
