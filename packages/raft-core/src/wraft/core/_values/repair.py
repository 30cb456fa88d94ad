"""Makes a State equal to a copy of it again, by replacing only the parts that differ.

Whether a part can be kept is a stricter question than whether it is equal (`equality`): after
`self.done = self.todo`, two empty lists are still equal, but have become one. So a mutable object
is kept only if nothing but its parent refers to it. That also makes it safe to repair in place,
since it cannot be a global or part of a cycle. The answer may be "no" whenever that is faster,
because it only decides how much is copied, and so all members get the same result.

A *slice* is a temporary list of a State's values. No value may be in two slices while its
references are counted.
"""

from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from copy import deepcopy
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from functools import cache
from itertools import chain, repeat
from operator import attrgetter, is_
from sys import getrefcount
from types import UnionType
from typing import Any, Final, Union, get_args, get_origin, get_type_hints
from uuid import UUID

from wraft.core._concurrency.progress_meter import ProgressMeter, long_step
from wraft.core._values.copying import copy_of, metered, shallow_copier
from wraft.core._values.cycles import encode
from wraft.core._values.kinds import COLLECTIONS, MAPPINGS
from wraft.core._values.structure import (
    HELD_ONCE,
    SIMPLE,
    columns_of,
    field_names,
    field_setter,
    has_only_fields,
    is_atomic,
    is_hashable,
    is_mutable,
    of_class,
    slices,
)

_SLICE: Final = 512
"""Few enough values to stay in the processor's cache."""
_FEW: Final = 16
"""How many values are worth handling one by one."""
_MAX_DEPTH: Final = 4
"""Deeper values are replaced whole, because each level repeats a part of the comparison."""

_EXACT_EQUALITY: Final = frozenset({str, int, bool, bytes, bytearray, date, timedelta, UUID})
_zone: Final = attrgetter("tzinfo", "fold")


class _SharedInSource(Exception):
    """The source may hold an object twice, which copying it part by part would separate."""


def repair(
    target: Any,
    source: Any,
    on_progress: Callable[[], None],
    on_shared: Callable[[], None] = lambda: None,
) -> None:
    """Make the fields of `target` equal to those of `source`, sharing nothing mutable.

    :param on_shared: called before `source` is separated from the objects that it shares
    """
    with long_step(on_progress) as meter:
        with suppress(_SharedInSource, RecursionError):
            _Repair(meter, on_progress).repair_fields(target, source, 0)
            return
        on_shared()
        copy_graph(target, source, meter)
        # If the other reference came from outside, the next repair can be fast again.
        copy_graph(source, target, meter)


class _Repair:
    """One repair. Its methods take corresponding parts of the target and the source."""

    def __init__(self, meter: ProgressMeter, on_progress: Callable[[], None]) -> None:
        self._on_progress = on_progress
        self._meter = meter

    def repair_fields(self, target: Any, source: Any, depth: int) -> None:
        for name in field_names(type(source)):
            targets, sources = [getattr(target, name, ...)], [getattr(source, name)]
            if not self._repair_in_place(targets, sources, depth):
                field_setter(type(target))(target, name, self._copy(sources)[0])

    def _repair_in_place(self, targets: list[Any], sources: list[Any], depth: int) -> bool:
        """Return whether the slices are the same now. If not, `targets` must be replaced."""
        kind = type(sources[0])
        is_single = len(targets) == 1 and type(targets[0]) is kind
        if not is_single or depth >= _MAX_DEPTH or _has_shared(targets) or _has_shared(sources):
            return self._can_keep(targets, sources)
        is_long = kind in (list, dict) and len(sources[0]) > _SLICE
        if not is_long and self._can_keep(targets, sources):
            return True
        if kind is list:
            self._repair_list(targets[0], sources[0], depth + 1)
        elif kind is dict:
            self._repair_dict(targets[0], sources[0], depth + 1)
        elif has_only_fields(kind, targets + sources) and is_mutable(kind):
            self.repair_fields(targets[0], sources[0], depth + 1)
        else:
            return False
        return True

    def _repair_list(self, target: list[Any], source: list[Any], depth: int) -> None:
        size = _slice_size(source)
        for start in range(0, len(source), size):
            part = slice(start, min(start + size, len(source)))
            if surplus := len(target) - len(source):
                if self._can_keep(target[part], source[part]):
                    continue
                # Items were probably inserted or removed here, so this aligns the rest.
                target[start : start + max(surplus, 0)] = [None] * -surplus
            if not self._repair_in_place(target[part], source[part], depth):
                target[part] = self._copy(source[part])
        del target[len(source) :]

    def _repair_dict(self, target: dict[Any, Any], source: dict[Any, Any], depth: int) -> None:
        while len(target) > len(source):  # New keys come last.
            target.popitem()
        if len(target) < len(source) or not self._can_keep_columns(target, source):
            self._use_keys(target, source)
        size = _slice_size(source)
        columns = (slices(column, size) for column in (source, target.values(), source.values()))
        for keys, targets, sources in zip(*columns, strict=True):
            if not self._repair_in_place(targets, sources, depth):
                target.update(zip(keys, self._copy(sources), strict=True))

    def _copy(self, sources: list[Any]) -> list[Any]:
        self._require_unshared(sources)
        return copy_of(sources, self._on_progress)

    def _require_unshared(self, sources: list[Any]) -> None:
        self._meter.add(len(sources) + _FEW)
        kinds = [kind for kind in set(map(type, sources)) if not is_atomic(kind)]
        if kinds and _has_shared(sources):
            raise _SharedInSource
        for kind in kinds:
            for column in columns_of(kind, of_class(kind, sources), hashed=False):
                for part in slices(column, _SLICE):
                    self._require_unshared(part)

    def _can_keep_columns(
        self, targets: Iterable[Any], sources: Iterable[Any], *, encode_alike: bool = False
    ) -> bool:
        for pair in zip(slices(targets, _SLICE), slices(sources, _SLICE), strict=True):
            if not self._can_keep(pair[0], pair[1], encode_alike=encode_alike):
                return False
        return True

    def _can_keep(
        self, targets: list[Any], sources: list[Any], *, encode_alike: bool = False
    ) -> bool:
        """Whether `targets` is as good as a fresh copy of `sources`. When in doubt, it is not."""
        self._meter.add(len(sources) + _FEW)
        types = list(map(type, sources))
        if types != list(map(type, targets)):
            return False
        is_uniform = types.count(types[0]) == len(types)  # faster than hashing them
        kinds = {types[0]} if is_uniform else set(types)
        if encode_alike and kinds <= SIMPLE:
            return True
        if not all(map(is_atomic, kinds)) and (_has_shared(targets) or _has_shared(sources)):
            return False
        if is_uniform:
            return self._can_keep_of_kind(targets, sources, encode_alike=encode_alike)
        for kind in kinds:
            ours, theirs = of_class(kind, targets), of_class(kind, sources)
            if not self._can_keep_of_kind(ours, theirs, encode_alike=encode_alike):
                return False
        return True

    def _can_keep_of_kind(
        self, targets: list[Any], sources: list[Any], *, encode_alike: bool
    ) -> bool:
        kind = type(sources[0])
        if kind in (set, frozenset):
            return self._can_keep_sets(targets, sources)
        if kind in COLLECTIONS or issubclass(kind, tuple):
            if not encode_alike and list(map(len, targets)) != list(map(len, sources)):
                return False
        elif not (has_only_fields(kind, targets) and has_only_fields(kind, sources)):
            return _can_keep_scalars(kind, targets, sources)
        if not encode_alike and len(targets) >= _FEW:  # This settles all simple fields in one call.
            with suppress(Exception):  # The user's values.
                encode_alike = encode(targets) == encode(sources)
        names = _fields_that_are_not_simple if encode_alike else field_names
        ours, theirs = (
            columns_of(kind, targets, names=names),
            columns_of(kind, sources, names=names),
        )
        try:
            for target, source in zip(ours, theirs, strict=True):
                if not self._can_keep_columns(target, source, encode_alike=encode_alike):
                    return False
        except AttributeError:  # A field was deleted.
            return False
        return True

    def _can_keep_sets(self, targets: list[Any], sources: list[Any]) -> bool:
        """`==` would send no heartbeats, and would take `{1}` for `{True}`."""
        if list(map(len, targets)) != list(map(len, sources)):
            return False
        if self._can_keep_columns(chain(*targets), chain(*sources)):
            return True
        ordered = chain.from_iterable(map(self._in_order_of, sources, targets, strict=False))
        return self._can_keep_columns(ordered, chain(*sources))

    def _in_order_of(self, source: set[Any], target: set[Any]) -> Iterator[Any]:
        members = dict(zip(target, metered(target, self._on_progress), strict=True))
        return map(members.get, source, repeat(...))

    def _use_keys(self, target: dict[Any, Any], source: dict[Any, Any]) -> None:
        """Give `target` the keys of `source`, in their order. A missing value becomes None."""
        values = list(map(target.get, metered(source, self._on_progress)))
        target.clear()
        target.update(zip(source, metered(values, self._on_progress), strict=True))


def _can_keep_scalars(kind: type, targets: list[Any], sources: list[Any]) -> bool:
    if kind in _EXACT_EQUALITY:
        return targets == sources
    if all(map(is_, targets, sources, strict=False)):
        return True
    if kind is float:  # NaN is not equal to itself, and -0.0 is equal to 0.0.
        return encode(targets) == encode(sources)
    if kind is Decimal:
        return list(map(str, targets)) == list(map(str, sources))
    if kind in (datetime, time):
        return targets == sources and list(map(_zone, targets)) == list(map(_zone, sources))
    return False


def _has_shared(values: list[Any]) -> bool:
    """Whether a slice has a mutable value that something besides its parent refers to."""
    counts = list(map(getrefcount, values))
    if sum(counts) == HELD_ONCE * len(counts):
        return False
    shared = tuple(value for value, count in zip(values, counts, strict=True) if count > HELD_ONCE)
    kinds = [kind for kind in set(map(type, shared)) if not is_atomic(kind)]
    return bool(kinds) and (any(map(is_mutable, kinds)) or not is_hashable(shared))


def _slice_size(container: list[Any] | dict[Any, Any]) -> int:
    return min(max(len(container) // _FEW, 1), _SLICE)


@cache
def _fields_that_are_not_simple(kind: type) -> tuple[str, ...]:
    try:
        hints = get_type_hints(kind)
    except NameError, TypeError:
        return field_names(kind)
    return tuple(name for name in field_names(kind) if not _is_simple(hints.get(name)))


def _is_simple(hint: Any) -> bool:
    members = get_args(hint) if get_origin(hint) in (Union, UnionType) else (hint,)
    return all(type(member) is type and member in SIMPLE for member in members)


def copy_graph(target: Any, source: Any, meter: ProgressMeter) -> None:
    """Copy all fields slowly, but with their cycles and the objects that occur twice.

    `deepcopy` alone would run `__post_init__` again, and send no heartbeats.
    """
    getattr(target, "__dict__", {}).clear()  # It may have cached properties.
    copies: dict[int, Any] = {id(source): target}
    unfilled = [source]

    def copy(value: Any) -> Any:
        kind: Any = type(value)
        if is_atomic(kind):
            return value
        if id(value) in copies:
            return copies[id(value)]
        meter.add()
        if kind in (list, dict) or has_only_fields(kind, [value]):
            unfilled.append(value)
            new = kind() if kind in (list, dict) else shallow_copier(kind)(value)
        elif kind is tuple:
            new = tuple([copy(item) for item in value])
        elif kind in MAPPINGS:
            new = kind({key: copy(item) for key, item in value.items()})
        elif kind in (set, frozenset):
            new = value.copy()
        else:
            new = value
            with suppress(TypeError):  # as in `copy_of`
                new = deepcopy(value, copies)
        copies[id(value)] = new
        return new

    while unfilled:
        original = unfilled.pop()
        new = copies[id(original)]
        if type(original) is list:
            new.extend(map(copy, original))
        elif type(original) is dict:
            new.update({key: copy(value) for key, value in original.items()})
        else:
            for name in field_names(type(original)):
                field_setter(type(new))(new, name, copy(getattr(original, name)))
