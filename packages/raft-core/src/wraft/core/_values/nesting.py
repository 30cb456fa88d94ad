"""Refuses a command that would nest a State so deeply that no snapshot of it could be loaded.

Only the fields whose types contain themselves or `Any` are measured. That takes time in proportion
to their size, so a large State that is far from the limit is measured only every so many commands.
"""

from collections.abc import Callable, Sequence
from typing import Any, Final, NamedTuple, Protocol

from wraft.core._concurrency.progress_meter import ProgressMeter, long_step
from wraft.core._values.annotations import type_or_any
from wraft.core._values.kinds import COLLECTIONS
from wraft.core._values.structure import (
    SIMPLE,
    columns_of,
    has_fields,
    is_mutable,
    of_class,
    parts_of,
)
from wraft.core._wire.decoding import MAX_NESTING, may_be_deep
from wraft.core.errors import Refused
from wraft.core.interfaces import SnapshotState

# All members must refuse the same commands, so an existing cluster cannot change these numbers.

_LEVELS_PER_COMMAND: Final = 4
"""How many levels a command is assumed to add, besides those of its arguments."""
_VALUES_PER_LEVEL: Final = 200
"""Measuring this many values earns one level that commands may add without being measured."""


class Allowance(Protocol):
    """Replicated data, so that all members measure after the same commands."""

    unmeasured_levels: int


class _Extent(NamedTuple):
    depth: int
    """The levels of its encoding, up to one more than the limit."""
    size: int


class NestingLimit:
    """Keeps one State within `MAX_NESTING`.

    :param fields: its `nesting_fields`
    :param previous: returns a copy of the State as it was before the current command
    """

    def __init__(
        self,
        state: object,
        fields: Sequence[str],
        previous: Callable[[], object],
        on_progress: Callable[[], None],
    ) -> None:
        self.allowance: Allowance | None = None
        """None while the limit does not apply."""
        self._state = state
        self._fields = fields
        self._previous = previous
        self._on_progress = on_progress

    def apply(self, apply: Callable[[Any, Any], Any], command: Any, context: Any) -> Any:
        """Apply a command. A State that is already too deep accepts it, since it may be the repair.

        :raises Refused: the command has passed the limit, and must be rolled back
        """
        if (allowance := self.allowance) is None:
            return apply(command, context)
        remaining = allowance.unmeasured_levels - _LEVELS_PER_COMMAND
        if remaining > 0:
            remaining -= _measure([command], ProgressMeter()).depth
        result = apply(command, context)
        if remaining <= 0:
            depth, size = self._extent_of(self._state)
            if depth > MAX_NESTING and self._extent_of(self._previous()).depth <= MAX_NESTING:
                raise Refused(
                    f"This change would nest the data more than {MAX_NESTING} levels deep, which "
                    "cannot be saved. Add it at a higher level."
                )
            remaining = max(0, min(MAX_NESTING - depth, size // _VALUES_PER_LEVEL))
        allowance.unmeasured_levels = remaining
        return result

    def _extent_of(self, state: object) -> _Extent:
        with long_step(self._on_progress) as meter:
            return _measure([[getattr(state, name, None) for name in self._fields]], meter)


def nesting_fields(state: Any) -> list[str]:
    """Name the fields that can have any depth. A custom `snapshot` has no limit."""
    if isinstance(state, SnapshotState):
        return []
    kind: Any = type(state)
    fields = getattr(type_or_any(kind), "fields", ())
    return [field.name for field in fields if may_be_deep(field.type)]


def is_too_nested(value: object) -> bool:
    """Whether a value has more than `MAX_NESTING` levels, as one does that contains itself."""
    return _measure([value], ProgressMeter()).depth > MAX_NESTING


def count_values(value: object) -> int:
    """Count a value and its parts, down to `MAX_NESTING` levels."""
    return _measure([value], ProgressMeter()).size


def _measure(level: list[Any], meter: ProgressMeter) -> _Extent:
    """Walk values a level at a time, which leaves most of the work to C."""
    depth = size = 0
    while depth <= MAX_NESTING:
        size += len(level)
        meter.add(len(level))
        kinds = set(map(type, level))
        nested = [
            kind for kind in kinds - SIMPLE if issubclass(kind, COLLECTIONS) or has_fields(kind)
        ]
        if not nested:
            break
        depth += 1
        below: list[Any] = []
        for kind in nested:
            below += _parts_of_all(kind, level if len(kinds) == 1 else of_class(kind, level))
        level = below
    return _Extent(depth, size)


def _parts_of_all(kind: type, values: list[Any]) -> list[Any]:
    if len(values) > 1 and is_mutable(kind):  # Otherwise a cycle could multiply at each level.
        values = list(dict(zip(map(id, values), values, strict=True)).values())
    parts: list[Any] = []
    try:
        for column in columns_of(kind, values):
            parts += column
    except AttributeError:  # A field was deleted.
        return [part for value in values for part in parts_of(value)]
    return parts
