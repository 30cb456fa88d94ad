"""Handles a State with a value that cannot be stored, such as None in a ``str`` field.

Python does not enforce annotations, and checking the whole state after each command would be too
slow. Such a value therefore stays until a command or ``migrate`` removes it. Meanwhile the log
holds the data, and these functions let it be exported and passed on to the next release.
"""

from collections.abc import Collection, Mapping
from contextlib import suppress
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from typing import Any, Final
from uuid import UUID

import msgspec
from msgspec import inspect
from msgspec.msgpack import encode

from wraft.core._state_machine.copying import field_names
from wraft.core._state_machine.stored import HasFields, fields_by_name
from wraft.core._wire.decoding import MsgpackDecoder

_NATIVE: Final = (bytes, bytearray, datetime)
"""The types that MessagePack has besides those of JSON."""
_ENCODE_ERRORS: Final = (TypeError, ValueError, OverflowError, AttributeError, RecursionError)
_decode_builtins: Final = MsgpackDecoder(Any).decode

_SCALARS: Final[dict[type, Any]] = {
    inspect.FloatType: float,
    inspect.ByteArrayType: bytearray,
    inspect.DateTimeType: datetime,
    inspect.DateType: date,
    inspect.TimeType: time,
    inspect.TimeDeltaType: timedelta,
    inspect.DecimalType: Decimal,
    inspect.UUIDType: UUID,
}
"""The types whose stored form needs converting."""
_COLLECTIONS: Final[dict[type, Any]] = {
    inspect.ListType: list,
    inspect.SetType: set,
    inspect.FrozenSetType: frozenset,
    inspect.VarTupleType: tuple,
}


def unencodable_field(state: Any, name: str) -> str:
    """Return ``name`` with the field that msgspec cannot encode, if there is one."""
    with suppress(TypeError):  # It has no fields.
        for field in field_names(type(state)):
            try:
                encode(getattr(state, field))
            except _ENCODE_ERRORS:
                return f"{name}.{field}"
    return name


def export_json(state: Any) -> bytes:
    """Encode a State's fields as JSON. Other keys and values become lists or strings.

    :raises TypeError, AttributeError, RecursionError: it has no fields, lacks one, or has a cycle
    """
    with suppress(*_ENCODE_ERRORS):
        return msgspec.json.encode(state)
    field_names(type(state))
    return msgspec.json.encode(_readable(to_stored(state)))


def _readable(value: Any) -> Any:
    with suppress(*_ENCODE_ERRORS):
        return msgspec.Raw(msgspec.json.encode(value))
    if isinstance(value, Mapping):
        return {_text(key): _readable(item) for key, item in value.items()}
    is_list = isinstance(value, Collection) and not isinstance(value, str)
    return list(map(_readable, value)) if is_list else _text(value)


def _text(value: object) -> str:
    return str(value).encode(errors="replace").decode()


def to_stored(state: Any) -> Any:
    """Return a State as ``migrate`` gets it. Values that cannot be encoded stay as they are."""
    unknown: set[type] = set()
    msgspec.to_builtins(state, builtin_types=_NATIVE, enc_hook=lambda one: unknown.add(type(one)))
    return _round_trip(msgspec.to_builtins(state, builtin_types=(*_NATIVE, *unknown)))


def _round_trip(value: Any) -> Any:
    with suppress(*_ENCODE_ERRORS, msgspec.DecodeError):
        return _decode_builtins(encode(value))
    if type(value) is dict:
        return {key: _round_trip(item) for key, item in value.items()}
    return list(map(_round_trip, value)) if type(value) in (list, tuple) else value


def from_stored(stored: Any, kind: inspect.Type) -> Any:
    """Like decoding, but a value that does not match its type stays as it is."""
    while isinstance(kind, inspect.Metadata):
        kind = kind.type
    if isinstance(kind, inspect.UnionType):
        if type(stored) is int and inspect.IntType in map(type, kind.types):
            return stored
        values = (from_stored(stored, one) for one in kind.types)
        return next((value for value in values if value is not stored), stored)
    if isinstance(stored, dict | list | tuple):
        return _container_from(stored, kind)
    scalar = kind.cls if isinstance(kind, inspect.EnumType) else _SCALARS.get(type(kind), Any)
    with suppress(*_ENCODE_ERRORS, msgspec.DecodeError):
        return stored if scalar is Any else MsgpackDecoder(scalar).decode(encode(stored))
    return stored


def _container_from(stored: Any, kind: inspect.Type) -> Any:
    if isinstance(kind, HasFields) and (values := fields_by_name(stored, kind)) is not None:
        present = [field for field in kind.fields if field.encode_name in values]
        return kind.cls(**{f.name: from_stored(values[f.encode_name], f.type) for f in present})
    if isinstance(stored, dict):
        if isinstance(kind, inspect.DictType):
            keys, items = kind.key_type, kind.value_type
            return {from_stored(k, keys): from_stored(v, items) for k, v in stored.items()}
    elif isinstance(kind, inspect.CollectionType):
        return _COLLECTIONS[type(kind)](from_stored(one, kind.item_type) for one in stored)
    elif isinstance(kind, inspect.TupleType) and len(stored) == len(kind.item_types):
        return tuple(map(from_stored, stored, kind.item_types))
    return stored
