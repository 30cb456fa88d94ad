"""Keeps the copies of a State from sharing objects through their module.

After `self.items = DEFAULTS`, all copies in a process would hold the same list, and append each
later item once for each of them. Searching the State after every command would be too slow, but a
command that stores a global changes its reference count, and the State then gets a copy instead.

A command that stores one global in two places fails. A change to one place would have affected the
other too, and cannot be detected afterwards: a transfer between them leaves the global as it was.

Counting misses the globals that cannot be found, and it only samples the rows of large tables. So
`AliasGuard.check` searches the State itself before it is saved.
"""

import gc
import logging
import sys
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from enum import Enum
from functools import cache, cached_property
from itertools import compress, islice
from types import ModuleType
from typing import Any, Final, TypeAlias

from wraft.core._commands import apply_function, clear_locals, types_of_apply
from wraft.core._concurrency.progress_meter import ProgressMeter, long_step
from wraft.core._context import Context
from wraft.core._protection.global_data import SMALL, GlobalData, References
from wraft.core._values.annotations import type_or_any
from wraft.core._values.coercions import ValueChanged
from wraft.core._values.copying import copy_into, copy_of
from wraft.core._values.kinds import MAPPINGS, HasFields, Shape, kind_of
from wraft.core._values.structure import (
    HELD_ONCE,
    columns_of,
    field_names,
    field_setter,
    has_fields,
    is_hashable,
    of_class,
)
from wraft.core.interfaces import SnapshotState, State

_log = logging.getLogger("wraft.core")

_FIRST_RUNS: Final = 8
_NEWEST_ITEMS: Final = 16
_REMEDY: Final = "Store copy.deepcopy(...) of it, or make it and everything in it immutable"


Apply: TypeAlias = Callable[[Any, Context], Any]
Wrapper: TypeAlias = Callable[[Apply], Apply]


def unwrapped(apply: Apply) -> Apply:
    """The `Wrapper` that changes nothing."""
    return apply


class SharedObject(ValueChanged):
    """A State holds a global that commands may have modified once for each of its copies."""


class AliasGuard:
    """Gives each copy of a State its own copy of the globals that commands store in it.

    :param wrap_repeats: see `StateMachine`
    """

    def __init__(
        self,
        state: State,
        on_progress: Callable[[], None] = lambda: None,
        wrap_repeats: Wrapper = unwrapped,
    ) -> None:
        self._wrap_repeats = wrap_repeats
        self._on_progress = on_progress
        self.on_unreliable: Callable[[str], None] = _warn
        """Called if a command stores a row of a large table or a cache, which a member may miss."""
        self.error: str | None = None
        """Why the data may be wrong. Removing the shared object does not make it right."""
        self.repairs = 0
        """How often `check` has changed the State."""
        self._kind: Any = type(state)
        self._commands = types_of_apply(state)[0]
        self._states: set[int] = set()
        self._runs = Counter[type]()
        self._storing: dict[type, bool] = {}
        """The commands that have stored a global, and whether only sampling finds it."""
        self._has_missed = False

    @cached_property
    def _globals(self) -> GlobalData:
        with long_step(self._on_progress) as meter:
            return GlobalData(self._kind, self._commands, self._states, meter)

    def apply_function(
        self, state: State, *, repeats: bool = False
    ) -> Callable[[Any, Context], Any]:
        """Return `apply` for one copy. A State whose code uses no mutable global pays nothing.

        :param repeats: it only repeats commands that another copy has applied
        """
        apply = apply_function(state)
        if repeats:
            apply = self._wrap_repeats(apply)
        if not _uses_globals(self._kind, self._commands):
            return apply
        if not self._runs:
            self._states.add(id(state))

        apply_and_detach = self._detaching(apply, state, repeats=repeats)

        def repeat(command: Any, context: Context) -> Any:
            if type(command) in self._storing:
                return apply_and_detach(command, context)
            return apply(command, context)

        return repeat if repeats else apply_and_detach

    def _detaching(
        self, apply: Callable[[Any, Context], Any], state: State, *, repeats: bool
    ) -> Callable[[Any, Context], Any]:
        """Return an `apply` that detaches each global to which a command adds a reference."""

        def apply_and_detach(command: Any, context: Context) -> Any:
            kind = type(command)
            with_large = self._storing.get(kind) or (not repeats and self._is_sampled(kind))
            self._globals.search_caches(with_large=with_large)
            objects = self._globals.objects(with_large=with_large)
            # Garbage can refer to a global too, and freeing it would offset a new reference.
            was_enabled = gc.isenabled()
            gc.disable()
            references = References(objects)
            try:
                result = apply(command, context)
                if result is not None and references.have_grown():
                    result = copy_of(result)
            except Exception as error:
                if references.have_grown():
                    clear_locals(error)
                raise
            finally:
                try:
                    cached = self._globals.search_caches(with_large=with_large)
                    has_stored = cached or references.have_grown()
                    is_stored_twice = has_stored and self._detach(state, kind, references, cached)
                finally:
                    if was_enabled:
                        gc.enable()
            if is_stored_twice:
                raise ValueError(
                    f"{kind.__name__} stores the same mutable global in two places, so a change to "
                    f"one would also change the other. {_REMEDY}"
                )
            return result

        return apply_and_detach

    def check(self, state: State, copies: Sequence[State]) -> None:
        """Search a State for the globals that counting has missed, and replace them with copies.

        :raises SharedObject: a command has modified one, or may have
        """
        is_custom = isinstance(state, SnapshotState)  # Its copies may share what it does not save.
        if self.error is None and (self._runs or not is_custom):
            held = _held_elsewhere(state, self._on_progress)
            unknown = {id(value): name for name, value in held if value not in self._globals}
            if unknown and not is_custom:
                self._require_separate(unknown, copies)
            if known := [(name, value) for name, value in held if value in self._globals]:
                self._require_unchanged(known)
                if not self._globals.are_always_counted(value for _, value in known):
                    self._has_missed = True
                    self._report_row(f"{known[0][0]} holds")
                self.repairs += 1
                for target in state, *copies:
                    copy_into(target, target, self._on_progress)
        if self.error is not None:
            raise SharedObject(self.error)

    def _require_separate(self, unknown: dict[int, str], copies: Sequence[State]) -> None:
        """Fail if a copy also holds one of these objects, each given as its id and its field."""
        for other in copies:
            for _, value in _held_elsewhere(other, self._on_progress):
                if id(value) in unknown and not is_hashable(value):
                    self._fail(unknown[id(value)])

    def _is_sampled(self, command: type) -> bool:
        """Count large tables in a command's first runs, and then ever more rarely."""
        self._runs[command] = runs = self._runs[command] + 1
        is_power_of_two = runs.bit_count() == 1
        return runs <= _FIRST_RUNS or is_power_of_two or self._has_missed

    def _detach(
        self, state: State, command: type, references: References, cached: list[object]
    ) -> bool:
        """Replace the globals that a command has stored, and undo what it then did to them.

        Returns whether it has stored one of them twice.
        """
        data = self._globals
        suspects = set(map(id, data.with_parts(references.grown() + cached)))
        places = _replace_newest(state, suspects)
        if cached or references.have_grown():
            held = [pair for pair in _held_elsewhere(state, self._on_progress) if pair[1] in data]
            if found := suspects.intersection(id(value) for _, value in held):
                self._require_unchanged(pair for pair in held if id(pair[1]) not in found)
                _warn(f"{command.__name__} stores a global, which is slow to find. {_REMEDY}")
                places += _count_places(state, found, self._on_progress)
                with suppress(TypeError, ValueError):  # The next snapshot reports it.
                    copy_into(state, state, self._on_progress)
        if not places:
            return False
        stored = set(places)
        originals = references.select(stored) + [value for value in cached if id(value) in stored]
        for value in filter(data.has_changed, data.with_parts(originals)):
            data.restore(value)
        data.forget_cached(stored.intersection(map(id, cached)))
        self._storing.setdefault(command, False)
        if not data.are_always_counted(originals):
            self._storing[command] = True
            self._report_row(f"{command.__name__} stores")
        return self._overlap(places)

    def _overlap(self, places: Counter[int]) -> bool:
        """Whether two places held the same object. Ignores large tables, which members sample."""
        parts = Counter[int]()
        for value in self._globals.objects(with_large=False):
            if id(value) in places:
                for part in self._globals.with_parts([value]):
                    parts[id(part)] += places[id(value)]
        return any(count > 1 for count in parts.values())

    def _report_row(self, subject: str) -> None:
        self.on_unreliable(
            f"{subject} a mutable part of a large global table or a cache, which members notice "
            f"only slowly and unreliably. {_REMEDY}"
        )

    def _require_unchanged(self, held: Iterable[tuple[str, object]]) -> None:
        for name, value in held:
            if self._globals.has_changed(value):
                self._fail(name)

    def _fail(self, field: str) -> None:
        self.error = self.error or (
            f"{field} shares an object with a global, so each change to it may have been applied "
            f"several times, and the state is not saved. The log is intact. {_REMEDY}, run `wraft "
            "release --amend`, and restart"
        )


@cache
def _uses_globals(kind: type, commands: Any) -> bool:
    return bool(GlobalData(kind, commands, (), ProgressMeter()))


@cache
def _warn(message: str) -> None:
    _log.warning("%s", message)


def _replace_newest(state: State, ids: set[int]) -> Counter[int]:
    """Replace these objects with copies where commands usually put them, and count the places.

    Only the ends of lists and dicts are searched, so the State's size does not matter.
    """
    found = Counter[int]()
    holders: list[Any] = [state]
    for holder in islice(holders, SMALL):
        for key, value in _newest_in(holder):
            if id(value) in ids:
                found[id(value)] += 1
                if type(holder) in (list, dict):
                    holder[key] = copy_of(value)
                else:
                    field_setter(type(holder))(holder, key, copy_of(value))
            elif _may_hold_objects(value.__class__):
                holders.append(value)
    return found


def _count_places(state: State, ids: set[int], on_progress: Callable[[], None]) -> Counter[int]:
    """Count the places in a whole State that hold these objects, without looking inside them."""
    found, seen = Counter[int](), set[int]()
    holders: list[object] = [state]
    with long_step(on_progress) as meter:
        while holders:
            for value in gc.get_referents(holders.pop()):
                meter.add()
                if id(value) in ids:
                    found[id(value)] += 1
                elif _may_hold_objects(value.__class__) and id(value) not in seen:
                    seen.add(id(value))
                    holders.append(value)
    return found


def _newest_in(holder: Any) -> list[tuple[Any, Any]]:
    if type(holder) is dict:
        return list(islice(reversed(holder.items()), _NEWEST_ITEMS))
    if type(holder) is list:
        return list(zip(range(-1, -_NEWEST_ITEMS - 1, -1), reversed(holder), strict=False))
    names = _nested_fields(holder.__class__) if has_fields(type(holder)) else ()
    return [(name, getattr(holder, name, None)) for name in names]


def _held_elsewhere(state: Any, on_progress: Callable[[], None]) -> list[tuple[str, object]]:
    """Return the objects in a State that something else refers to as well, each with its field."""
    title = type(state).__name__
    with long_step(on_progress) as meter:
        if isinstance(state, SnapshotState):
            return [(title, value) for value in _search(gc.get_referents(state), meter)]
        return [
            (f"{title}.{name}", value)
            for name in _nested_fields(state.__class__)
            for value in _search([getattr(state, name, None)], meter)
        ]


def _search(roots: list[Any], meter: ProgressMeter) -> Iterable[object]:
    """Search values of one type together, which leaves the work to C."""
    found: dict[int, object] = {}
    todo = [roots]
    while todo:
        column = todo.pop()
        meter.add(len(column))
        kinds: set[Any] = set(map(type, column))
        for kind in filter(_may_hold_objects, kinds):
            if len(kinds) > 1:
                todo.append(of_class(kind, column))
                continue
            if kind.__hash__ not in (None, object.__hash__) and is_hashable(tuple(column)):
                continue  # Immutable values may be shared.
            if max(map(sys.getrefcount, column)) > HELD_ONCE:
                counts = list(map(sys.getrefcount, column))
                shared = {
                    id(value): value for value in compress(column, map(HELD_ONCE.__lt__, counts))
                }
                column = list(compress(column, map(HELD_ONCE.__ge__, counts)))
                column += [
                    value for key, value in shared.items() if key not in found
                ]  # Ends cycles.
                found |= shared
            todo += _columns_in(kind, column)
    return found.values()


def _columns_in(kind: Any, values: list[Any]) -> list[list[Any]]:
    """Return the parts that may be mutable. A custom State may hold objects of any class."""
    if issubclass(kind, (*MAPPINGS, set)) or has_fields(kind):
        with suppress(AttributeError):  # A field was deleted.
            return list(map(list, columns_of(kind, values, names=_nested_fields, hashed=False)))
    return [gc.get_referents(*values)]


@cache
def _may_hold_objects(kind: Any) -> bool:
    if kind.__hash__ is None or issubclass(kind, (*MAPPINGS, tuple)) or has_fields(kind):
        return not issubclass(kind, Enum)
    is_standard = kind.__module__.partition(".")[0] in sys.stdlib_module_names
    return not (is_standard or issubclass(kind, type | Enum | ModuleType))


@cache
def _nested_fields(kind: type) -> tuple[str, ...]:
    """Return the fields whose annotation allows a mutable value."""
    if not isinstance(record := type_or_any(kind), HasFields):
        return field_names(kind)  # A State with its own snapshots may use any type.
    kinds = {field.name: kind_of(field.type) for field in record.fields}
    return tuple(
        name
        for name, (shape, cls, _) in kinds.items()
        if shape is not Shape.SCALAR or cls is bytearray
    )
