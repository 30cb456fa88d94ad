"""What a State's values consist of, for all code that compares, copies or searches them.

The *parts* of a value are the keys and values of a mapping, the items of an array or a set, or the
fields of a Struct, a dataclass or an attrs class. Large States are processed in *columns*: the same
part of many values of one class, which leaves most of the work to C.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import fields, is_dataclass
from enum import Enum
from functools import cache
from itertools import chain, islice
from operator import attrgetter
from sys import getrefcount
from types import NoneType
from typing import Any, Final

from msgspec import Struct
from msgspec.structs import force_setattr

from wraft.core._values.kinds import ARRAYS, MAPPINGS
from wraft.core.interfaces import SnapshotState

SIMPLE: Final[frozenset[type]] = frozenset({str, int, float, bool, bytes, NoneType})
"""The classes without parts that are decoded as themselves, even without an annotation."""

HELD_ONCE: Final = max(map(getrefcount, [object()])) + 1
"""The reference count of an object that only its parent and the list of a search hold."""


def columns_of(
    kind: type,
    values: Sequence[Any],
    *,
    names: Callable[[Any], Iterable[str]] | None = None,
    hashed: bool = True,
) -> list[Iterable[Any]]:
    """Return the parts of values of one class. The columns are lazy, so they hold no references.

    Iterating over the column of a field raises `AttributeError` if that field was deleted.

    :param names: selects the fields of a class; defaults to all of them
    :param hashed: whether to include the keys of dicts and the items of sets
    """
    if issubclass(kind, MAPPINGS):
        base = next(base for base in MAPPINGS if issubclass(kind, base))
        items = chain.from_iterable(map(base.values, values))
        return [chain.from_iterable(values), items] if hashed else [items]
    if issubclass(kind, ARRAYS if hashed else (list, tuple)):
        return [chain.from_iterable(values)]
    if has_fields(kind):
        return [map(attrgetter(name), values) for name in (names or field_names)(kind)]
    return []


def parts_of(value: object) -> list[Any]:
    """Return the parts of a single value, without any fields that were deleted."""
    parts: list[Any] = []
    for column in columns_of(type(value), [value]):
        try:
            parts += column
        except AttributeError:
            continue
    return parts


def of_class(kind: type, values: Iterable[Any]) -> list[Any]:
    """Return the values that have exactly this class."""
    return [value for value in values if type(value) is kind]


def slices(column: Iterable[Any], size: int) -> Iterator[list[Any]]:
    """Split a column into lists of at most `size` values."""
    rest = iter(column)
    while part := list(islice(rest, size)):
        yield part


def has_fields(kind: type) -> bool:
    """Whether `field_names` accepts this class."""
    return issubclass(kind, Struct) or is_dataclass(kind) or hasattr(kind, "__attrs_attrs__")


def field_names(kind: Any) -> tuple[str, ...]:
    """Return the fields of a Struct, a dataclass or an attrs class, or raise TypeError."""
    if issubclass(kind, Struct):
        return tuple(kind.__struct_fields__)
    return tuple(field.name for field in getattr(kind, "__attrs_attrs__", None) or fields(kind))


def field_setter(kind: type) -> Callable[[Any, str, Any], None]:
    """Return a `setattr` that also works if the class is frozen."""
    return force_setattr if issubclass(kind, Struct) else object.__setattr__


def has_only_fields(kind: Any, items: list[Any]) -> bool:
    """Whether these are Structs or dataclasses without any other attributes."""
    names = _fields_of_record(kind)
    if names is None:
        return False
    return not kind.__dictoffset__ or names.issuperset(chain.from_iterable(map(vars, items)))


@cache
def _fields_of_record(kind: Any) -> frozenset[str] | None:
    if not has_fields(kind) or issubclass(kind, SnapshotState):
        return None
    return frozenset(field_names(kind))


@cache
def is_atomic(kind: type) -> bool:
    """Whether values of this type are immutable and have no parts, so that copies share them."""
    is_standard = kind.__module__ in {"datetime", "decimal", "uuid"}
    is_sentinel = kind is object
    return kind in SIMPLE or is_sentinel or is_standard or issubclass(kind, Enum)


def is_mutable(kind: Any) -> bool:
    """Whether it matters if an object of this class is stored in two places."""
    if kind in SIMPLE or issubclass(kind, Enum | tuple | frozenset):
        return False
    if issubclass(kind, Struct) or hasattr(kind, "__dataclass_params__"):
        return bool(field_names(kind)) and not is_frozen(kind)
    return kind.__hash__ is None or is_ordinary_class(kind)


def is_frozen(kind: Any) -> bool:
    """Whether this is a Struct, a dataclass or a named tuple whose fields cannot be assigned."""
    options = getattr(kind, "__struct_config__", None) or getattr(
        kind, "__dataclass_params__", None
    )
    return bool(options.frozen) if options else issubclass(kind, tuple)


def is_hashable(value: object) -> bool:
    """Whether a value is immutable throughout, as far as Python can tell."""
    with suppress(Exception):  # The user's code.
        return hash(value) is not None
    return False


def is_ordinary_class(kind: Any) -> bool:
    """Whether this class keeps its data in attributes, and `==` compares only identity."""
    return kind.__eq__ is object.__eq__ and bool(kind.__dictoffset__) and not issubclass(kind, Enum)
