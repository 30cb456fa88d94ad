"""Makes up data from types, so that a release can be checked without any real data."""

import re
from collections.abc import Iterator
from typing import Any

import msgspec
from msgspec import inspect, msgpack

from wraft.core._values.annotations import is_array, may_be_unset, omits_defaults
from wraft.core._values.kinds import HasFields, MappingType, kind_of
from wraft.core._values.schema import as_key, decode_builtins
from wraft.core.interfaces import SnapshotState


def example_commands(kind: Any) -> Iterator[tuple[Any, bool]]:
    """Yield made-up commands as the log has them, with and without their optional arguments."""
    info = inspect.type_info(kind)
    for part in info.types if isinstance(info, inspect.UnionType) else (info,):
        optional = set()
        if isinstance(part, inspect.StructType) and omits_defaults(part):
            optional = {field.encode_name for field in part.fields if not field.required}
        for example in examples_of(part):
            data, is_valid = encode_example(example, kind)
            command = decode_builtins(data)
            if optional and isinstance(command, dict):
                yield example | command, is_valid  # A made-up value may equal the default.
                command = {
                    name: argument for name, argument in command.items() if name not in optional
                }
            yield command, is_valid


def example_states(empty: Any) -> Iterator[tuple[bytes, bool]]:
    """Yield the empty state and then made-up ones, as `encode_example` returns them."""
    if isinstance(empty, SnapshotState):
        yield empty.snapshot(), True
        return
    yield msgpack.encode(empty), True
    yield from (
        encode_example(example, type(empty))
        for example in examples_of(inspect.type_info(type(empty)))
    )


def encode_example(example: Any, kind: Any) -> tuple[bytes, bool]:
    """Return an example as it would be stored, and whether its own type accepts its values."""
    try:
        return msgpack.encode(msgspec.convert(example, kind, str_keys=True)), True
    except Exception:  # noqa: BLE001 - the app's `__post_init__` may raise anything
        return msgpack.encode(example), False


def examples_of(kind: inspect.Type, above: tuple[type, ...] = ()) -> list[Any]:
    """Return values of this type as JSON has them, with each field and each part of a union.

    :param above: the enclosing classes, used to stop at recursive types
    """
    match kind:
        case inspect.Metadata():
            return examples_of(kind.type, above)
        case inspect.UnionType():
            return [example for part in kind.types for example in examples_of(part, above)]
        case inspect.CollectionType():
            length = kind.min_length or 1
            return [[example] * length for example in examples_of(kind.item_type, above)] or [[]]
        case inspect.TupleType():
            return _rows([examples_of(part, above) for part in kind.item_types])
    if isinstance(kind, MappingType):
        rows = _rows([examples_of(kind.key_type, above), examples_of(kind.value_type, above)])
        return [{_example_key(key): value} for key, value in rows] or [{}]
    if isinstance(kind, HasFields):
        return [] if kind.cls in above else _objects(kind, (*above, kind.cls))
    return _scalars(kind)


def _example_key(example: Any) -> Any:
    return as_key(example) if isinstance(example, dict | list) else str(example)


def _objects(kind: HasFields, above: tuple[type, ...]) -> list[Any]:
    names = [field.encode_name for field in kind.fields]
    columns = [examples_of(field.type, above) for field in kind.fields]
    if isinstance(kind, inspect.StructType) and kind.tag_field is not None:
        names = [kind.tag_field, *names]
        columns = [[kind.tag], *columns]
    rows = _rows(columns)
    if is_array(kind):
        return rows
    objects = [dict(zip(names, row, strict=True)) for row in rows]
    unset = {f.encode_name for f in kind.fields if not f.required and may_be_unset(f)}
    if unset and objects:
        objects.append({name: value for name, value in objects[0].items() if name not in unset})
    return objects


def _rows(columns: list[list[Any]]) -> list[list[Any]]:
    """Return the fewest rows that have each value of each column."""
    count = max(map(len, columns), default=1) if all(columns) else 0
    return [[column[row % len(column)] for column in columns] for row in range(count)]


def _scalars(kind: inspect.Type) -> list[Any]:
    match kind:
        case inspect.LiteralType():
            return list(kind.values)
        case inspect.EnumType():
            return [member.value for member in kind.cls]
        case inspect.IntType() | inspect.FloatType():
            usual = 1 if isinstance(kind, inspect.IntType) else 1.5
            limits = (kind.ge, kind.le, None if kind.gt is None else kind.gt + usual)
            return [next((limit for limit in limits if limit is not None), usual)]
        case inspect.StrType():
            texts = [letter * (kind.min_length or 1) for letter in "a1A"]
            return [next((text for text in texts if re.search(kind.pattern or "", text)), texts[0])]
        case inspect.DateTimeType():
            return ["2000-01-01T00:00:00" + ("" if kind.tz is False else "Z")]
    return [kind_of(kind).example]
