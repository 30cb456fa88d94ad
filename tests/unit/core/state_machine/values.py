"""Hypothesis strategies for annotations, classes, and values that may or may not match them."""

from collections import Counter, OrderedDict, abc, defaultdict, namedtuple
from dataclasses import dataclass, field, replace
from datetime import UTC, date, datetime, time, timedelta, timezone
from decimal import Decimal
from enum import Enum, IntEnum, StrEnum
from functools import partial
from math import inf, nan
from typing import Annotated, Any, Literal, NamedTuple, TypedDict, Union
from uuid import UUID
from zoneinfo import ZoneInfo

import msgspec
from hypothesis import strategies as st

Color = Enum("Color", {"RED": "a"})
Level = IntEnum("Level", {"LOW": 1})
Word = StrEnum("Word", {"A": "a"})
Point = namedtuple("Point", "x")  # noqa: PYI024 - it stands for any subclass of tuple


@dataclass(frozen=True)
class Kind:
    """An annotation and its values. If `is_exact`, they match it and must be accepted."""

    annotation: Any
    values: st.SearchStrategy[Any] = field(repr=False)
    is_exact: bool = True


def _absolute(self: Any) -> None:
    self.number = abs(self.number)


def in_cents(self: Any) -> None:
    self.number *= 100


def _validate(self: Any) -> None:
    if self.number < 0:
        raise ValueError("the number is negative")


@dataclass(frozen=True)
class Shape:
    """How to define a class with the fields `value` and `number`, and what to assign later."""

    options: dict[str, Any] | None = None
    """The options of a Struct, or None for a dataclass."""
    hook: Any = None
    note: str | None = None
    """How the class declares a third attribute. "absent" makes a subclass that adds none."""
    number: int = 1

    @property
    def is_exact(self) -> bool:
        is_stable = self.hook is None or (self.hook is not in_cents and self.number > 0)
        return is_stable and self.note in (None, "absent", "inherited", "init=False")

    def define(self, annotation: Any, **methods: Any) -> Any:
        fields = {"value": annotation, "number": int}
        body = {"__annotations__": fields, "number": 1, **methods}
        if self.hook:
            body["__post_init__"] = self.hook
        note = {"__annotations__": {"note": str}, "note": "AB"}
        if self.note == "absent":
            note = {}
        if self.options is not None:
            meta: Any = type(msgspec.Struct)
            options = {"dict": self.note == "attribute", **self.options}
            base = meta("Base", (msgspec.Struct,), body, **options)
            return base if self.note in (None, "attribute") else meta("Derived", (base,), note)
        base = dataclass(type("Base", (), body))
        if self.note == "init=False":
            note["note"] = field(default="AB", init=False)
        if self.note in (None, "attribute"):
            return base
        derived = type("Derived", (base,), note)
        return derived if self.note == "undecorated" else dataclass(derived)

    def fill(self, record: Any, value: Any) -> Any:
        record.value, record.number = value, self.number
        if self.note not in (None, "absent"):
            record.note = "B"
        return record


_OPTIONS = {name: st.just(True) for name in ("omit_defaults", "array_like", "tag")}
SHAPES = st.builds(
    Shape,
    st.none() | st.fixed_dictionaries({}, optional={**_OPTIONS, "rename": st.just("upper")}),
    st.sampled_from([None, None, None, _absolute, in_cents, _validate]),
    st.sampled_from([None, None, "absent", "inherited", "init=False", "undecorated", "attribute"]),
    st.sampled_from([1, 7, -7]),
)

_NOON = datetime(2030, 1, 1, 12, tzinfo=UTC)
_OFFSET = timezone(timedelta(hours=11))
_ZONES = [_OFFSET, *map(ZoneInfo, ["UTC", "Europe/London", "Australia/Sydney"])]
_ZONED = [_NOON.astimezone(zone) for zone in _ZONES]
_TIMES = [time(10, tzinfo=zone) for zone in _ZONES]
# Equal values that differ, such as 0.0 and -0.0, are likely to meet as a default and an argument.
_SCALARS: dict[Any, st.SearchStrategy[Any]] = {
    int: st.integers(-(2**63), 2**64 - 1),
    float: st.sampled_from([0.0, -0.0, nan, inf]) | st.floats(),
    bool: st.booleans(),
    str: st.text(max_size=3),
    bytes: st.binary(max_size=3),
    type(None): st.none(),
    datetime: st.datetimes(timezones=st.sampled_from([None, UTC])),
    time: st.times(timezones=st.sampled_from([None, UTC])),
    date: st.dates(),
    timedelta: st.timedeltas(),
    Decimal: st.sampled_from(["1", "1.0", "1.00", "-0", "1E+30", "NaN"]).map(Decimal),
    UUID: st.uuids(),
    **{enum: st.sampled_from(list(enum)) for enum in (Color, Level, Word)},
    Literal["a", "b"]: st.sampled_from("ab"),
    Annotated[int, msgspec.Meta(ge=0)]: st.integers(0, 9),
}
_NEAR_MISSES: dict[Any, list[Any]] = {
    int: [True, 1.0, Level.LOW, 2**64, None],
    float: [1, 2**53 + 1, True, Level.LOW, Decimal("0.1")],
    str: [Word.A, Color.RED, Decimal(1), UUID(int=1), date.min, b"a", "\ud800"],
    bytes: [bytearray(b"a"), memoryview(b"a"), "a"],
    datetime: [*_ZONED, date.min, "2030-01-01T12:00:00"],
    time: _TIMES,
    date: [_NOON, "2030-01-01"],
    Decimal: [1, "1.50", 0.1, Decimal("sNaN")],
    UUID: [str(UUID(int=1)), bytes(16)],
    Color: ["a", "b", Word.A],
    Level: [1, True],
    Literal["a", "b"]: ["c", Word.A],
    Annotated[int, msgspec.Meta(ge=0)]: [-1],
}
_EXACT = st.sampled_from([Kind(*item) for item in _SCALARS.items()])
_HASHABLE = _EXACT | st.sampled_from(
    [Kind(key, st.sampled_from(values), False) for key, values in _NEAR_MISSES.items()]
)
_SEQUENCES: dict[Any, Any] = {list: list, tuple: tuple, abc.Sequence: list, abc.Collection: list}
_SETS: dict[Any, Any] = {set: set, frozenset: frozenset, abc.Set: set}
_LIKE_LISTS = [list, tuple, type("Stack", (list,), {}), lambda items: Point(*items[:1] or [1])]
_LIKE_DICTS = [OrderedDict, Counter, partial(defaultdict, list)]


@st.composite
def _collections(draw: st.DrawFn, items: st.SearchStrategy[Kind]) -> Kind:
    is_hashable = draw(st.booleans())
    item = draw(_HASHABLE.filter(_can_hash) if is_hashable else items)
    classes = _SEQUENCES | _SETS if is_hashable else _SEQUENCES
    origin = draw(st.sampled_from(list(classes)))
    others = [*_LIKE_LISTS, set, frozenset] if is_hashable else _LIKE_LISTS
    make: Any = draw(st.just(classes[origin]) | st.sampled_from(others))
    annotation = origin[item.annotation, ...] if origin is tuple else origin[item.annotation]
    values = st.lists(item.values, max_size=3).map(make)
    return Kind(annotation, values, item.is_exact and make is classes[origin])


def _can_hash(kind: Kind) -> bool:
    return kind.is_exact or kind.annotation not in (bytes, Decimal)  # bytearray and sNaN


@st.composite
def _mappings(draw: st.DrawFn, items: st.SearchStrategy[Kind]) -> Kind:
    key, item = draw(_HASHABLE.filter(_can_hash)), draw(items)
    origin: Any = draw(st.sampled_from([dict, abc.Mapping]))
    make: Any = draw(st.just(dict) | st.sampled_from(_LIKE_DICTS))
    values = st.lists(st.tuples(key.values, item.values), max_size=3).map(dict).map(make)
    is_exact = key.is_exact and item.is_exact and make is dict
    return Kind(origin[key.annotation, item.annotation], values, is_exact)


def _record(item: Kind, shape: Shape, *, as_base: bool = False) -> Kind:
    """A Struct or dataclass that holds `item`, optionally annotated with its base class."""
    cls = shape.define(item.annotation)
    annotation = cls.__base__ if as_base and cls.__name__ == "Derived" else cls
    values = item.values.map(lambda value: shape.fill(cls(value), value))
    return Kind(annotation, values, item.is_exact and shape.is_exact and annotation is cls)


def _wrappers(item: Kind) -> st.SearchStrategy[Kind]:
    factories: Any = NamedTuple, TypedDict, Union, list
    named_tuple, typed_dict, union, list_of = factories
    row = named_tuple("Row", [("value", item.annotation)])
    entry = typed_dict("Entry", {"value": item.annotation, "number": int})
    entries = item.values.map(lambda value: {"number": 1, "value": value})
    return st.sampled_from(
        [
            Kind(row, item.values.map(row), item.is_exact),
            Kind(row, st.tuples(item.values), False),
            Kind(entry, entries, item.is_exact),
            Kind(entry, entries.map(lambda known: {**known, "unknown": 1}), False),
            Kind(union[item.annotation, None], item.values | st.none(), item.is_exact),
            Kind(union[item.annotation, int], item.values | st.just(1), False),
            Kind(union[item.annotation, str], item.values | st.just("a"), False),
            Kind(list_of[item.annotation], item.values.map(lambda value: [value, value]), False),
            Kind(Any, item.values, False),
        ]
    )


def _containers(items: st.SearchStrategy[Kind]) -> st.SearchStrategy[Kind]:
    return st.one_of(
        _collections(items),
        _mappings(items),
        st.builds(_record, items, SHAPES, as_base=st.booleans()),
        items.flatmap(_wrappers),
    )


def _mismatch(annotated: Kind, actual: Kind) -> Kind:
    return replace(actual, annotation=annotated.annotation, is_exact=False)


_LEAVES = _HASHABLE | st.sampled_from(
    [
        Kind(bytearray, st.binary(max_size=3).map(bytearray)),
        Kind(Any, st.sampled_from([None, True, 1, 1.5, "a", b"a"])),
    ]
)
_FLAT = _containers(_LEAVES)
KINDS = st.one_of(_LEAVES, _FLAT, _containers(_FLAT), st.builds(_mismatch, _FLAT, _FLAT))
