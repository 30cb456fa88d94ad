"""Takes back what a failed command has changed, without a copy of the state for each command.

It keeps one saved state and the commands that were applied since. To roll back, it loads that state
and applies those commands again. It saves anew when they outweigh the saved state, and after each
rollback. So saving costs each command about the same whatever the size of the state, and a command
is applied again at most once.
"""

from collections.abc import Callable
from typing import Final

from wraft.core.errors import StateFailed
from wraft.core.state_machine.introspection import Serializer

_COMMAND_WEIGHT: Final = 256
"""Saving so many bytes takes about as long as a simple command."""
_MIN_WEIGHT: Final = 16 * 1024


class Rollback:
    """Can bring a state back to what it was after its latest change that was recorded."""

    def __init__(self, serializer: Serializer, saved: bytes) -> None:
        self._serializer = serializer
        self.reset(saved, is_own=True)

    def reset(self, saved: bytes, *, is_own: bool = False) -> None:
        """The state is now what loading these bytes gives. ``is_own``: its serializer made them."""
        self._saved, self._is_own = saved, is_own
        self._changes: list[Callable[[], object]] = []
        self._room = max(len(saved), _MIN_WEIGHT)

    def record(self, again: Callable[[], object], size: int = 0) -> None:
        """The state was changed, and ``again`` repeats that. It keeps ``size`` bytes alive."""
        self._changes.append(again)
        self._room -= size + _COMMAND_WEIGHT
        if self._room < 0:
            self._save()

    def roll_back(self) -> None:
        """Take back all changes that were not recorded.

        :raises StateFailed: the state is now unknown
        """
        try:
            (self._serializer.load_own if self._is_own else self._serializer.load)(self._saved)
            for again in self._changes:
                again()
        except Exception as error:
            raise StateFailed(
                f"a failed command could not be taken back ({error!r}): the State is not "
                "deterministic, or cannot restore its own snapshot"
            ) from error
        if self._changes or not self._is_own:
            self._save()

    def _save(self) -> None:
        try:
            self.reset(self._serializer.save(), is_own=True)
        except Exception:  # noqa: BLE001 - the user's code. The next snapshot reports it.
            self._room = max(len(self._saved), _MIN_WEIGHT, len(self._changes) * _COMMAND_WEIGHT)
