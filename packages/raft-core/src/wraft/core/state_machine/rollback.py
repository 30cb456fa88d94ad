"""Rolls back a failed command without copying the state for every command.

We keep one saved state and the commands applied since. A rollback loads that state and reapplies
those commands. The state is saved again once the commands outweigh it, and after each rollback. The
amortized cost per command is therefore independent of the state's size, and each command is
reapplied at most once.
"""

import logging
from collections.abc import Callable
from typing import Final

from wraft.core.errors import StateFailed
from wraft.core.state_machine.introspection import Serializer

_COMMAND_WEIGHT: Final = 256
"""Saving this many bytes takes about as long as applying a simple command."""
_MIN_WEIGHT: Final = 16 * 1024
_SLOW_BYTES: Final = 512 * 1024
"""Loading a state of this size takes about 10 ms."""

_log = logging.getLogger("wraft.core")


class Rollback:
    """Restores a state to what it was after the last recorded change."""

    def __init__(self, serializer: Serializer, saved: bytes) -> None:
        self._serializer = serializer
        self._has_warned = False
        self.reset(saved, is_own=True)

    def reset(self, saved: bytes, *, is_own: bool = False) -> None:
        """Start over from ``saved``. Set ``is_own`` if this serializer produced it."""
        self._saved, self._is_own = saved, is_own
        self._changes: list[Callable[[], object]] = []
        self._budget = max(len(saved), _MIN_WEIGHT)

    def record(self, redo: Callable[[], object], size: int = 0) -> None:
        """Record a change that ``redo`` can repeat, and that keeps ``size`` bytes alive."""
        self._changes.append(redo)
        self._budget -= size + _COMMAND_WEIGHT
        if self._budget < 0:
            self._save()

    def roll_back(self) -> None:
        """Undo all changes that were not recorded.

        :raises StateFailed: the state is now unknown
        """
        if len(self._saved) > _SLOW_BYTES and not self._has_warned:
            self._has_warned = True
            _log.warning(
                "each refused command rolls back a state of %d kB, which is slow. If all commands "
                "check before they change anything, add `rollback = False` to the State's class",
                len(self._saved) // 1000,
            )
        if self._is_own and not self._changes and self._serializer.is_unchanged(self._saved):
            return
        try:
            (self._serializer.load_own if self._is_own else self._serializer.load)(self._saved)
            for redo in self._changes:
                redo()
        except Exception as error:
            raise StateFailed(
                f"a failed command could not be rolled back ({error!r}): the State is not "
                "deterministic, or cannot restore its own snapshot"
            ) from error
        if self._changes or not self._is_own:
            self._save()

    def _save(self) -> None:
        try:
            self.reset(self._serializer.save(), is_own=True)
        except Exception:  # noqa: BLE001 - the user's code. The next snapshot reports it.
            self._budget = max(len(self._saved), _MIN_WEIGHT, len(self._changes) * _COMMAND_WEIGHT)
