"""Reads annotations as their author wrote them, without msgspec.

msgspec stops at the first mistake, does not say where it is, and crashes on two kinds. So an
author's annotation comes here first. `annotations` walks those that have passed.
"""

import sys
from annotationlib import Format, ForwardRef, get_annotations
from collections.abc import Iterator, Mapping
from dataclasses import MISSING, fields, is_dataclass
from functools import cache
from inspect import unwrap
from types import SimpleNamespace
from typing import (
    Annotated,
    Any,
    Final,
    Literal,
    NewType,
    TypeAliasType,
    TypeVar,
    Union,
    get_args,
    get_origin,
    get_type_hints,
    is_typeddict,
)

from msgspec import NODEFAULT, Meta, Struct

from wraft.core._values.structure import has_fields

_CONSTRAINTS: Final = (
    *("gt", "ge", "lt", "le", "multiple_of"),
    *("pattern", "min_length", "max_length", "tz"),
)
_MAX_REPEATS: Final = 8
"""Of a generic alias within itself, because `Pair[Pair[int]]` is not recursive."""


class UnsupportedHint(TypeError):
    """An annotation would crash msgspec. The message says what to write instead."""


def field_hints(record: type) -> dict[str, Any]:
    """Return the annotation of each field, or the `NameError` from resolving it."""
    return dict(_field_hints(record))


@cache
def _field_hints(record: type) -> dict[str, Any]:
    hints: dict[str, Any] = {}
    for base in reversed(record.__mro__):
        module = getattr(sys.modules.get(base.__module__), "__dict__", {})
        for name, annotation in get_annotations(base, format=Format.FORWARDREF).items():
            hints[name] = _resolve(annotation, module, classes_in(base))
    return {name: hint for name, hint in hints.items() if "ClassVar" not in str(hint)}


def parameter_hints(function: Any, names: Mapping[str, Any] | None = None) -> dict[str, Any]:
    """Like `field_hints`, for a function's parameters and for "return".

    :param names: what the annotations can name besides the function's globals
    """
    function = unwrap(function)
    parameters = getattr(function, "__type_params__", ())
    local = {**(names or {}), **{parameter.__name__: parameter for parameter in parameters}}
    return {
        name: _resolve(annotation, getattr(function, "__globals__", {}), local)
        for name, annotation in get_annotations(function, format=Format.FORWARDREF).items()
    }


def _resolve(annotation: Any, module: dict[str, Any], names: Mapping[str, Any]) -> Any:
    """One at a time, so that a name which only type checkers import spoils no other annotation."""
    if isinstance(annotation, str):
        annotation = ForwardRef(annotation, is_class=True)
    try:
        alone = SimpleNamespace(__annotations__={"": annotation})
        return get_type_hints(alone, module, names, include_extras=True)[""]
    except NameError as error:
        return error.with_traceback(None)


def field_defaults(record: Any) -> dict[str, tuple[Any, Any]]:
    """Return the default and the factory of each optional field. One of them is `NODEFAULT`."""
    if is_dataclass(record):
        pairs = {field.name: (field.default, field.default_factory) for field in fields(record)}
        return {
            name: (NODEFAULT, factory) if default is MISSING else (default, NODEFAULT)
            for name, (default, factory) in pairs.items()
            if not default is factory is MISSING
        }
    if issubclass(record, Struct):
        given = zip(record.__struct_fields__[::-1], record.__struct_defaults__[::-1], strict=False)
        return {
            name: (NODEFAULT, value.factory) if _is_factory(value) else (value, NODEFAULT)
            for name, value in reversed(list(given))
            if value is not NODEFAULT
        }
    defaults = getattr(record, "_field_defaults", {})
    return {name: (value, NODEFAULT) for name, value in defaults.items()}


def _is_factory(default: object) -> bool:
    return type(default).__module__.startswith("msgspec") and hasattr(default, "factory")


def classes_in(owner: type) -> dict[str, Any]:
    """Return what a class's annotations can name besides globals: it, and the classes within it."""
    nested = {name: value for name, value in vars(owner).items() if isinstance(value, type)}
    parameters = {
        parameter.__name__: parameter for parameter in getattr(owner, "__type_params__", ())
    }
    return {owner.__name__: owner, **nested, **parameters}


def parts_in(hint: Any, aliases: tuple[object, ...] = ()) -> Iterator[Any]:
    """Yield an annotation and those within it, but not those of a record's fields.

    :raises UnsupportedHint: an alias contains itself
    """
    yield hint
    if isinstance(alias := get_origin(hint) or hint, TypeAliasType):
        if aliases.count(alias) > (_MAX_REPEATS if get_args(hint) else 0):
            raise _recursive(alias)
        aliases = (*aliases, alias)
    for part in _direct_parts(hint):
        yield from parts_in(part, aliases)


def _direct_parts(hint: Any) -> tuple[Any, ...]:
    origin = get_origin(hint)
    if isinstance(alias := origin or hint, TypeAliasType):
        try:
            value = alias.__value__
        except NameError:
            return ()  # msgspec raises it again.
        return (value[get_args(hint)] if origin and hasattr(value, "__getitem__") else value,)
    if isinstance(hint, NewType):
        return (hint.__supertype__,)
    if isinstance(hint, TypeVar):
        return (hint.__bound__,)
    if origin is Literal:
        return ()
    return get_args(hint)[:1] if origin is Annotated else get_args(hint)


def _recursive(alias: TypeAliasType) -> UnsupportedHint:
    name = alias.__name__
    arguments = " and use it without [...]" if alias.__type_params__ else ""
    return UnsupportedHint(
        f"the alias {name} contains itself. Write `type {name} = Any`{arguments}, which allows all "
        f"of JSON's values. For a tree, use a Struct, with a field such as `children: list[{name}]`"
    )


def records_in(hint: Any) -> list[type]:
    """Return the classes with fields in an annotation, at any depth."""
    records: list[type] = []
    hints = [hint]
    for annotation in hints:
        try:
            for part in parts_in(annotation):
                kind = get_origin(part) or part
                if isinstance(kind, type) and kind not in records and _is_record(kind):
                    records.append(kind)
                    hints += field_hints(kind).values()
        except UnsupportedHint:
            continue  # It is reported for its own field.
    return records


def _is_record(kind: type) -> bool:
    return has_fields(kind) or is_typeddict(kind) or hasattr(kind, "_fields")


def alternatives_of(hint: Any) -> list[Any]:
    """Return the members of a union, or else the annotation, without aliases and metadata."""
    origin = get_origin(hint)
    is_wrapper = isinstance(origin or hint, TypeAliasType | NewType | TypeVar)
    if is_wrapper or origin in (Union, Annotated):
        return [member for part in _direct_parts(hint) for member in alternatives_of(part)]
    return [hint]


def constraints_of(hint: Any) -> list[str]:
    """Return the constraints in this annotation's own `Meta`, such as "ge=0"."""
    metadata = get_args(hint)[1:] if get_origin(hint) is Annotated else ()
    return [
        f"{name}={value!r}"
        for meta in metadata
        if isinstance(meta, Meta)
        for name in _CONSTRAINTS
        if (value := getattr(meta, name)) is not None
    ]


def require_supported(hint: Any) -> None:
    """Check that msgspec survives an annotation, and those of the fields within it.

    :raises UnsupportedHint: it would not
    """
    inner = (field for record in records_in(hint) for field in field_hints(record).values())
    for annotation in hint, *inner:
        for part in list(parts_in(annotation)):
            if _has_tuple_and_constraint(part):
                raise UnsupportedHint(
                    "msgspec crashes on a union of a fixed-length tuple and a type with Meta. "
                    "Remove the Meta and check the value in the command, or use a NamedTuple"
                )


def _has_tuple_and_constraint(hint: Any) -> bool:
    """Msgspec 0.22 and 0.23 crash when the garbage collector visits the decoder of such a union."""
    if get_origin(hint) is not Union or not _is_constrained(hint):
        return False
    return any(
        get_origin(member) is tuple and ... not in get_args(member)
        for member in alternatives_of(hint)
    )


def _is_constrained(hint: Any) -> bool:
    if alternatives_of(hint) == [hint]:
        return False
    return bool(constraints_of(hint)) or any(map(_is_constrained, _direct_parts(hint)))
