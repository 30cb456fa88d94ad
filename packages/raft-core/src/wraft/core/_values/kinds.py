"""The closed table of the types that can be stored or sent.

Whatever walks an annotation or a value takes its classes from here. A State with a type that the
table lacks is refused, because a walker that skipped it would also skip the fields within it.
"""

import sys
from collections.abc import Mapping
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum, auto
from types import NoneType
from typing import Any, Final, NamedTuple, TypeAlias
from uuid import UUID

from msgspec import Raw, inspect
from msgspec.msgpack import Ext

MappingType: TypeAlias = inspect.DictType | inspect.FrozenDictType
SetType: TypeAlias = inspect.SetType | inspect.FrozenSetType
HasFields: TypeAlias = (
    inspect.StructType | inspect.DataclassType | inspect.TypedDictType | inspect.NamedTupleType
)


class Shape(Enum):
    """What the values of a type consist of."""

    SCALAR = auto()
    """Nothing: they have no parts."""
    ARRAY = auto()
    """Items, which are stored as an array."""
    MAPPING = auto()
    """Keys and values."""
    RECORD = auto()
    """Fields."""
    CHOICE = auto()
    """They have one of the types within it."""
    UNTYPED = auto()
    """Anything that can be encoded."""


class Kind(NamedTuple):
    """What WRaft knows about one of msgspec's kinds of type."""

    shape: Shape
    cls: Any = None
    """The class of its values, unless the annotation decides that."""
    example: Any = None
    """A value as JSON has it, unless that depends on the annotation."""


_FROZENDICT: Any = None
if sys.version_info >= (3, 15):
    _FROZENDICT = frozendict  # noqa: F821 - a builtin of that version

KINDS: Final[Mapping[type[inspect.Type], Kind]] = {
    inspect.NoneType: Kind(Shape.SCALAR, NoneType),
    inspect.BoolType: Kind(Shape.SCALAR, bool, example=True),
    inspect.IntType: Kind(Shape.SCALAR, int),
    inspect.FloatType: Kind(Shape.SCALAR, float),
    inspect.StrType: Kind(Shape.SCALAR, str),
    inspect.BytesType: Kind(Shape.SCALAR, bytes, "YQ=="),
    inspect.ByteArrayType: Kind(Shape.SCALAR, bytearray, "YQ=="),
    inspect.MemoryViewType: Kind(Shape.SCALAR, memoryview, "YQ=="),
    inspect.DateTimeType: Kind(Shape.SCALAR, datetime),
    inspect.DateType: Kind(Shape.SCALAR, date, "2000-01-01"),
    inspect.TimeType: Kind(Shape.SCALAR, time, "00:00:00"),
    inspect.TimeDeltaType: Kind(Shape.SCALAR, timedelta, "PT1S"),
    inspect.DecimalType: Kind(Shape.SCALAR, Decimal, "1.5"),
    inspect.UUIDType: Kind(Shape.SCALAR, UUID, "00000000-0000-0000-0000-000000000001"),
    inspect.EnumType: Kind(Shape.SCALAR),
    inspect.LiteralType: Kind(Shape.SCALAR),
    inspect.ListType: Kind(Shape.ARRAY, list),
    inspect.VarTupleType: Kind(Shape.ARRAY, tuple),
    inspect.TupleType: Kind(Shape.ARRAY, tuple),
    inspect.SetType: Kind(Shape.ARRAY, set),
    inspect.FrozenSetType: Kind(Shape.ARRAY, frozenset),
    inspect.DictType: Kind(Shape.MAPPING, dict),
    inspect.FrozenDictType: Kind(Shape.MAPPING, _FROZENDICT),
    inspect.StructType: Kind(Shape.RECORD),
    inspect.DataclassType: Kind(Shape.RECORD),
    inspect.TypedDictType: Kind(Shape.RECORD),
    inspect.NamedTupleType: Kind(Shape.RECORD),
    inspect.UnionType: Kind(Shape.CHOICE),
    inspect.Metadata: Kind(Shape.CHOICE),
    inspect.AnyType: Kind(Shape.UNTYPED),
    inspect.RawType: Kind(Shape.UNTYPED, Raw),
    inspect.ExtType: Kind(Shape.UNTYPED, Ext),
    inspect.CustomType: Kind(Shape.UNTYPED),  # Only `object`; any other class is refused.
}


def kind_of(node: inspect.Type) -> Kind:
    """Return the row for a type.

    :raises TypeError: the table lacks it
    """
    if type(node) not in KINDS:
        raise TypeError(f"this version of WRaft does not know msgspec's {type(node).__name__}")
    return KINDS[type(node)]


def classes_of(shape: Shape) -> tuple[Any, ...]:
    """Return the classes whose values have this shape, apart from the author's own."""
    return tuple({kind.cls: None for kind in KINDS.values() if kind.shape is shape and kind.cls})


ARRAYS: Final = classes_of(Shape.ARRAY)
MAPPINGS: Final = classes_of(Shape.MAPPING)
COLLECTIONS: Final = (*MAPPINGS, *ARRAYS)
