"""Defines when two States, or two of their values, are equal.

Values are *equal* if they have the same class and equal parts (`structure`). This is stricter
than `==`, because a command can tell 1 from True, and can see the order of a dict, the offset of
a datetime, the trailing zeros of a Decimal and attributes that are not fields. The order of a set
does not count, all NaNs are equal, and functions are not compared.

`find_difference` implements this definition. `encode_canonical` is the matching hash input,
for values that are in different processes (`digest`): equal values have the same canonical bytes.
As with any hash, so do some unequal ones, such as 1 and 1.0.
"""

from bisect import bisect_right
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from datetime import date, datetime, time, timedelta, tzinfo
from decimal import Decimal
from enum import Enum
from functools import cache
from itertools import accumulate, chain
from operator import attrgetter
from reprlib import Repr
from typing import Any, Final, NamedTuple
from uuid import UUID

import msgspec
from msgspec import Struct
from msgspec.msgpack import Ext
from msgspec.structs import astuple

from wraft.core._concurrency.progress_meter import ProgressMeter
from wraft.core._values.cycles import encode
from wraft.core._values.isolation import isolated
from wraft.core._values.kinds import COLLECTIONS, MAPPINGS
from wraft.core._values.nesting import is_too_nested
from wraft.core._values.structure import (
    SIMPLE,
    columns_of,
    field_names,
    has_fields,
    is_mutable,
    is_ordinary_class,
)
from wraft.core.interfaces import ComparedState, SnapshotState

PARSED: Final = (Enum, Decimal)
"""The classes that decoding can make of a str or an int."""

_UNMETERED: Final = ProgressMeter()
_MISSING: Final = object()

_repr: Final = Repr()
_repr.maxother = 60
_short: Final = _repr.repr


class Difference(NamedTuple):
    """A difference, such as "Shop.items['tea'] is 1, but 2", and how to avoid it when encoding."""

    text: str
    remedy: str = (
        "Give each value exactly the type of its annotation, and only JSON's types for Any"
    )


def state_difference(left: Any, right: Any) -> str | None:
    """Return the first difference between two States in words, or None.

    A State with its own `snapshot` may hold caches that it does not save, so equal snapshots
    suffice. Unequal ones prove nothing, because they may list a set in any order.
    """
    kind = type(left)
    if isinstance(left, SnapshotState):
        ours, theirs = (isolated(kind, state.snapshot)() for state in (left, right))
        if ours == theirs:
            return None
    return difference(left, right, kind.__name__)


def differing_fields(state: Any, original: Any, meter: ProgressMeter = _UNMETERED) -> list[str]:
    """Return the names of the fields in which two States of one class differ."""
    return [
        name
        for name in field_names(type(state))
        if _has_changed(getattr(original, name, ...), getattr(state, name, ...), meter)
    ]


def _has_changed(original: object, value: object, meter: ProgressMeter) -> bool:
    """Compare only if the encodings differ, as those of equal sets can. Encoding is much faster."""
    with suppress(Exception):  # A value may not be encodable.
        data = encode(original)
        meter.add_bytes(data)
        if data == encode(value):
            return False
    try:
        return find_difference(original, value, "", meter=meter) is not None
    except Exception:  # noqa: BLE001 - the user's values, such as one whose field was deleted
        return True


def compare_alike(
    left: ComparedState, right: ComparedState, meter: ProgressMeter = _UNMETERED
) -> bool:
    """Whether two States that define `compared` would have the same digest."""
    ours, theirs = (isolated(type(state), state.compared)() for state in (left, right))
    return encode_canonical(ours, meter) == encode_canonical(theirs, meter)


def difference(left: Any, right: Any, name: str) -> str | None:
    """Return the first difference of any kind in words, or None."""
    found = find_difference(left, right, name)
    return None if found is None else found.text


def find_difference(
    left: Any,
    right: Any,
    name: str,
    allows: Callable[[type, type], bool] | None = None,
    *,
    unshared: bool = False,
    meter: ProgressMeter = _UNMETERED,
) -> Difference | None:
    """Return the first difference, or None.

    Values are compared by position in *columns*, such as all keys of a dict or one field of many
    Structs, which leaves most of the work to C.

    :param name: what to call the values
    :param allows: whether a value may change from one type to another
    :param unshared: also report a mutable object that occurs twice in `left`
    """
    todo = [_Column([left], [right], lambda _: name)]
    seen: set[int] = set()  # The mutable objects in `left`, to notice any that occur twice.
    compared: set[tuple[int, int]] = set()  # Pairs of such objects, so that cycles end.
    visited: list[_Column] = []
    while todo:
        column = todo.pop()
        if not column.lefts:
            continue
        meter.add(len(column.lefts))
        kinds, other_kinds = set(map(type, column.lefts)), set(map(type, column.rights))
        if len(kinds) > 1 or len(other_kinds) > 1:
            todo += _split(column, is_simple=kinds <= SIMPLE)
            continue
        kind, other_kind = kinds.pop(), other_kinds.pop()
        if kind is not other_kind and not (allows and allows(kind, other_kind)):
            return _other_type(column)
        if kind is other_kind and kind in SIMPLE and column.lefts == column.rights:
            continue
        if unshared and is_mutable(kind):
            visited.append(column)
        if is_mutable(kind) and (place := _find_seen(column.lefts, seen)) is not None:
            if unshared:
                return _stored_twice(column.lefts[place], visited)
            column = _without_repeats(column, compared)
        for part in _compare(column, kind, other_kind, meter):
            if isinstance(part, Difference):
                return part
            todo.append(part)
            meter.add(len(part.lefts))
    return None


class _Column(NamedTuple):
    """Values that are still to be compared, each with its counterpart at the same index."""

    lefts: list[Any]
    rights: list[Any]
    name: Callable[[int], str]
    """Returns the path of the value at an index."""
    hook: type | None = None
    """The nearest enclosing class with a `__post_init__`."""

    def select(self, places: list[int]) -> _Column:
        lefts = [self.lefts[place] for place in places]
        rights = [self.rights[place] for place in places]
        return _Column(lefts, rights, lambda place: self.name(places[place]), self.hook)

    def field(self, name: str) -> _Column:
        get = attrgetter(name)
        lefts, rights = list(map(get, self.lefts)), list(map(get, self.rights))
        hook = type(self.lefts[0]) if hasattr(self.lefts[0], "__post_init__") else self.hook
        return _Column(lefts, rights, lambda place: f"{self.name(place)}.{name}", hook)

    def items(self, lefts: Iterable[Any], rights: Iterable[Any], label: str) -> _Column:
        """Return a column of these collections' parts. `label` gets the path and the key."""

        def name(place: int) -> str:
            ends = list(accumulate(map(len, self.lefts), initial=0))
            owner = bisect_right(ends, place) - 1
            key, parent = place - ends[owner], self.lefts[owner]
            key = list(parent)[key] if isinstance(parent, MAPPINGS) else key
            return label.format(self.name(owner), _short(key))

        return _Column(list(lefts), list(rights), name, self.hook)

    def differs_at(self, place: int) -> Difference:
        left, right = _short(self.lefts[place]), _short(self.rights[place])
        found = Difference(f"{self.name(place)} is {left}, but {right}")
        if self.hook is None:
            return found
        return found._replace(
            remedy=f"{self.hook.__name__}.__post_init__ runs again whenever the object is decoded, "
            "so let it only validate, and convert values before you create the object"
        )


def _split(column: _Column, *, is_simple: bool) -> list[_Column]:
    """Return a column for each pair of types."""
    kinds, other_kinds = list(map(type, column.lefts)), list(map(type, column.rights))
    if is_simple and kinds == other_kinds and column.lefts == column.rights:
        return []
    places = defaultdict(list)
    for place, pair in enumerate(zip(kinds, other_kinds, strict=True)):
        places[pair].append(place)
    return list(map(column.select, places.values()))


def _other_type(column: _Column) -> Difference:
    kind, other = type(column.lefts[0]), type(column.rights[0])
    if not (has_fields(kind) or issubclass(kind, (*MAPPINGS, list, tuple))):
        return column._replace(hook=None).differs_at(0)
    found = Difference(f"{column.name(0)} is a {kind.__name__}, but a {other.__name__}")
    if not has_fields(other):
        return found
    return found._replace(
        remedy=f"Annotate it as {other.__name__} | {kind.__name__}, and make both Structs with "
        "tag=True"
    )


def _stored_twice(value: object, columns: list[_Column]) -> Difference:
    places = (
        column.name(index)
        for column in columns
        for index, other in enumerate(column.lefts)
        if other is value
    )
    return Difference(
        f"one {type(value).__name__} is stored in two places, {next(places)} and {next(places)}, "
        "which would become two objects",
        "If both should show later changes, keep it in one place, and only its key or position in "
        "the other. Otherwise store copy.deepcopy(...) of it",
    )


def _find_seen(values: list[Any], seen: set[int]) -> int | None:
    """Add the values to `seen`, and return the place of one that had been seen before."""
    ids = set(map(id, values))
    repeated = ids & seen
    if len(ids) < len(values):
        repeated.add(Counter(map(id, values)).most_common(1)[0][0])
    seen |= ids
    if not repeated:
        return None
    return max(place for place, value in enumerate(values) if id(value) in repeated)


def _without_repeats(column: _Column, compared: set[tuple[int, int]]) -> _Column:
    """Keep only the pairs that are new to `compared`, so that a cycle ends."""
    places = []
    for place, pair in enumerate(zip(map(id, column.lefts), map(id, column.rights), strict=True)):
        if pair not in compared:
            compared.add(pair)
            places.append(place)
    return column.select(places)


def _compare(
    column: _Column, kind: type, other_kind: type, meter: ProgressMeter
) -> Iterator[_Column | Difference]:
    """Yield the differences between values of these types, and the columns of their parts."""
    if not column.lefts:
        return
    if callable(column.lefts[0]) and not (has_fields(kind) or issubclass(kind, Enum)):
        return
    if has_fields(kind) or is_ordinary_class(kind):
        yield from _compare_attributes(column, field_names(kind) if has_fields(kind) else ())
    elif issubclass(kind, COLLECTIONS):
        yield from _compare_items(column, kind, other_kind, meter)
    elif not (kind in (str, int) and issubclass(other_kind, PARSED)):
        yield from _compare_scalars(column, kind)


def _compare_attributes(column: _Column, names: tuple[str, ...]) -> Iterator[_Column | Difference]:
    yield from map(column.field, reversed(names))
    if not hasattr(column.lefts[0], "__dict__"):
        return
    for name in sorted(set(chain.from_iterable(map(vars, column.lefts))).difference(names)):
        having = column.select([n for n, left in enumerate(column.lefts) if name in vars(left)])
        for place, other in enumerate(having.rights):
            if getattr(other, name, _MISSING) is _MISSING:
                text = f"{having.name(place)}.{name} is not a field, so it is missing"
                yield Difference(text, "Make it a field")
        yield having.field(name)


def _compare_items(
    column: _Column, kind: type, other_kind: type, meter: ProgressMeter
) -> Iterator[_Column | Difference]:
    lefts, rights = column.lefts, column.rights
    if list(map(len, lefts)) != list(map(len, rights)):
        yield column.differs_at(
            next(n for n, left in enumerate(lefts) if len(left) != len(rights[n]))
        )
    elif issubclass(kind, MAPPINGS):
        keys, values = columns_of(kind, lefts)
        other_keys, other_values = columns_of(other_kind, rights)
        yield column.items(values, other_values, "{}[{}]")
        yield column.items(keys, other_keys, "a key of {}")
    elif issubclass(other_kind, set | frozenset):
        ours: list[Any] = []
        theirs: list[Any] = []
        for left, right in zip(lefts, rights, strict=True):
            items, other_items = _pair_items(left, right)
            ours += items
            theirs += other_items
            meter.add(len(items) + 1)
        yield column.items(ours, theirs, "an item of {}")
    else:
        yield column.items(chain.from_iterable(lefts), chain.from_iterable(rights), "{}[{}]")


def _pair_items(left: Any, right: Any) -> tuple[list[Any], list[Any]]:
    """Order the items of two sets alike."""
    counterparts = {item: item for item in right}
    try:
        return list(left), [counterparts[item] for item in left]
    except KeyError, TypeError:
        with suppress(TypeError, ValueError, OverflowError):
            return sorted(left, key=encode_canonical), sorted(right, key=encode_canonical)
        return list(left), list(right)


def _compare_scalars(column: _Column, kind: type) -> Iterator[Difference]:
    lefts, rights = column.lefts, column.rights
    if issubclass(kind, Decimal):  # 1.0 is not 1.00, and a signalling NaN cannot be compared.
        lefts, rights = list(map(str, lefts)), list(map(str, rights))
    if issubclass(kind, datetime | time):
        yield from _compare_zones(column.field("tzinfo"), column.name)
    if lefts == rights:
        return
    for place, (left, right) in enumerate(zip(lefts, rights, strict=True)):
        if left != right and not (left != left and right != right):  # noqa: PLR0124 - NaN
            yield column.differs_at(place)


def _compare_zones(zones: _Column, name: Callable[[int], str]) -> Iterator[Difference]:
    if zones.lefts == zones.rights:
        return
    for place, (zone, other) in enumerate(zip(zones.lefts, zones.rights, strict=True)):
        if not _have_same_offset(zone, other):
            yield Difference(
                f"{name(place)} is in the time zone {zone}, but in {other}",
                "Convert it with .astimezone(UTC), and keep the zone's name separately",
            )


def _have_same_offset(zone: tzinfo | None, other: tzinfo | None) -> bool:
    if zone is None or other is None:
        return zone is other
    return zone.utcoffset(None) == other.utcoffset(None)


# --- the canonical encoding -----------------------------------------------------------------------

_encode = msgspec.msgpack.Encoder(order="deterministic").encode
_EXACT: Final = frozenset(
    {str, int, bool, bytes, type(None), datetime, date, time, timedelta, Decimal, UUID}
)
"""Values of these types are encoded as they are."""
_FLOAT: Final = frozenset({float})
_ARRAYS: Final = frozenset({list, tuple})
_NAN: Final = Ext(1, b"")
_UNSET: Final = Ext(2, b"")
_LEVELS_PER_PART: Final = 64


def encode_canonical(value: object, meter: ProgressMeter = _UNMETERED) -> bytes:
    """Encode a value so that equal values have equal bytes, in every process and Python version.

    Sets are sorted. Whole floats become ints, because the item 0 of a `set[float]` is restored
    as 0.0, and all NaNs become one, because CPUs produce different ones. Members store digests of
    these bytes, so a change to them is a change of format.
    """
    return _encode_parts(_canonical(value, meter))


class _Deferred:
    """A deep part of a value. It is converted and encoded separately, or the stack would overflow.

    :raises RecursionError: it is too deep to be saved, or contains itself
    """

    def __init__(
        self, convert: Callable[[Any, ProgressMeter], object], value: object, meter: ProgressMeter
    ) -> None:
        if is_too_nested(value):
            raise RecursionError("a value is nested too deeply, or contains itself")
        self.convert = cache(lambda: convert(value, meter))
        self.data = b""


def _encode_parts(canonical: object) -> bytes:
    """Encode the result of `_canonical`, beginning with the innermost of its deferred parts."""
    try:
        return _encode(canonical)
    except TypeError:
        waiting: list[_Deferred] = []

    def encode_deferred(part: object) -> object:
        if not isinstance(part, _Deferred):
            return _encode(part)  # It raises the usual error.
        if not part.data:
            waiting.append(part)
        return msgspec.Raw(part.data)

    encoder = msgspec.msgpack.Encoder(order="deterministic", enc_hook=encode_deferred)
    encoder.encode(canonical)
    while count := len(waiting):
        data = encoder.encode(waiting[-1].convert())
        if len(waiting) == count:
            waiting.pop().data = data
    return encoder.encode(canonical)


def _canonical(value: Any, meter: ProgressMeter, depth: int = 0) -> object:  # noqa: PLR0911 - one for each kind of value
    """Return a value that `_encode` turns into the same bytes for all equal inputs."""
    if type(value) in _EXACT:
        return value
    if isinstance(value, float):
        if value.is_integer() and abs(value) < 2**63:
            return int(value)
        return value if value == value else _NAN  # noqa: PLR0124 - only NaN is not
    if depth > _LEVELS_PER_PART:
        return _Deferred(_canonical, value, meter)
    meter.add()
    if isinstance(value, Struct):
        return value.__struct_config__.tag, [
            _canonical(item, meter, depth + 1) for item in astuple(value)
        ]
    if isinstance(value, (list, tuple)):
        return _each(value, meter, depth + 1)
    if isinstance(value, dict):  # Stored digests have a frozendict as `_encode` writes it.
        return _each(list(value), meter, depth + 1), _each(list(value.values()), meter, depth + 1)
    if isinstance(value, (set, frozenset)):
        if _EXACT.issuperset(map(type, value)):
            return sorted(map(_encode, value))
        return sorted([_encode_parts(_canonical(item, meter, depth + 1)) for item in value])
    if has_fields(type(value)):
        return _each([getattr(value, name) for name in field_names(type(value))], meter, depth + 1)
    return _UNSET if value is msgspec.UNSET else value


def _each(items: Sequence[Any], meter: ProgressMeter, depth: int = 0) -> object:
    """Process values of one class together, which avoids most work in Python."""
    if depth > _LEVELS_PER_PART:
        return _Deferred(_each, items, meter)
    kinds = set(map(type, items))
    if kinds <= _EXACT:
        return items
    if kinds == _FLOAT and sum(map(abs, items)) < 2**63:  # So none is huge or NaN.
        return [int(item) if item.is_integer() else item for item in items]
    if kinds <= _ARRAYS and _EXACT.issuperset(map(type, chain.from_iterable(items))):
        return items
    if len(kinds) == 1 and _is_exact_enum(*kinds):
        return items
    if len(kinds) == 1 and isinstance(first := items[0], Struct):
        columns = [
            _each(list(column), meter, depth + 1) for column in columns_of(type(first), items)
        ]
        return {"tag": first.__struct_config__.tag, "count": len(items), "columns": columns}
    return [_canonical(item, meter, depth + 1) for item in items]


@cache
def _is_exact_enum(kind: type) -> bool:
    return issubclass(kind, Enum) and all(type(member.value) in _EXACT for member in kind)
