"""Describes what is wrong with a State's class: where it is, and the simplest remedy."""

import ast
import sys
from collections.abc import Iterable, Iterator
from contextlib import suppress
from inspect import getsourcefile, getsourcelines
from typing import Any, Final, NamedTuple, Self, Union, get_origin

from msgspec import inspect

from wraft.core._values.annotations import (
    IMPORT_ADVICE,
    checked_type,
    child_types,
    is_pydantic,
    types_in,
)
from wraft.core._values.hints import (
    UnsupportedHint,
    alternatives_of,
    field_hints,
    parts_in,
    records_in,
)
from wraft.core._values.kinds import HasFields, kind_of
from wraft.core._values.structure import has_fields, is_frozen
from wraft.core._wire.decoding import type_info
from wraft.core.errors import InvalidState

_REPLACEMENTS: Final = {
    "deque": "use a list, with pop(0) for popleft(), and del items[:-n] for a maxlen of n",
    "defaultdict": (
        "use a dict. Wherever a key may be new, replace items[key] with items.setdefault(key, ...) "
        "in a command, and with items.get(key, ...) in a query or a sum"
    ),
    "Counter": (
        "use a dict, with counts[key] = counts.get(key, 0) + 1, and Counter(counts).most_common()"
    ),
    "OrderedDict": "use a dict, which also keeps its order",
    "Queue": "use a list",
    "PriorityQueue": "use a list, with heapq",
    "array": "use a list",
    "Path": "use a str",
    "Fraction": "use a Decimal, or two ints",
    "complex": "use two floats",
    "Random": "remove it, and use context.random in commands",
    "Connection": "keep the data in fields, and write to the database from `node.observe_applied`",
    "Context": "store only the values that you need from it",
    "Callable": "use a name, and look the function up in a dict",
    "Iterable": "use a Sequence or a list",
    "Iterator": "use a list",
}
"""For the types of the standard library that people try first."""


class Problem(NamedTuple):
    """A mistake in a class.

    :param name: the field or method, or "" for the class as a whole
    :param place: "file:line", if the mistake is elsewhere in the State's code
    :param is_tolerated: code that may already have data still runs with it, so that it can replay
        its log. Drafts, tests, new releases and new clusters refuse it
    """

    owner: type
    name: str
    message: str
    place: str = ""
    is_tolerated: bool = False

    def locate(self) -> str:
        """Return "file:line", or "" if the class has no source."""
        return self.place or _place_of(self.owner, self.name)

    def __str__(self) -> str:
        place = self.locate()
        return f"{place}: {self.message}" if place else self.message


def invalid_state(kind: type, problems: Iterable[Problem]) -> InvalidState:
    """Return one error that lists all these problems."""
    lines = list(dict.fromkeys(map(str, problems)))
    count = "1 problem" if len(lines) == 1 else f"{len(lines)} problems"
    return InvalidState("\n  ".join([f"{kind.__name__} has {count}:", *lines]))


def _place_of(owner: type, name: str) -> str:
    """Return the file and line of a field or method, or else of its class, or else ""."""
    found = ""
    for base in owner.__mro__:
        with suppress(OSError, TypeError, SyntaxError):  # It has no source.
            lines, first = getsourcelines(base)
            line = _line_defining(name, lines)
            if line is not None:
                return f"{getsourcefile(base)}:{first + line}"
            found = found or f"{getsourcefile(base)}:{first}"
    return found


def _line_defining(name: str, lines: list[str]) -> int | None:
    """Return the offset of a name's last definition in the source of a class."""
    is_indented = lines[0][0].isspace()
    tree = ast.parse("if True:\n" * is_indented + "".join(lines))
    classes = (node.body for node in ast.walk(tree) if isinstance(node, ast.ClassDef))
    for node in reversed(next(classes, [])):
        match node:
            case (
                ast.AnnAssign(target=ast.Name(id=defined))
                | ast.Assign(targets=[ast.Name(id=defined)])
                | ast.FunctionDef(name=defined)
                | ast.AsyncFunctionDef(name=defined)
            ) if defined == name:
                return node.lineno - 1 - is_indented
    return None


# --- types that cannot be stored or sent ----------------------------------------------------------


def type_problems(hint: Any, owner: type, name: str, subject: str) -> Iterator[Problem]:
    """Yield each part of an annotation that msgspec cannot decode, at any depth.

    :param subject: what has this annotation, in words. `owner` and `name` locate it
    """
    if (error := _error_of(hint)) is None:
        return _opaque_parts(hint, owner, name, subject)
    # msgspec reports only the first field that fails, and not where it is.
    found = [problem for record in records_in(hint) for problem in _field_problems(record)]
    if not found or _ambiguous_union(hint):
        found.append(Problem(owner, name, _undecodable(subject, hint, error, owner)))
    return iter(found)


def _error_of(hint: Any) -> Exception | None:
    try:
        checked_type(hint)
        for node in types_in(hint):
            kind_of(node)
    except (TypeError, NameError) as error:
        return error
    return None


def _opaque_parts(hint: Any, owner: type, name: str, subject: str) -> Iterator[Problem]:
    for message in _custom_types(type_info(hint), subject):
        yield Problem(owner, name, message)
    for node in types_in(hint):
        if isinstance(node, HasFields):
            record = get_origin(node.cls) or node.cls
            for field in node.fields:
                for message in _custom_types(field.type, f"{record.__name__}.{field.name}"):
                    yield Problem(record, field.name, message)


def _field_problems(record: type) -> Iterator[Problem]:
    """Yield the problems of the fields, except those that come from other classes."""
    for name, hint in field_hints(record).items():
        subject = f"{record.__name__}.{name}"
        if isinstance(hint, NameError):
            yield Problem(record, name, _undecodable(subject, hint, hint, record))
        elif (error := _error_of(hint)) is None:
            yield from _opaque_parts(hint, record, name, subject)
        elif not any(map(_error_of, records_in(hint))) or _ambiguous_union(hint):
            yield Problem(record, name, _undecodable(subject, hint, error, record))


def is_storable(hint: Any) -> bool:
    """Whether `type_problems` finds nothing in this annotation."""
    return not isinstance(hint, NameError) and not any(type_problems(hint, object, "", ""))


def _undecodable(subject: str, hint: Any, error: Exception, owner: type) -> str:
    if records := _ambiguous_union(hint):
        options = "tag=True, frozen=True" if is_frozen(records[0]) else "tag=True"
        return (
            f"{subject} is a union of classes that cannot be told apart once they are encoded. "
            f"Make each of {', '.join(record.__name__ for record in records)} a msgspec.Struct "
            f"with a tag, as in `class {records[0].__name__}(Struct, {options})`, "
            "without @dataclass"
        )
    if isinstance(error, NameError):
        return f"{subject} has an annotation that cannot be resolved ({error}): {IMPORT_ADVICE}"
    cannot = f"{subject} has a type that cannot be stored or sent"
    if isinstance(error, UnsupportedHint):
        return f"{cannot}: {error}"
    if Self in parts_in(hint) and subject.startswith("the result"):
        return (
            f"{subject} is Self, which would send the whole State to the caller: return None, or "
            "only the values that the caller needs"
        )
    if Self in parts_in(hint):
        return f"{subject} uses Self, which cannot be stored or sent: write {owner.__name__}"
    if marker := next((part for part in parts_in(hint) if _is_sentinel(part)), None):
        return (
            f"{subject} uses the sentinel {marker}, which cannot be stored or sent: replace it "
            "with None, or, if None has another meaning, with a `class Unset(Struct, frozen=True)` "
            "without fields"
        )
    if "union" in str(error).lower():
        return (
            f"{cannot}: {error}. Use one type, or wrap each alternative in a Struct of its own, as "
            "in `class Price(Struct, tag=True)`"
        )
    return f"{cannot}: {error}. Use plain data, such as strings, lists, dicts and Structs"


def _is_sentinel(hint: Any) -> bool:
    return type(hint).__name__ == "sentinel"  # Python 3.14 has no such class.


def _ambiguous_union(hint: Any) -> list[type]:
    """Return the classes of a union in this annotation, if one of several has no tag."""
    with suppress(UnsupportedHint):
        for union in (part for part in parts_in(hint) if get_origin(part) is Union):
            members = (get_origin(member) or member for member in alternatives_of(union))
            records = [kind for kind in members if isinstance(kind, type) and has_fields(kind)]
            configs = (getattr(record, "__struct_config__", None) for record in records)
            if len(records) > 1 and any(getattr(config, "tag", None) is None for config in configs):
                return records
    return []


def _custom_types(node: inspect.Type, subject: str) -> Iterator[str]:
    """Yield a message for each type that msgspec treats as opaque, outside nested records."""
    if isinstance(node, inspect.CustomType):
        kind = get_origin(node.cls) or node.cls
        if kind is not object:
            what = f"the pydantic model {kind.__name__}" if is_pydantic(kind) else kind.__name__
            yield f"{subject} uses {what}, which cannot be stored or sent: {remedy_for(kind)}"
    elif not isinstance(node, HasFields):
        for child in child_types(node):
            yield from _custom_types(child, subject)


def remedy_for(kind: type) -> str:
    """Say what to store instead of an object of this class."""
    package = kind.__module__.partition(".")[0]
    if package in {*sys.stdlib_module_names, "wraft"} - {"__main__"}:
        return _REPLACEMENTS.get(kind.__name__, "use plain data, such as strings, lists and dicts")
    if "-packages" in (getattr(sys.modules.get(kind.__module__), "__file__", None) or ""):
        return (
            f"use plain data from which you can rebuild the {kind.__name__}. To keep the object in "
            "the State, define snapshot and restore: see docs/how_to/wrap_a_library.md"
        )
    return f"make {kind.__name__} a msgspec.Struct or a dataclass"
