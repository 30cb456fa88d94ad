"""Finds the classes that the values within a State can have."""

from collections import defaultdict
from enum import Enum
from functools import cache
from types import (
    FunctionType,
)
from typing import Any

from wraft.core._commands.methods import QueryMethod, commands_of
from wraft.core._protection.reachable import Author, is_code, names_in, walk
from wraft.core._release.read_only import harmless
from wraft.core._values.annotations import type_or_any, types_in
from wraft.core._values.hints import field_hints, records_in
from wraft.core._values.kinds import HasFields, Shape, kind_of
from wraft.core.interfaces import SnapshotState


@cache
def stored_classes(kind: type) -> list[type] | None:
    """Return the classes that the values within a State may have, or None if that is unknown.

    Nothing keeps a command from breaking an annotation, so these include all that commands can
    create of the author's, and `defaultdict`, which even a lookup modifies.
    """
    root = type_or_any(kind)
    if not isinstance(root, HasFields):
        return None
    if issubclass(kind, SnapshotState) and (
        kind.__dictoffset__ or any(kind_of(node).shape is Shape.UNTYPED for node in types_in(kind))
    ):
        return None
    author = Author.of(kind)
    classes = [cls for hint in field_hints(kind).values() for cls in classes_in(hint)]

    def enters(value: object) -> bool:
        if isinstance(value, type | FunctionType):
            return value is defaultdict or (author.wrote(value.__module__) and value is not kind)
        return is_code(value) or type(value) in harmless.CONTAINERS

    helpers = [value for base in kind.__mro__ for value in vars(base).values()]
    writers = [value for value in helpers if not isinstance(value, QueryMethod)]
    roots = [*writers, *commands_of(kind).values()]
    for value, _ in walk(roots, enters):
        if isinstance(value, type) and not issubclass(value, BaseException):
            classes.append(value)
        elif isinstance(value, FunctionType) and "defaultdict" in names_in(value.__code__):
            classes.append(defaultdict)
    return list(dict.fromkeys(classes))


def classes_in(hint: Any) -> list[type]:
    """Return the enums and the classes with fields in an annotation."""
    enums = (getattr(node, "cls", None) for node in types_in(hint))
    return [
        *records_in(hint),
        *(cls for cls in enums if isinstance(cls, type) and issubclass(cls, Enum)),
    ]
