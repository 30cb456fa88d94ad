"""Rolls back a failed command without copying the state for every command."""

from collections.abc import Callable
from copy import copy
from functools import partial
from typing import Any, Final

from wraft.core._context import Context
from wraft.core._values.copying import copy_into
from wraft.core._values.repair import repair
from wraft.core._values.schema import CommandDecoder
from wraft.core._values.serializer import Serializer
from wraft.core.errors import StateFailed
from wraft.core.interfaces import State

_COMMAND_WEIGHT: Final = 256
"""Saving this many bytes takes about as long as applying a simple command."""
_MIN_WEIGHT: Final = 32 * 1024


class SpareCopy:
    """Restores a State's fields from a copy that repeats only the successful commands.

    The mirror cannot serve as that copy, because a program may have changed it.

    :param apply: applies a command to `spare`
    :param on_shared: see `repair`
    """

    def __init__(
        self,
        state: State,
        spare: State,
        apply: Callable[[Any, Context], object],
        commands: CommandDecoder[Any],
        *,
        on_progress: Callable[[], None],
        on_shared: Callable[[], None],
    ) -> None:
        self.spare = spare
        self._on_shared = on_shared
        self._state = state
        self._apply = apply
        self._commands = commands
        self._on_progress = on_progress

    def reset(self, _saved: bytes = b"") -> None:
        """Start over from a state that has just been loaded."""
        copy_into(self.spare, self._state, self._on_progress)

    def record(self, command: Any, data: bytes, context: Context) -> None:
        """Keep the changes of a command that has succeeded."""
        try:
            if command.__class__ not in self._commands.immutable:
                command = self._commands.decode(data)  # The state may have kept a part of it.
            self._apply(command, context)
        except Exception:  # noqa: BLE001 - the user's code, which is not deterministic
            self.record_change()

    def record_change(self, _redo: Callable[[], object] | None = None) -> None:
        """Keep any other change."""
        repair(self.spare, self._state, self._on_progress, self._on_shared)

    def roll_back(self) -> None:
        """Undo all changes that were not recorded.

        :raises StateFailed: the state is now unknown
        """
        try:
            repair(self._state, self.spare, self._on_progress, self._on_shared)
        except Exception as error:
            raise StateFailed(
                f"a failed command could not be rolled back ({error!r}): the State cannot be copied"
            ) from error


class RedoLog:
    """Restores a `SnapshotState`, which only its own methods can copy or compare.

    We keep one snapshot and the commands applied since. A rollback restores it and reapplies those
    commands. A new one is taken once the commands outweigh it, and after each rollback. The
    amortized cost per command is therefore independent of the state's size, and each command is
    reapplied at most once.
    """

    def __init__(
        self,
        serializer: Serializer,
        apply: Callable[[Any, Context], object],
        commands: CommandDecoder[Any],
        on_progress: Callable[[], None],
    ) -> None:
        self._on_progress = on_progress
        self._serializer = serializer
        self._apply = apply
        self._commands = commands
        self.reset(serializer.save())

    def reset(self, saved: bytes) -> None:
        """Start over from a state that has just been loaded."""
        self._saved = saved
        self._changes: list[Callable[[], object]] = []
        self._budget = max(len(saved), _MIN_WEIGHT)

    def record(self, _command: Any, data: bytes, context: Context) -> None:
        """Keep the changes of a command that has succeeded."""
        self._budget -= len(data)
        self.record_change(partial(self._apply_again, data, context))

    def record_change(self, redo: Callable[[], object]) -> None:
        """Keep any other change, which `redo` can repeat."""
        self._changes.append(redo)
        self._budget -= _COMMAND_WEIGHT
        if self._budget < 0:
            self._save()
            self._on_progress()

    def roll_back(self) -> None:
        """Undo all changes that were not recorded.

        :raises StateFailed: the state is now unknown
        """
        try:
            self._serializer.load(self._saved)
            for redo in self._changes:
                self._on_progress()
                redo()
        except Exception as error:
            raise StateFailed(
                f"a failed command could not be rolled back ({error!r}): the State is not "
                "deterministic, or cannot restore its own snapshot"
            ) from error
        if self._changes:
            self._save()

    def _apply_again(self, data: bytes, context: Context) -> None:
        # While snapshots fail, a command is repeated at every rollback, so keep its context unused.
        context = copy(context)
        context.timers = {}
        self._apply(self._commands.decode(data), context)

    def _save(self) -> None:
        try:
            self.reset(self._serializer.save())
        except Exception:  # noqa: BLE001 - the user's code. The next snapshot reports it.
            self._budget = max(len(self._saved), _MIN_WEIGHT, len(self._changes) * _COMMAND_WEIGHT)
