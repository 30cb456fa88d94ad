"""Recognizes *plain* values, which survive encoding without being decoded and compared.

A value is plain if each of its parts has exactly the type of its annotation. The slower round trip
(`equality`) decides all other cases and explains each failure, so a check here may doubt a good
value, but must never accept a bad one. It follows the annotation instead of the value, so that each
check can be prepared once, and then run on a column of values (`structure`).
"""

import re
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from datetime import UTC, datetime, time
from enum import Enum
from functools import cache
from inspect import getattr_static
from itertools import chain, islice, repeat
from operator import attrgetter, ge, gt, itemgetter, le, lt
from sys import getrefcount
from types import MemberDescriptorType, NoneType
from typing import Any, Final, TypeAlias, get_origin

from msgspec import Struct, UnsetType, inspect

from wraft.core._concurrency.progress_meter import ProgressMeter
from wraft.core._values.annotations import is_array, may_be_unset, members_of
from wraft.core._values.kinds import HasFields, MappingType, Shape, kind_of
from wraft.core._values.structure import HELD_ONCE, SIMPLE, is_mutable, of_class
from wraft.core._wire.decoding import type_info

_MAX_DEPTH: Final = 100
"""Far below `MAX_NESTING`, so a plain value is neither too deep nor cyclic."""
_MAX_EXACT_FLOAT: Final = 2**53
_BATCH: Final = 1000
"""A column of this length stays in the processor's cache while each of its fields is checked."""
_MIN_COLUMN: Final = 8
"""Fewer objects, as in most arguments and results, are faster to check one by one."""

_NOT_PLAIN: Final = (bytearray, memoryview)
"""The scalars that are mutable, or may be a view of something mutable."""
_CONSTRAINTS: Final[dict[str, Callable[[Any, Any], object]]] = {
    "gt": gt,
    "ge": ge,
    "lt": lt,
    "le": le,
    "multiple_of": lambda value, factor: type(value) is type(factor) is int and not value % factor,
    "min_length": lambda value, length: len(value) >= length,
    "max_length": lambda value, length: len(value) <= length,
    "pattern": lambda value, pattern: re.search(pattern, value),
    "tz": lambda value, is_aware: (value.tzinfo is not None) == is_aware,
}


class _NotPlain(Exception):
    """Ends a check. So do the errors for a missing class, key or attribute, or a wrong length."""


_CHECK_ERRORS: Final = (_NotPlain, KeyError, AttributeError, ValueError, RecursionError)


class _Walk:
    """What the check of a whole State keeps track of."""

    __slots__ = ("hooked", "may_repeat", "meter", "seen")

    def __init__(self, meter: ProgressMeter) -> None:
        self.meter = meter
        self.seen: set[int] = set()
        self.may_repeat = False
        """Whether one reference may be followed twice, as that from a shared tuple to a list."""
        self.hooked: list[tuple[Any, list[object]]] = []
        """The outermost objects whose decoding runs the user's code, with their annotations."""

    def visit(self, values: list[object], *, mutable: bool) -> None:
        """Raise if a mutable object occurs twice. Most have one reference, and need no record."""
        if not self.may_repeat and max(map(getrefcount, values)) <= HELD_ONCE:
            return
        if not mutable:
            self.may_repeat = True
            return
        expected = len(self.seen) + len(values)
        self.seen.update(map(id, values))
        if len(self.seen) != expected:
            raise _NotPlain


_Check: TypeAlias = Callable[[list[Any], _Walk | None, int], None]
"""Takes values of one class, the walk if they are in a State, and their depth. Raises if in doubt.
"""
_Shape: TypeAlias = dict[type, _Check | None]
"""The classes that an annotation allows, each with what remains to be checked."""


def is_plain(value: object, kind: Any) -> bool:
    """Whether an argument or a result is sure to arrive unchanged, if it can be encoded at all."""
    shape = _shape_of(kind)
    try:
        if check := shape[type(value)]:
            check([value], None, 0)
    except _CHECK_ERRORS:
        return False
    return True


def doubtful_parts(state: Any, meter: ProgressMeter) -> list[tuple[Any, list[object]]] | None:
    """Return the objects that still need a round trip, in batches with their annotation.

    Return None if the whole State needs one: it is not plain, or holds a mutable object twice.
    """
    shape, walk = _shape_of(state.__class__), _Walk(meter)
    try:
        _check_column([state], shape, walk, 0)
    except _CHECK_ERRORS:
        return None
    return walk.hooked


@cache
def _shape_of(kind: Any) -> _Shape:
    return _Shapes().of(type_info(kind))


class _Shapes:
    """Builds the shapes within one type, which may contain itself."""

    def __init__(self) -> None:
        self._known: dict[int, _Shape] = {}

    def of(self, node: inspect.Type) -> _Shape:
        """Return the shape of a type. In a recursive type, it may be filled in only later."""
        if id(node) not in self._known:
            shape = self._known[id(node)] = {}
            members = members_of(node)
            if any(isinstance(member, inspect.AnyType) for member in members):
                shape.update(_ANY)  # msgspec then ignores the other members.
                return shape
            kinds = Counter[type]()
            for member in members:
                for kind, check in self._checks(member):
                    kinds[kind] += 1
                    # msgspec merges members of one class, and applies their constraints to both.
                    shape[kind] = _with_constraints(member, check) if kinds[kind] == 1 else _doubt
            if shape.keys() - {NoneType} == {float} and len(shape) == len(members):
                (member,) = (member for member in members if isinstance(member, inspect.FloatType))
                is_exact = _check_that(lambda value: abs(value) <= _MAX_EXACT_FLOAT)
                shape[int] = _with_constraints(member, is_exact)
        return self._known[id(node)]

    def _checks(self, node: inspect.Type) -> Iterable[tuple[type, _Check | None]]:
        if isinstance(node, HasFields):
            return self._record(node)
        kind = kind_of(node).cls
        if isinstance(node, MappingType):
            return [(kind, _check_mapping(kind, self.of(node.key_type), self.of(node.value_type)))]
        if isinstance(node, inspect.TupleType):
            return [(tuple, _check_tuple([self.of(item) for item in node.item_types]))]
        if isinstance(node, inspect.CollectionType):
            return [(kind, _check_items(kind, self.of(node.item_type)))]
        return _scalar_checks(node)

    def _record(self, node: HasFields) -> Iterator[tuple[type, _Check]]:
        kind: Any = get_origin(node.cls) or node.cls
        fields = {field.name: self.of(field.type) for field in node.fields}
        if isinstance(node, inspect.TypedDictType):
            yield (
                dict,
                _check_typed_dict(fields, {field.name for field in node.fields if field.required}),
            )
            return
        if is_mutable(kind) and kind.__hash__ not in (None, object.__hash__, Struct.__hash__):
            return  # Two items of a set may have become equal.
        if isinstance(node, inspect.StructType) and not is_array(node):
            for field in node.fields:
                if not field.required and may_be_unset(field):
                    fields[field.name] = {**fields[field.name], UnsetType: None}
        check = _check_fields(kind, fields)
        yield kind, _with_round_trip(node.cls, check) if _has_hooks(kind, node) else check


def _has_hooks(kind: Any, node: HasFields) -> bool:
    """Whether decoding this class may do more than to assign its fields."""
    if hasattr(kind, "__post_init__") or hasattr(kind, "__attrs_attrs__"):
        return True
    if isinstance(node, inspect.NamedTupleType):
        return tuple not in kind.__bases__
    if isinstance(node, inspect.DataclassType) and kind.__new__ is not object.__new__:
        return True
    if is_array(node) and kind.__struct_config__.omit_defaults:
        return True
    attributes = (type(getattr_static(kind, field.name, None)) for field in node.fields)
    return any(
        hasattr(attribute, "__get__") and attribute is not MemberDescriptorType
        for attribute in attributes
    )


def _scalar_checks(node: inspect.Type) -> Iterator[tuple[type, _Check | None]]:
    shape, cls, _ = kind_of(node)
    if shape is Shape.SCALAR and cls and cls not in _NOT_PLAIN:
        yield cls, _check_zone if cls in (datetime, time) else None
    elif isinstance(node, inspect.LiteralType):
        for kind in set(map(type, node.values)):
            yield (
                kind,
                _check_that({value for value in node.values if type(value) is kind}.__contains__),
            )
    elif isinstance(node, inspect.EnumType):
        # Otherwise it can have values that are not among its members, as a Flag does.
        is_closed = getattr_static(node.cls, "_missing_") is getattr_static(Enum, "_missing_")
        yield (
            node.cls,
            None if is_closed else _check_that(lambda member: node.cls(member.value) is member),
        )


def _check_column(values: Iterable[object], shape: _Shape, walk: _Walk | None, depth: int) -> None:
    if depth > _MAX_DEPTH:
        raise _NotPlain
    remaining = iter(values)
    while batch := [*islice(remaining, _BATCH)]:
        kinds = {*map(type, batch)}
        for kind in kinds:
            if check := shape[kind]:
                check(batch if len(kinds) == 1 else of_class(kind, batch), walk, depth + 1)
        if walk:
            walk.meter.add(len(batch))


def _doubt(_values: list[object], _walk: _Walk | None, _depth: int) -> None:
    raise _NotPlain


def _check_zone(values: list[datetime | time], _walk: _Walk | None, _depth: int) -> None:
    for value in values:
        if value.tzinfo is not UTC and value.tzinfo is not None:
            raise _NotPlain


def _check_that(holds: Callable[[Any], object]) -> _Check:
    def check(values: list[object], _walk: _Walk | None, _depth: int) -> None:
        if not all(map(holds, values)):
            raise _NotPlain

    return check


def _with_constraints(node: inspect.Type, inner: _Check | None) -> _Check | None:
    limits = [(holds, getattr(node, name, None)) for name, holds in _CONSTRAINTS.items()]
    limits = [(holds, limit) for holds, limit in limits if limit is not None]

    def check(values: list[object], walk: _Walk | None, depth: int) -> None:
        for holds, limit in limits:
            if not all(map(holds, values, repeat(limit))):
                raise _NotPlain
        if inner:
            inner(values, walk, depth)

    return check if limits else inner


def _with_round_trip(kind: Any, inner: _Check) -> _Check:
    def check(values: list[object], walk: _Walk | None, depth: int) -> None:
        if walk is None:
            raise _NotPlain
        start = len(walk.hooked)
        inner(values, walk, depth)
        walk.hooked[start:] = [(kind, values)]  # Their round trip covers those of their parts.

    return check


def _check_fields(kind: type, shapes: dict[str, _Shape]) -> _Check:
    fields = [(attrgetter(name), shape) for name, shape in shapes.items()]
    names = set(shapes)
    has_dict, mutable = bool(kind.__dictoffset__), is_mutable(kind)

    def check(values: list[object], walk: _Walk | None, depth: int) -> None:
        if depth > _MAX_DEPTH or (has_dict and not all(map(names.issuperset, map(vars, values)))):
            raise _NotPlain
        if walk:
            walk.visit(values, mutable=mutable)
            if has_dict and min(map(len, map(vars, values))) < len(names):
                walk.may_repeat = True  # A value may come from the class.
        if walk or len(values) >= _MIN_COLUMN:
            for get, shape in fields:
                _check_column(map(get, values), shape, walk, depth)
            return
        for value in values:
            for get, shape in fields:
                if inner := shape[type(get(value))]:
                    inner([get(value)], None, depth + 1)

    return check


def _check_typed_dict(shapes: dict[str, _Shape], required: set[str]) -> _Check:
    keys: _Shape = {str: _check_that(shapes.__contains__)}

    def check(values: list[Any], walk: _Walk | None, depth: int) -> None:
        if walk:
            walk.visit(values, mutable=True)
        _check_column(chain.from_iterable(values), keys, walk, depth)
        for name, shape in shapes.items():
            having = values if name in required else [value for value in values if name in value]
            _check_column(map(itemgetter(name), having), shape, walk, depth)

    return check


def _check_mapping(kind: Any, keys: _Shape, items: _Shape) -> _Check:
    mutable = is_mutable(kind)

    def check(values: list[Any], walk: _Walk | None, depth: int) -> None:
        if walk:
            walk.visit(values, mutable=mutable)
        _check_column(chain(*values), keys, walk, depth)
        _check_column(chain(*map(kind.values, values)), items, walk, depth)

    return check


def _check_items(kind: type, shape: _Shape) -> _Check:
    mutable = is_mutable(kind)

    def check(values: list[Any], walk: _Walk | None, depth: int) -> None:
        if walk:
            walk.visit(values, mutable=mutable)
        _check_column(chain(*values), shape, walk, depth)

    return check


def _check_tuple(shapes: list[_Shape]) -> _Check:
    def check(values: list[Any], walk: _Walk | None, depth: int) -> None:
        if walk:
            walk.visit(values, mutable=False)
        for column, shape in zip(zip(*values, strict=True), shapes, strict=True):
            _check_column(column, shape, walk, depth)

    return check


_ANY: Final[_Shape] = dict.fromkeys(SIMPLE)
"""What decodes to the same type without an annotation."""
_ANY[list] = _check_items(list, _ANY)
_ANY[dict] = _check_mapping(dict, _ANY, _ANY)
