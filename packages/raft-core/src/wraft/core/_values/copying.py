"""Copies States and their values."""

from collections.abc import (
    Callable,
    Collection,
    ItemsView,
    Iterable,
    Iterator,
    KeysView,
    ValuesView,
)
from contextlib import suppress
from copy import copy, deepcopy
from itertools import chain, islice, repeat
from operator import attrgetter
from typing import Any, Final, cast

from msgspec import Struct

from wraft.core._concurrency.progress_meter import long_step
from wraft.core._values.cycles import encode
from wraft.core._values.kinds import ARRAYS, MAPPINGS
from wraft.core._values.structure import (
    SIMPLE,
    field_names,
    field_setter,
    has_only_fields,
    is_atomic,
    of_class,
    slices,
)
from wraft.core._wire.decoding import MsgpackDecoder
from wraft.core.interfaces import SnapshotState

_SLICE: Final = 2048
_LONG: Final = 100_000
"""C code needs a few milliseconds for this many items."""


def copy_of[T](value: T, on_progress: Callable[[], None] = lambda: None) -> T:
    """Return a deep copy, which for ordinary data is up to 30 times as fast as `deepcopy`.

    As in a snapshot, an object that occurs twice becomes two. Parts that Python cannot copy, such
    as locks and generators, are shared.
    """
    if type(value) in SIMPLE:
        return value
    try:
        return cast("T", _copy_each([value], on_progress)[0])
    except RecursionError:
        with suppress(RecursionError):
            return deepcopy(value)  # It has a cycle.
        return MsgpackDecoder(type(value)).decode(encode(value))


def copy_result[T](result: T) -> T:
    """Like `copy_of`, but also evaluate a generator or a similar lazy view of a State."""
    if type(result) not in SIMPLE and isinstance(result, Iterator):
        return cast("T", iter(copy_of(list(result))))
    return copy_of(result)


def copy_into(target: Any, source: Any, on_progress: Callable[[], None] = lambda: None) -> None:
    """Make one State equal to another, without sharing objects. The State's code may raise."""
    if isinstance(source, SnapshotState):
        target.restore(source.snapshot())
    else:
        with long_step(on_progress):
            source = copy_of(source, on_progress)
        getattr(target, "__dict__", {}).clear()  # It may have cached properties.
        for name in field_names(type(target)):
            setattr(target, name, getattr(source, name))


def shallow_copier(kind: Any) -> Callable[[Any], Any]:
    """Return a function that copies a Struct or a dataclass without running its code."""
    return kind.__copy__ if issubclass(kind, Struct) else _copy_instance


def metered[T](items: Collection[T], on_progress: Callable[[], None]) -> Iterator[T]:
    """Iterate with progress reports, even if a single call of C code consumes all items."""
    rest = iter(items)

    def batches() -> Iterator[Iterable[T]]:
        for _ in range(0, len(items), _LONG):
            on_progress()
            yield islice(rest, _LONG)

    return rest if len(items) < _LONG else chain.from_iterable(batches())


def _copy_each(items: list[Any], on_progress: Callable[[], None]) -> list[Any]:
    """Return copies, or `items` itself if they are all immutable."""
    kinds: set[Any] = set(map(type, items))
    if kinds <= SIMPLE or all(map(is_atomic, kinds)):
        return items
    if len(kinds) > 1:
        by_kind = {kind: iter(_copy_each(of_class(kind, items), on_progress)) for kind in kinds}
        return [next(by_kind[type(item)]) for item in items]
    (kind,) = kinds
    if kind in ARRAYS:
        parts = _copy_parts(items, on_progress)
        return list(map(kind, map(islice, repeat(parts), map(len, items))))
    if kind in MAPPINGS:
        values = chain.from_iterable(map(kind.values, items))
        if sum(map(len, items)) < _LONG and SIMPLE.issuperset(map(type, values)):
            return list(map(kind.copy, items))
        parts = _copy_parts(map(kind.values, items), on_progress)
        return [kind(zip(item, parts, strict=False)) for item in items]
    if has_only_fields(kind, items):
        return _copy_columns(kind, items, on_progress)
    return [_copy_other(item, on_progress) for item in items]


def _copy_parts(
    collections: Iterable[Iterable[Any]], on_progress: Callable[[], None]
) -> Iterator[Any]:
    """Copy the items of all collections as one column, a slice at a time."""
    copies = []
    for items in slices(chain.from_iterable(collections), _SLICE):
        copies += _copy_each(items, on_progress)
        if len(items) == _SLICE:
            on_progress()
    return metered(copies, on_progress)


def _copy_columns(kind: Any, items: list[Any], on_progress: Callable[[], None]) -> list[Any]:
    """Copy field by field, which avoids most work in Python."""
    copies, assign = list(map(shallow_copier(kind), items)), field_setter(kind)
    for name in field_names(kind):
        column = list(map(attrgetter(name), items))
        if (values := _copy_each(column, on_progress)) is not column:
            for target, value in zip(copies, values, strict=True):
                assign(target, name, value)
    return copies


def _copy_instance(item: Any) -> Any:
    if hasattr(item, "__slots__"):
        return copy(item)
    new = object.__new__(type(item))
    new.__dict__.update(item.__dict__)
    return new


def _copy_other(item: Any, on_progress: Callable[[], None]) -> Any:
    if isinstance(item, KeysView):
        return dict.fromkeys(item).keys()
    if isinstance(item, ValuesView):
        return copy_of(dict(enumerate(item))).values()
    if isinstance(item, ItemsView):
        return copy_of(dict(item)).items()
    try:
        if isinstance(item, Struct) and not issubclass(type(item), SnapshotState):
            # `deepcopy` would run `__post_init__`.
            (new,) = _copy_columns(type(item), [item], on_progress)
            vars(new).update(deepcopy(vars(item)))
            return new
        return deepcopy(item)
    except TypeError:
        return item
