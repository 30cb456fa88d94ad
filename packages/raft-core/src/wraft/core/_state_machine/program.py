"""One release's code with its data, which it keeps in up to three copies of the State.

- `Program.state` is the authority: results, snapshots and digests come from it.
- The *spare* repeats each successful command, so that a failed one can be undone (`rollback`).
- The *mirror* repeats them too, and is the only copy that the user's code may hold (`mirror`).
"""

from collections.abc import Callable, Collection
from contextlib import suppress
from copy import deepcopy
from functools import partial
from typing import Any, Final, cast

import msgspec

from wraft.core._commands import (
    Codec,
    Outcome,
    clear_locals,
    encode_lost_result,
    wants_rollback,
)
from wraft.core._concurrency.progress_meter import long_step
from wraft.core._context import Context
from wraft.core._protection import (
    AliasGuard,
    Mirror,
    RedoLog,
    SaveCheck,
    SharedObject,
    SpareCopy,
    Wrapper,
    unwrapped,
)
from wraft.core._release import Converter, stored_version
from wraft.core._state_machine.observers import Observers
from wraft.core._state_machine.sessions import MAX_RESULT_BYTES
from wraft.core._state_machine.timeline import Timeline, Timer
from wraft.core._types import Release
from wraft.core._values.coercions import ValueChanged
from wraft.core._values.copying import copy_of
from wraft.core._values.equality import compare_alike
from wraft.core._values.nesting import NestingLimit, nesting_fields
from wraft.core._values.repair import copy_graph
from wraft.core._values.schema import StateDecoder
from wraft.core._values.serializer import serializer_of, with_version
from wraft.core._values.unstorable import Origins, from_stored, to_stored
from wraft.core._wire.messages import APPLIED, FAILED
from wraft.core.errors import (
    StateFailed,
    UnsupportedVersion,
)
from wraft.core.interfaces import (
    ComparedState,
    RecoveryAwareState,
    SizedState,
    SnapshotState,
    State,
)

_encode: Final = msgspec.msgpack.Encoder().encode


class RollbackFailed(Exception):
    """The state is unknown. Unlike a `StateFailed`, this cannot come from a command's code."""


class Program:
    """Runs one release of a State's code, and keeps the copies of its state equal.

    :param shown: an equal State that becomes the mirror
    :param checks_restore: `save` restores each custom snapshot as a trial
    :param is_draft: see `SaveCheck` and `StateDecoder`
    :param wrap_repeats: see `StateMachine`
    :raises InvalidState: `apply` is not annotated, or the state cannot be saved
    """

    def __init__(
        self,
        state: State,
        release: Release | None,
        observers: Observers,
        *,
        shown: State | None = None,
        checks_restore: bool = False,
        is_draft: bool = False,
        wrap_repeats: Wrapper = unwrapped,
    ) -> None:
        on_progress = observers.report_progress
        self._observers = observers
        self.codec = Codec(state)
        self.state = state
        self.release = release
        """None if the code is a draft, or has no source."""
        self.version = release.number if release else stored_version(state)
        """The number that its snapshots, commands and timers carry."""
        self.sized = state if isinstance(state, SizedState) else None
        """The state, if the quota applies to it."""
        self.has_changed = True
        """Whether the state may have changed since `Programs.update_own` last migrated it."""
        self.converter = Converter(type(state), self.version)
        self.serializer = serializer_of(state, self.version, on_progress, is_draft=is_draft)
        self.alias_guard = AliasGuard(state, on_progress, wrap_repeats)
        self._on_progress = on_progress
        self._apply = self.alias_guard.apply_function(state)
        self._redo = wrap_repeats(self._apply)
        self._rollback: SpareCopy | RedoLog | None = None
        self.nesting_limit: NestingLimit | None = None
        """None if the State cannot nest, or if a command that passes the limit cannot be undone."""
        self.save_check: SaveCheck | None = None
        """None unless this is a draft whose commands can be undone."""
        if wants_rollback(state):
            self.enable_rollback()
            if is_draft:
                self.save_check = SaveCheck(state, self.serializer)
                self._apply = partial(self.save_check.apply, self._apply)
            if fields := nesting_fields(state):
                self.nesting_limit = NestingLimit(state, fields, self._spare, on_progress)
                self._apply = partial(self.nesting_limit.apply, self._apply)
        self.mirror: Mirror | None = None
        if shown is not None:
            self.mirror = Mirror(
                shown, state, self.alias_guard, on_progress, self._on_mirror_differs
            )
        self._blank: Any = None
        if checks_restore and isinstance(state, SnapshotState):
            self._blank = deepcopy(state)

    # --- commands ------------------------------------------------------------------------------

    def decode_command(self, data: bytes) -> Any:
        """Decode a command that is in this release's form.

        :raises UnsupportedVersion: this release cannot decode it
        """
        try:
            return self.codec.commands.decode_all((data,))[0]
        except msgspec.DecodeError as error:
            raise unsupported_command(error) from error

    def convert(self, encoded: Collection[bytes], version: int) -> list[bytes]:
        """Return commands of `version` in this release's form. See `Converter`."""
        if self.release is None:  # Code that runs unchecked may not know its own number.
            version = min(version, self.version)
        return [self.converter.convert(data, version) for data in encoded]

    def command_of(self, timer: Timer) -> bytes:
        """Return a timer's command in this release's form."""
        if timer.version == self.version:
            return timer.command
        return self.convert((timer.command,), timer.version)[0]

    def apply(
        self, command: Any, data: bytes, new_context: Callable[[], Context], timeline: Timeline
    ) -> Any:
        """Apply a command to all copies and return its result, or roll it back and re-raise.

        :param data: the encoded command
        :param timeline: receives the timers that the command sets or cancels
        :raises RollbackFailed: the command has failed, and could not be undone
        """
        self.has_changed = True
        context = new_context()
        try:
            result = self._apply(command, context)
            if context.timers:
                timers = context.timers.items()
                timeline.update({key: timer and self._encode_timer(timer) for key, timer in timers})
        except MemoryError, RecursionError:
            raise
        except Exception as failure:
            if self._rollback is not None:
                clear_locals(failure)
                try:
                    self._observers.run_rollback(self._rollback.roll_back)
                except StateFailed as error:
                    raise RollbackFailed(error) from error.__cause__
            elif self.mirror is not None:
                self.mirror.apply(command, data, new_context(), has_failed=True)
            raise
        # Timers and random numbers advance a context, so each copy then needs a new one.
        is_used = context.timers or context._random  # noqa: SLF001 - not for commands to see
        # Reading the clock is costly, so report each run only when a heartbeat is nearly due.
        on_progress = self._observers.on_progress
        is_heartbeat_near = on_progress is not None and on_progress()
        if self._rollback is not None:
            self._rollback.record(command, data, new_context() if is_used else context)
            if is_heartbeat_near:
                self._on_progress()
        if self.mirror is not None:
            self.mirror.apply(command, data, new_context() if is_used else context)
            if is_heartbeat_near:
                self._on_progress()
        return result

    def _encode_timer(self, timer: tuple[float, Any, bool]) -> Timer:
        when, command, is_duration = timer
        # Normalize by re-encoding: one member may have 1 where a restored one has 1.0.
        data = self.codec.encode_command(command, for_timer=True)
        data = _encode(self.codec.commands.decode(data))
        return Timer(when, data, is_duration, self.version)

    def outcome_of(self, command: Any, result: object) -> Outcome:
        """Return the outcome of an applied command: an error, if its result would change."""
        try:
            data = self.codec.encode_result(command, result)
        except ValueChanged as error:
            return _without_result(str(error))
        if len(data) > MAX_RESULT_BYTES:
            self._on_progress()  # Encoding it may have taken long.
            return _without_result(f"has {len(data)} bytes; the limit is {MAX_RESULT_BYTES}")
        return Outcome(APPLIED, data)

    def on_forced_recovery(self, forced_at: int) -> None:
        """Tell a `RecoveryAwareState` of a forced recovery.

        :raises StateFailed: the State has raised an exception
        """
        if not isinstance(self.state, RecoveryAwareState):
            return
        call = partial(self.codec.run, self.state.on_forced_recovery, forced_at)
        try:
            call()
        except Exception as error:
            raise StateFailed(f"on_forced_recovery raised {error!r}: correct it") from error
        if self._rollback is not None:
            self._rollback.record_change(call)
        self._on_replaced()

    # --- saving and loading --------------------------------------------------------------------

    def save(self) -> bytes:
        """Encode the state, and check as far as possible that the result may replace the log.

        :raises Exception: it may not, or `State.snapshot` has failed
        """
        self._check_aliases()
        data: object = self.serializer.save()
        if not isinstance(data, bytes):
            name = type(self.state).__name__
            raise TypeError(f"{name}.snapshot must return bytes, not {type(data).__name__}")
        if self._blank is not None:
            self._check_restore(data)
        return data

    def _check_restore(self, data: bytes) -> None:
        restored = deepcopy(self._blank)
        self.codec.run(restored.restore, data)
        if isinstance(self.state, ComparedState) and not compare_alike(self.state, restored):
            raise ValueChanged("compared() differs after its snapshot is restored")

    def load(self, data: bytes) -> None:
        """Replace the state with one saved by this or another version."""
        self.serializer.load(data)
        self.alias_guard.error = None
        if self._rollback is not None:
            self._rollback.reset(data)
        self._on_replaced()

    def take_over(self, old: Program, version: int) -> None:
        """Replace the state with that of an earlier release, through `migrate`.

        If that state cannot be stored, `migrate` gets the offending values as they are. Those
        that it does not correct are kept, so that an unrelated release does not lock the data. The
        same goes for an object that is stored in two places.

        :param version: the number under which the code of `old` is saved
        """
        old.note_aliases()
        try:
            data = old.serializer.save()
        except MemoryError:
            raise  # Other members may succeed.
        except Exception:  # noqa: BLE001 - the user's code or values
            self._take_over_unstorable(old, version)
        else:
            self.load(data if isinstance(old.state, SnapshotState) else with_version(data, version))
        self.alias_guard.error = old.alias_guard.error  # The data is still wrong, so keep the log.

    def _take_over_unstorable(self, old: Program, version: int) -> None:
        origins = Origins()
        try:
            if isinstance(old.state, SnapshotState) or isinstance(self.state, SnapshotState):
                old.serializer.save()
            stored = to_stored(old.state, msgspec.inspect.type_info(type(old.state)), origins)
        except MemoryError:
            raise
        except Exception as error:
            raise ValueError(
                f"it cannot be saved, even for `migrate` ({error!r}). Correct the code that causes "
                f"this in the State and in release {version}, then run `wraft release --amend`"
            ) from error
        kind = type(self.state)
        fitted = StateDecoder(kind, self.version).fit(stored, version)
        new = self.codec.run(from_stored, fitted, msgspec.inspect.type_info(kind), origins)
        with long_step(self._on_progress) as meter:
            for copy in self._copies():
                copy_graph(copy, new, meter)
        self.has_changed = True

    # --- the copies ----------------------------------------------------------------------------

    def copy_state(self) -> State:
        """Return a copy of `state` to hand out. Raises TypeError if it cannot be copied."""
        is_custom = isinstance(self.state, SnapshotState)
        return deepcopy(self.state) if is_custom else copy_of(self.state, self._on_progress)

    def enable_rollback(self) -> None:
        """Roll back the commands that fail from now on."""
        commands = self.codec.commands
        if isinstance(self.state, SnapshotState):
            self._rollback = RedoLog(self.serializer, self._redo, commands, self._on_progress)
            return
        spare = copy_of(self.state)
        apply = self.alias_guard.apply_function(spare, repeats=True)
        self._rollback = SpareCopy(
            self.state,
            spare,
            apply,
            commands,
            on_progress=self._on_progress,
            on_shared=self.note_aliases,
        )

    def _spare(self) -> State:
        return cast("SpareCopy", self._rollback).spare

    def _on_replaced(self) -> None:
        self.has_changed = True
        if self.mirror is not None:
            self.mirror.reload()

    def _copies(self) -> list[State]:
        copies = [self.state] if self.mirror is None else [self.state, self.mirror.state]
        if isinstance(self._rollback, SpareCopy):
            copies.insert(0, self._rollback.spare)
        return copies

    def _check_aliases(self) -> None:
        """Check that no object is stored in two places.

        :raises SharedObject: see `AliasGuard.check`
        """
        first, *others = self._copies()  # The spare, since a rollback may have replaced the object.
        self.alias_guard.check(first, others)

    def note_aliases(self) -> None:
        """Check before copying removes the evidence. The next snapshot reports the result."""
        with suppress(SharedObject):
            self._check_aliases()

    def _on_mirror_differs(self) -> None:
        self.note_aliases()
        if isinstance(self._rollback, SpareCopy):
            # If a command was not deterministic, the spare has other values too.
            self._rollback.record_change()


def _without_result(reason: str) -> Outcome:
    return Outcome(FAILED, encode_lost_result(reason))


def unsupported_command(error: msgspec.DecodeError) -> UnsupportedVersion:
    return UnsupportedVersion(
        f"a command in the log cannot be read by this version of the state: {error}"
    )
