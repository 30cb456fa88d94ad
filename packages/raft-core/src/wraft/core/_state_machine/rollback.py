"""Rolls back a failed command without copying the state for every command.

We keep one saved state and the commands applied since. A rollback loads that state and reapplies
those commands. The state is saved again once the commands outweigh it, and after each rollback. The
amortized cost per command is therefore independent of the state's size, and each command is
reapplied at most once.
"""

from collections.abc import Callable
from functools import partial
from typing import Final

from wraft.core._state_machine.introspection import Serializer
from wraft.core.errors import StateFailed

_COMMAND_WEIGHT: Final = 256
"""Saving this many bytes takes about as long as applying a simple command."""
_MIN_WEIGHT: Final = 32 * 1024
_SLOW_BYTES: Final = 512 * 1024
"""Loading a state of this size takes about 10 ms."""


class Rollback:
    """Restores a state to what it was after the last recorded change.

    :param on_slow: called with the state's size in bytes, at the first rollback of a large state
    """

    def __init__(
        self, serializer: Serializer, saved: bytes, on_slow: Callable[[int], None] | None = None
    ) -> None:
        self._serializer = serializer
        self._on_slow = on_slow
        self.reset(saved, is_own=True)

    def reset(self, saved: bytes, *, is_own: bool = False) -> None:
        """Start over from ``saved``. Set ``is_own`` if this serializer produced it."""
        self.reset_with(
            partial(self._serializer.load_own if is_own else self._serializer.load, saved)
        )
        self._saved, self._is_own = saved, is_own
        self._budget = max(len(saved), _MIN_WEIGHT)

    def reset_with(self, load: Callable[[], None]) -> None:
        """Start over from a state that cannot be saved, and that ``load`` restores."""
        self._load = load
        self._saved, self._is_own = b"", False
        self._changes: list[Callable[[], object]] = []
        self._budget = _MIN_WEIGHT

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
        if len(self._saved) > _SLOW_BYTES and self._on_slow is not None:
            self._on_slow(len(self._saved))
            self._on_slow = None
        if self._is_own and not self._changes and self._serializer.is_unchanged(self._saved):
            return
        try:
            self._load()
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
