"""Walks the types within an annotation."""

from collections.abc import Sequence
from functools import cache
from typing import Any, Final, get_origin

import msgspec
from msgspec import inspect
from msgspec.structs import astuple

from wraft.core._values.hints import require_supported
from wraft.core._values.kinds import HasFields
from wraft.core._wire.decoding import type_info

IMPORT_ADVICE: Final = (
    "define or import its types at the top level of the module, and not under TYPE_CHECKING"
)


@cache
def checked_type(hint: Any) -> inspect.Type:
    """Like `type_info`, for an author's annotation.

    :raises TypeError, NameError: it cannot be stored or sent
    """
    require_supported(hint)
    return type_info(hint)


@cache
def type_or_any(kind: Any) -> inspect.Type:
    """Like `checked_type`, but treat an annotation that msgspec does not support as `Any`."""
    try:
        return checked_type(kind)
    except TypeError, NameError:  # A State with its own `snapshot` may have any annotations.
        return inspect.AnyType()


def types_in(kind: Any) -> Sequence[inspect.Type]:
    """Return this type and all types within it, at any depth."""
    return _nodes_in(kind) if isinstance(kind, inspect.Type) else _types_in_annotation(kind)


@cache
def _types_in_annotation(kind: Any) -> Sequence[inspect.Type]:
    return _nodes_in(type_or_any(kind))


def _nodes_in(root: inspect.Type) -> Sequence[inspect.Type]:
    waiting = [root]
    found: dict[int, inspect.Type] = {}
    while waiting:
        node = waiting.pop()
        if id(node) not in found:
            found[id(node)] = node
            waiting += child_types(node)
    return list(found.values())


def child_types(node: inspect.Type) -> list[inspect.Type]:
    """Return the types directly within this one, such as those of its fields or items."""
    children = []
    for attribute in astuple(node):
        values = attribute if type(attribute) is tuple else (attribute,)
        for value in values:
            if isinstance(value, inspect.Field):
                children.append(value.type)
            elif isinstance(value, inspect.Type):
                children.append(value)
    return children


def members_of(kind: inspect.Type) -> list[inspect.Type]:
    """Return the members of a union, or else the type itself, without any metadata."""
    if isinstance(kind, inspect.Metadata):
        return members_of(kind.type)
    if isinstance(kind, inspect.UnionType):
        return [member for alternative in kind.types for member in members_of(alternative)]
    return [kind]


def may_be_unset(field: inspect.Field) -> bool:
    """`inspect` reports the default `UNSET`, which is never stored, as no default."""
    return field.default is field.default_factory is msgspec.NODEFAULT


def is_array(kind: HasFields) -> bool:
    """Whether the fields are stored in order, without names."""
    return isinstance(kind, inspect.NamedTupleType) or getattr(kind, "array_like", False)


def omits_defaults(kind: inspect.Type) -> bool:
    """Whether this is a Struct whose fields are not encoded while they have their defaults."""
    if not isinstance(kind, inspect.StructType):
        return False
    return bool((get_origin(kind.cls) or kind.cls).__struct_config__.omit_defaults)


def omitted_default(field: inspect.Field) -> Any:
    """Return the value that `omit_defaults` leaves out, or `NODEFAULT`."""
    return field.default_factory() if field.default_factory in (list, dict, set) else field.default


def is_pydantic(kind: type) -> bool:
    """Whether this class is a pydantic model."""
    return any(
        base.__name__ == "BaseModel" and base.__module__.startswith("pydantic.")
        for base in getattr(kind, "__mro__", ())
    )
