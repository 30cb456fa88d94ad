"""Handles a State with a value that cannot be stored, such as None in a `str` field.

Python does not enforce annotations, and checking the whole state after each command would be too
slow. Such a value therefore stays until a command or `migrate` removes it. Meanwhile the log
holds the data, and these functions let it be measured, exported and passed on to the next release.
"""

from collections.abc import Callable, Collection, Iterable, Mapping
from contextlib import suppress
from itertools import repeat
from typing import Any, Final, get_origin

import msgspec
from msgspec import UNSET, inspect

from wraft.core._values.annotations import is_array, members_of
from wraft.core._values.coercions import ValueChanged
from wraft.core._values.cycles import encode, require_acyclic
from wraft.core._values.equality import difference
from wraft.core._values.kinds import ARRAYS, MAPPINGS, HasFields, MappingType, Shape, kind_of
from wraft.core._values.schema import StoredKey, as_key, fields_by_name
from wraft.core._values.structure import SIMPLE, field_names, is_mutable, parts_of
from wraft.core._wire.decoding import MsgpackDecoder

ENCODE_ERRORS: Final = (TypeError, ValueError, OverflowError, AttributeError, RecursionError)
_decode_builtins: Final = MsgpackDecoder(Any).decode


def unencodable_field(state: Any, name: str) -> str:
    """Return `name` with the field that msgspec cannot encode, if there is one."""
    with suppress(TypeError):  # It has no fields.
        for field in field_names(type(state)):
            try:
                encode(getattr(state, field))
            except ENCODE_ERRORS:
                return f"{name}.{field}"
    return name


def encoded_size(value: object) -> int:
    """Return the length of a value's encoding, leaving out only what cannot be encoded."""
    size, waiting, broken = 0, [value], set[int]()
    while waiting:
        part = waiting.pop()
        if id(part) in broken:  # It contains itself.
            continue
        try:
            size += len(encode(part))
        except ENCODE_ERRORS:
            broken.add(id(part))
            size += len(part) if isinstance(part, str) else 0
            waiting += parts_of(part)
    return size


def export_json(state: Any, to_json: Callable[[Any], bytes] = msgspec.json.encode) -> bytes:
    """Encode a State's fields as JSON. Other keys and values become lists or strings.

    :raises TypeError, AttributeError, RecursionError: it has no fields, lacks one, or has a cycle
    """
    require_acyclic(state)
    with suppress(*ENCODE_ERRORS):
        return to_json(state)
    field_names(type(state))
    stored = to_stored(state, inspect.type_info(type(state)), Origins())
    return msgspec.json.encode(_readable(stored, to_json))


def _readable(value: Any, to_json: Callable[[Any], bytes]) -> Any:
    with suppress(*ENCODE_ERRORS):
        return msgspec.Raw(to_json(value))
    if isinstance(value, Mapping):
        return {_text(key): _readable(item, to_json) for key, item in value.items()}
    is_list = isinstance(value, Collection) and not isinstance(value, str)
    return [_readable(item, to_json) for item in value] if is_list else _text(value)


def _text(value: object) -> str:
    return str(value).encode(errors="replace").decode()


class Origins:
    """Keeps an object that a State holds in two places one object, across a migration.

    `migrate` gets a separate value for each place, so that editing both converts neither twice.
    They become one again unless it has replaced one of them, or has made them differ.
    """

    def __init__(self) -> None:
        self._origins: dict[int, tuple[int, object]] = {}
        """By the id of a stored value: the id of its object, and itself, to keep that id unique."""
        self._restored: dict[int, object] = {}

    def note(self, value: object, stored: object) -> None:
        """Note that `value` was converted to `stored`."""
        if stored is not value and is_mutable(type(value)):
            self._origins[id(stored)] = id(value), stored

    def rejoin(self, stored: object, value: object) -> object:
        """Return `value`, or an equal one that was already restored from the same object."""
        if id(stored) not in self._origins:
            return value
        first = self._restored.setdefault(self._origins[id(stored)][0], value)
        return value if first is value or difference(first, value, "") else first


def to_stored(value: Any, kind: inspect.Type, origins: Origins) -> Any:
    """Return a value as `migrate` gets it. Parts that break their annotation are unchanged."""
    stored = _to_stored(value, kind, origins)
    origins.note(value, stored)
    return stored


def _to_stored(value: Any, kind: inspect.Type, origins: Origins) -> Any:
    for member in members_of(kind):
        if isinstance(member, HasFields) and type(value) is _class_of(member):
            return _fields_to_stored(value, member, origins)
        if isinstance(member, MappingType) and type(value) in MAPPINGS:
            keys = [as_key(to_stored(key, member.key_type, origins)) for key in value]
            items = [to_stored(item, member.value_type, origins) for item in value.values()]
            return _with_keys(value, keys, items)
        if type(value) in ARRAYS and (kinds := _item_types(value, member)) is not None:
            return list(map(to_stored, value, kinds, repeat(origins)))
        if type(value) is _scalar_of(member):
            with suppress(*ENCODE_ERRORS):
                if not difference(value, MsgpackDecoder(type(value)).decode(encode(value)), ""):
                    return _decode_builtins(encode(value))
    return value


def _fields_to_stored(value: Any, kind: HasFields, origins: Origins) -> Any:
    tag = getattr(kind, "tag", None)
    stored = {} if tag is None else {getattr(kind, "tag_field", None): tag}
    for field in kind.fields:
        item = value.get(field.name, UNSET) if type(value) is dict else getattr(value, field.name)
        if item is not UNSET:
            stored[field.encode_name] = to_stored(item, field.type, origins)
    return list(stored.values()) if is_array(kind) else stored


def from_stored(stored: Any, kind: inspect.Type, origins: Origins) -> Any:
    """The inverse of `to_stored`. Exceptions from `__post_init__` propagate."""
    return origins.rejoin(stored, _from_stored(stored, kind, origins))


def _from_stored(stored: Any, kind: inspect.Type, origins: Origins) -> Any:
    members = members_of(kind)
    for member in members:
        if isinstance(member, HasFields) and (values := _stored_fields(stored, member)) is not None:
            return _fields_from_stored(values, member, origins)
        if isinstance(member, MappingType) and type(stored) in MAPPINGS:
            keys = [from_stored(key, member.key_type, origins) for key in stored]
            items = [from_stored(item, member.value_type, origins) for item in stored.values()]
            return kind_of(member).cls(_with_keys(stored, keys, items))
        if type(stored) in ARRAYS and (kinds := _item_types(stored, member)) is not None:
            return kind_of(member).cls(map(from_stored, stored, kinds, repeat(origins)))
    if type(stored) is int and inspect.IntType in map(type, members):
        return stored
    for scalar in filter(None, map(_scalar_of, members)):
        if (
            type(stored) in (str, int, bytes)
            or type(stored).__name__ == scalar.__name__ != "datetime"
        ):
            with suppress(*ENCODE_ERRORS):
                return MsgpackDecoder(scalar).decode(encode(stored))
    return stored


def _stored_fields(stored: Any, kind: HasFields) -> dict[str, Any] | None:
    if type(stored) in (dict, StoredKey, list, tuple):
        return fields_by_name(stored, kind)
    if type(stored).__name__ != _class_of(kind).__name__:
        return None
    # An object of an earlier release, which was inside a value that did not match its type.
    return {f.encode_name: getattr(stored, f.name) for f in kind.fields if hasattr(stored, f.name)}


def _fields_from_stored(stored: dict[str, Any], kind: HasFields, origins: Origins) -> Any:
    present = [field for field in kind.fields if field.encode_name in stored]
    values = {
        field.name: from_stored(stored[field.encode_name], field.type, origins) for field in present
    }
    made = _class_of(kind)(**values)
    if not hasattr(made, "__post_init__"):
        return made
    for name, value in values.items():
        if difference(value, getattr(made, name), ""):
            owner = type(made).__name__
            raise ValueChanged(
                f"{owner}.__post_init__ changes the stored {name}: let it only validate"
            )
    return made


def _class_of(kind: HasFields) -> Any:
    return dict if isinstance(kind, inspect.TypedDictType) else get_origin(kind.cls) or kind.cls


def _scalar_of(kind: inspect.Type) -> Any:
    """Return the class of a scalar whose stored form needs converting, or None."""
    shape, cls, _ = kind_of(kind)
    if isinstance(kind, inspect.EnumType):
        return kind.cls
    return cls if shape is Shape.SCALAR and (cls is float or cls not in SIMPLE) else None


def _with_keys(original: dict[Any, Any], keys: list[Any], items: list[Any]) -> dict[Any, Any]:
    """Use the converted keys, unless two have become equal, as a date and its text do."""
    converted = dict(zip(keys, items, strict=True))
    if len(converted) == len(original):
        return converted
    return dict(zip(original, items, strict=True))


def _item_types(items: Collection[Any], kind: inspect.Type) -> Iterable[inspect.Type] | None:
    if isinstance(kind, inspect.TupleType) and len(items) == len(kind.item_types):
        return kind.item_types
    return repeat(kind.item_type) if isinstance(kind, inspect.CollectionType) else None
