"""Decides which conversions a value may undergo when it is encoded and decoded.

Arguments, results and snapshots are compared with their decoded copies (`equality`), unless they
have `exact_types`. These rules are the exceptions that such a comparison allows.
"""

from collections import OrderedDict
from enum import Enum
from functools import cache
from typing import Any, Final, get_origin

from msgspec import inspect

from wraft.core._values.annotations import types_in
from wraft.core._values.equality import PARSED
from wraft.core._values.kinds import COLLECTIONS

_INTERCHANGEABLE: Final = (
    ({list, tuple}, (list, tuple, set, frozenset)),
    ({set, frozenset}, (set, frozenset)),
    ({bytes, bytearray, memoryview}, (bytes, bytearray, memoryview)),
    ({OrderedDict}, (dict,)),
)
_SIMPLE_TYPES: Final = (
    inspect.StrType
    | inspect.IntType
    | inspect.FloatType
    | inspect.BoolType
    | inspect.BytesType
    | inspect.NoneType
    | inspect.LiteralType
    | inspect.UnionType  # Its members are checked too.
)


class ValueChanged(ValueError):
    """A value would not survive being encoded and decoded. The message says what to do."""


def is_exact_number(kind: type, other: type) -> bool:
    """Whether this is an int for a float, the only conversion that a snapshot may make."""
    return kind is int and other is float


def is_harmless(kind: type, other: type) -> bool:
    """Whether an argument or a result may be converted to the type that its annotation names."""
    if kind in (str, int):
        return is_exact_number(kind, other) or issubclass(other, PARSED)
    if issubclass(kind, Enum):
        return other in (str, int, float) and issubclass(kind, int if other is float else other)
    return any(kind in given and other in taken for given, taken in _INTERCHANGEABLE)


def is_base_collection(kind: type, other: type) -> bool:
    """Whether a result only loses its subclass, as a `Counter` does that arrives as a dict."""
    return other in COLLECTIONS and issubclass(kind, other)


@cache
def is_flat(kind: Any, *, frozen: bool = False) -> bool:
    """Whether a type has only Structs and simple values, for which `==` tells the whole truth."""
    return all(
        _is_plain_struct(get_origin(part.cls) or part.cls, frozen=frozen)
        if isinstance(part, inspect.StructType)
        else isinstance(part, _SIMPLE_TYPES)
        for part in types_in(kind)
    )


def _is_plain_struct(kind: Any, *, frozen: bool) -> bool:
    config = kind.__struct_config__
    has_hooks = hasattr(kind, "__post_init__") or hasattr(kind.__eq__, "__code__")
    return config.eq and not config.dict and not has_hooks and (config.frozen or not frozen)


def has_any(kind: Any) -> bool:
    """Whether a part of this type accepts every value, and so converts none on purpose."""
    return any(isinstance(part, inspect.AnyType) for part in types_in(kind))
