"""The State that a program sees, which follows a private State that no program can reach.

Results, snapshots, digests, backups and exports all come from the private State, so a change made
outside a command stays in the mirror, where `check` finds it and undoes it. The mirror repeats
each command immediately. Rebuilding it on demand would pause the member for much longer.
"""

import logging
from collections.abc import Callable
from contextlib import suppress
from copy import deepcopy
from functools import cache
from math import inf
from typing import Any, Final

from wraft.core._commands import check_class, types_of_apply
from wraft.core._concurrency.progress_meter import ProgressMeter, long_step
from wraft.core._context import Context
from wraft.core._protection.shared_globals import AliasGuard
from wraft.core._values.copying import copy_into, copy_of
from wraft.core._values.cycles import encode
from wraft.core._values.equality import compare_alike, differing_fields, find_difference
from wraft.core._values.hints import records_in
from wraft.core._values.schema import CommandDecoder
from wraft.core._values.serializer import serializer_of
from wraft.core._values.structure import has_fields
from wraft.core.errors import InvalidState
from wraft.core.interfaces import ComparedState, SnapshotState, State

_log = logging.getLogger("wraft.core")

_BYTES_PER_SECOND: Final = 1_000_000
"""Limits `check_if_due` to about 1% of the time, or 10% while it keeps finding changes."""
_MIN_BYTES: Final = 500
_RETRY_SECONDS: Final = 1.0
_SLOW_FACTOR: Final = 10
"""How much longer a check takes if the encodings differ."""


def private_copy(state: State) -> State:
    """Return the State to run: a copy, or `state` itself if it declares `mirror = False`.

    :raises InvalidState: it is unusable, or cannot be copied
    """
    check_class(state)
    serializer_of(state)
    name = type(state).__name__
    if getattr(type(state), "mirror", True) is False:
        return state
    try:
        return deepcopy(state) if isinstance(state, SnapshotState) else copy_of(state)
    except Exception as error:
        raise InvalidState(
            f"{name} cannot be copied ({error}): keep only data in it, and write to files or "
            "connections from `Node.observe_applied`. For a library's object that exists only in "
            "memory, see docs/how_to/wrap_a_library.md"
        ) from error


@cache
def _has_attribute_dicts(kind: type) -> bool:
    return any(has_fields(record) and record.__dictoffset__ for record in records_in(kind))


class Mirror:
    """Keeps `state` equal to `private`. No method raises, or a command would appear to fail."""

    def __init__(
        self,
        state: State,
        private: State,
        alias_guard: AliasGuard,
        on_progress: Callable[[], None],
        on_differs: Callable[[], None],
    ) -> None:
        self.state = state
        self.undone: str | None = None
        """A description of the latest difference that was undone."""
        self.on_undone: Callable[[str], None] = _log.error
        """Called when `undone` changes."""
        self._on_differs = on_differs
        """Called before any difference is undone."""
        self._on_progress = on_progress
        """See `Observers.on_progress`."""
        self.due = -inf
        """When `check_if_due` will check again."""
        self.check_elsewhere: Callable[[], bool] = lambda: False
        """Lets `check_if_due` leave the check to the background. Returns whether it has."""
        self.reloads = 0
        self.undone_count = 0
        """How many of the `reloads` have certainly undone a change."""
        self._private = private
        commands = types_of_apply(state)[0]
        self._commands = CommandDecoder[Any](commands, type(state))
        self._apply = alias_guard.apply_function(state, repeats=True)
        self._bytes = 0
        """The cost of the latest check."""
        self._is_custom = isinstance(state, SnapshotState)
        if not self._is_custom:
            self.reload()  # A default may be a global.

    def apply(
        self, command: Any, data: bytes, context: Context, *, has_failed: bool = False
    ) -> None:
        """Repeat a command. Repeat one that has failed only if it was not rolled back."""
        try:
            if command.__class__ not in self._commands.immutable:
                command = self._commands.decode(data)
            self._apply(command, context)
        except Exception:  # noqa: BLE001 - the user's code
            if not has_failed:
                self.check()

    def reload(self) -> None:
        """Copy the private State into the same object, which the program may hold."""
        self.reloads += 1
        try:
            copy_into(self.state, self._private, self._on_progress)
        except Exception:  # noqa: BLE001 - the user's code
            _log.exception("the state cannot be copied, so `Node.state` is out of date")

    def check_if_due(self, now: float) -> bool:
        """Like `check`, unless the checks of the last second have used up their share."""
        if now < self.due:
            return False
        if self.check_elsewhere():
            self.due = now + _RETRY_SECONDS
            return False
        was_undone = self.check()
        self.due = max(self.due, now - 1) + max(self._bytes, _MIN_BYTES) / _BYTES_PER_SECOND
        return was_undone

    def check_image(self) -> bytes:
        """Check a copy of this process. Return b"" if the original needs a `check`."""
        reloads = self.reloads
        self.check()
        return self._bytes.to_bytes(8) if self.reloads == reloads else b""

    def on_image_checked(self, result: bytes, now: float) -> None:
        """Act on the result of `check_image`."""
        if result:
            self._bytes = int.from_bytes(result)
        else:
            self.check()
        self.due = now + max(self._bytes, _MIN_BYTES) / _BYTES_PER_SECOND

    def check(self) -> bool:
        """Undo and report any difference. Return whether there was one."""
        with long_step(self._on_progress) as meter:
            return self._check(meter)

    def drop_caches(self) -> None:
        """Reload if an attribute that is not a field differs, which no encoding shows."""
        if self._is_custom or not _has_attribute_dicts(type(self.state)):
            return
        with suppress(Exception), long_step(self._on_progress) as meter:  # The user's values.
            if find_difference(self.state, self._private, "", meter=meter) is not None:
                self.reload()

    def _check(self, meter: ProgressMeter) -> bool:
        state, private = self.state, self._private
        self._bytes = _BYTES_PER_SECOND // _SLOW_FACTOR  # in case that it cannot be encoded
        data = None
        with suppress(Exception):  # The user's code or values.
            data = self._encode(private)
            self._bytes = len(data)
            meter.add_bytes(data)
            if data == self._encode(state):
                return False
        self._bytes *= _SLOW_FACTOR
        is_custom = self._is_custom
        changed = name = type(state).__name__
        if not is_custom:
            changed = ", ".join(
                f"{name}.{field}" for field in differing_fields(state, private, meter)
            )
        if not changed or (is_custom and data is None):
            return False
        # Custom snapshots may differ for equal states, and so may values that cannot be encoded.
        is_certain = not is_custom and data is not None
        if isinstance(state, ComparedState) and isinstance(private, ComparedState):
            with suppress(Exception):  # The user's code.
                is_certain = not compare_alike(state, private, meter)
        with suppress(Exception):  # The user's values.
            self._on_differs()
        self.reload()
        if is_certain:
            self.undone_count += 1
            self._bytes //= _SLOW_FACTOR  # Readers would see the next change for ten times as long.
            self._report(changed)
        return is_certain

    def _encode(self, state: Any) -> bytes:
        data: bytes = state.snapshot() if self._is_custom else encode(state)
        return data

    def _report(self, changed: str) -> None:
        message = (
            f"{changed} was changed outside a command, which has been undone, or a command depends "
            "on a clock, random numbers or a global that it changes. Change the state only through "
            "deterministic commands, and copy a value before you sort or edit it"
        )
        if message != self.undone:
            self.undone = message
            self.on_undone(message)
