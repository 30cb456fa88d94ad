"""Fails a draft's command if the State cannot be stored afterwards.

This takes time in proportion to the State, so a large draft stops doing it, and then treats a bad
value as a real cluster does: snapshots fail, and the log is kept.

The check decides outcomes, so all members must stop at the same command. They cannot each go by the
size, because equal States can have different encodings, and because a replay must fail the commands
that failed the first time, whichever code applied them. So the leader appends an entry that ends
the check permanently, and snapshots record it (`Sessions.is_large_draft`).
"""

import inspect
import logging
from functools import cache
from typing import Any, Final

from wraft.core._commands import Call, message_of
from wraft.core._context import Context
from wraft.core._protection.shared_globals import Apply
from wraft.core._values.coercions import ValueChanged
from wraft.core._values.nesting import count_values
from wraft.core._values.serializer import Serializer
from wraft.core._values.unstorable import unencodable_field
from wraft.core.errors import UnstorableValue
from wraft.core.interfaces import SnapshotState, State

_log = logging.getLogger("wraft.core")

_MAX_BYTES: Final = 256 * 1024
_MAX_VALUES: Final = 5000
"""Small values cost far more to check than their bytes suggest."""
_COUNT_INTERVAL: Final = 1024
"""Counting takes as long as saving, so it is repeated only after this many more bytes."""


class SaveCheck:
    """Saves one State after each command, and notices when it has become too large for that."""

    def __init__(self, state: State, serializer: Serializer) -> None:
        self.is_enabled = True
        """Only the log and snapshots may change this."""
        self._state = state
        self._serializer = serializer
        self._is_large = False
        self._next_count = _MAX_VALUES

    @property
    def should_end(self) -> bool:
        """Whether this member, if it leads, should append the entry that ends the check."""
        return self.is_enabled and self._is_large

    def apply(self, apply: Apply, command: Any, context: Context) -> Any:
        """Apply a command.

        :raises UnstorableValue: the State cannot be stored, and the command must be rolled back
        """
        result = apply(command, context)
        if self.is_enabled:
            size = len(self._save(command))
            if not self._is_large and self._exceeds_limits(size):
                self._is_large = True
                _warn_of_large_draft(type(self._state))
        return result

    def _save(self, command: object) -> bytes:
        try:
            return self._serializer.save()
        except MemoryError:
            raise
        except Exception as error:  # The user's code or values.
            where = unencodable_field(self._state, type(self._state).__name__)
            reason = f"a value in {where} breaks its annotation: {error}"
            if isinstance(error, ValueChanged) or isinstance(self._state, SnapshotState):
                reason = message_of(error)
            raise UnstorableValue.because(
                f"{_describe(command)} was rolled back, because the state could not be "
                f"stored afterwards: {reason}"
            ) from error

    def _exceeds_limits(self, size: int) -> bool:
        if size > _MAX_BYTES:
            return True
        if size < self._next_count or isinstance(self._state, SnapshotState):
            return False  # What a custom snapshot omits may be anything, so it is not searched.
        self._next_count = size + _COUNT_INTERVAL
        return count_values(self._state) > _MAX_VALUES


@cache
def _warn_of_large_draft(kind: type) -> None:
    _log.warning(
        "%s is now too large for a draft to encode after each command. From now on, a command that "
        "leaves a value which cannot be stored is not rolled back: see docs/how_to/drafts.md",
        kind.__name__,
    )


def _describe(command: object) -> str:
    """Name a command with its line. The text is part of the outcome, so it has no full path."""
    name = type(command).__name__
    if not isinstance(command, Call):
        return name
    code = inspect.unwrap(command.__command__.function).__code__
    return f"{name} ({inspect.getmodulename(code.co_filename)}.py, line {code.co_firstlineno})"
