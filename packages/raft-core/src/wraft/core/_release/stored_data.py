"""Refuses the declarations on stored data that promise more than a member can keep.

Python lets a command assign anything to any field, and a member looks at the whole State only when
it takes a snapshot. A rule that only decoding checks would therefore seem to hold in a small draft,
which is decoded after each command, and not in a real cluster.
"""

import ast
import dis
import inspect
import textwrap
from collections.abc import Iterator
from contextlib import suppress
from functools import cache
from types import (
    CodeType,
    FunctionType,
    GetSetDescriptorType,
    MemberDescriptorType,
)
from typing import Any, Final, NamedTuple

from wraft.core._commands import Problem
from wraft.core._protection.reachable import Author, is_code, names_in, walk
from wraft.core._release.syntax import is_logging
from wraft.core._values.hints import (
    UnsupportedHint,
    constraints_of,
    field_hints,
    parts_in,
    records_in,
)
from wraft.core._values.structure import is_frozen
from wraft.core.interfaces import SnapshotState

_CONSTRAINT: Final = (
    "has the constraint {}, which nothing checks when a command stores a value, so a real cluster "
    "would keep a wrong one. Annotate the field without Meta, and check the value in the command: "
    "`if ...: raise Refused(...)`. A command's own parameter may keep its Meta"
)
_VALIDATES: Final = (
    "validates the object only when it is created, so a real cluster would keep one that a command "
    "has made invalid. Move the check into the commands, and raise Refused there"
)
_OR_FREEZE: Final = (
    ". Or give {} frozen=True, and let commands replace its objects instead of changing them"
)
_CACHES: Final = (
    "is a {}, which can keep a result after the data has changed: use a plain @property or method"
)


class _Row(NamedTuple):
    field: int


_ATTRIBUTES: Final = (
    *(property, classmethod, MemberDescriptorType, GetSetDescriptorType),
    type(vars(_Row)["field"]),
)
"""The descriptors that remember nothing, besides those that are called like a function."""


def stored_data_problems(kind: type) -> Iterator[Problem]:
    """Yield the problems of the classes within a State's fields, and of the State's own."""
    if issubclass(kind, SnapshotState):
        return  # Its author decides what is stored.
    for record in records_in(kind):
        found = [*_constraints(record), *_caches(record)]
        if not is_frozen(record) and _validates(record, Author.of(kind)):
            remedy = "" if record is kind else _OR_FREEZE.format(record.__name__)
            found.append(("__post_init__", _VALIDATES + remedy))
        for name, message in found:
            yield Problem(record, name, f"{record.__name__}.{name} {message}", is_tolerated=True)


def _constraints(record: type) -> Iterator[tuple[str, str]]:
    for name, hint in field_hints(record).items():
        with suppress(UnsupportedHint):  # It is reported elsewhere.
            if found := [text for part in parts_in(hint) for text in constraints_of(part)]:
                yield name, _CONSTRAINT.format(f"Meta({', '.join(found)})")


def _caches(record: type) -> Iterator[tuple[str, str]]:
    for base in record.__mro__:
        for name, value in vars(base).items():
            if name.startswith("__") or base.__module__ == "builtins":
                continue
            inner = value.fget if type(value) is property else value
            # The cache of a method has the object as its key, which is safe if that cannot change.
            if type(inner) is type(cache(len)) and not is_frozen(record):
                yield name, _CACHES.format("cached function")
            elif _computes_attribute(value) and type(value) not in _ATTRIBUTES:
                yield name, _CACHES.format(type(value).__name__)


def _computes_attribute(value: object) -> bool:
    is_method = callable(value) or type(value).__name__.endswith("method")
    return hasattr(type(value), "__get__") and not is_method


def _validates(record: Any, author: Author) -> bool:
    """Whether `__post_init__` may do more than to compute fields."""
    if not isinstance(hook := getattr(record, "__post_init__", None), FunctionType):
        return hook is not None

    def enters(value: object) -> bool:
        if isinstance(value, FunctionType):
            return author.wrote(value.__module__)
        return is_code(value) and not isinstance(value, type)

    functions: list[object] = [hook]
    for found, _ in (pair for root in functions for pair in walk([root], enters)):
        if not isinstance(found, FunctionType):
            continue
        if _raises(found.__code__) or (found.__name__ == hook.__name__ and _has_check(found)):
            return True
        names = names_in(found.__code__)
        members = (
            vars(base)[name] for base in record.__mro__ for name in vars(base).keys() & names
        )
        functions += [member for member in members if enters(member) and member not in functions]
    return False


def _raises(code: CodeType) -> bool:
    inner = (constant for constant in code.co_consts if isinstance(constant, CodeType))
    operations = (instruction.opname for instruction in dis.get_instructions(code))
    return "RAISE_VARARGS" in operations or any(map(_raises, inner))


def _has_check(hook: FunctionType) -> bool:
    """Whether it calls something outside its object and ignores the result, as `UUID(self.id)`."""
    try:
        tree = ast.parse(textwrap.dedent(inspect.getsource(hook)))
    except OSError, SyntaxError:
        return True
    return any(
        isinstance(node, ast.Expr)
        and isinstance(node.value, ast.Call)
        and not (is_logging(node) or ast.unparse(node).startswith(("self.", "super()")))
        for node in ast.walk(tree)
    )
