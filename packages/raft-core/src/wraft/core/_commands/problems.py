"""Describes what is wrong with a State's class: where it is, and the simplest remedy."""

import ast
import sys
from collections.abc import Iterable, Iterator
from contextlib import suppress
from inspect import get_annotations, getsourcefile, getsourcelines
from typing import Any, Final, NamedTuple, get_args, get_origin, get_type_hints, is_typeddict

from msgspec import inspect

from wraft.core._values.annotations import (
    IMPORT_ADVICE,
    HasFields,
    child_types,
    is_pydantic,
    types_in,
)
from wraft.core._values.structure import has_fields
from wraft.core._wire.decoding import MsgpackDecoder, type_info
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
    "Iterable": "use a list",
    "Iterator": "use a list",
}
"""For the types of the standard library that people try first."""


class Problem(NamedTuple):
    """A mistake in a class.

    :param name: the field or method, or "" for the class as a whole
    :param place: "file:line", if the mistake is elsewhere in the State's code
    """

    owner: type
    name: str
    message: str
    place: str = ""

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
    inner = [problem for record in _records_in(hint) for problem in _field_problems(record)]
    return iter(inner or [Problem(owner, name, _undecodable(subject, error))])


def _error_of(hint: Any) -> Exception | None:
    try:
        MsgpackDecoder(hint)
        type_info(hint)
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
        subject = f"{record.__name__}.{name}" if name else f"a field of {record.__name__}"
        if isinstance(hint, NameError):
            yield Problem(record, name, _undecodable(subject, hint))
        elif (error := _error_of(hint)) is None:
            yield from _opaque_parts(hint, record, name, subject)
        elif not any(map(_error_of, _records_in(hint))):
            yield Problem(record, name, _undecodable(subject, error))


def field_hints(record: type) -> dict[str, Any]:
    """Return the annotation of each field, or the `NameError` from resolving it."""
    hints: dict[str, Any] = {}
    for base in reversed(record.__mro__):
        try:
            annotations = get_annotations(base)
        except NameError as error:  # One undefined name hides them all.
            hints[""] = error
            continue
        for name, annotation in annotations.items():
            alone = type(
                "", (), {"__module__": base.__module__, "__annotations__": {"": annotation}}
            )
            try:
                hints[name] = get_type_hints(alone, None, classes_in(base), include_extras=True)[""]
            except NameError as error:
                hints[name] = error
    return {name: hint for name, hint in hints.items() if "ClassVar" not in str(hint)}


def classes_in(owner: type) -> dict[str, Any]:
    """Return what a class's annotations can name besides globals: it, and the classes within it."""
    nested = {name: value for name, value in vars(owner).items() if isinstance(value, type)}
    parameters = {
        parameter.__name__: parameter for parameter in getattr(owner, "__type_params__", ())
    }
    return {owner.__name__: owner, **nested, **parameters}


def is_storable(hint: Any) -> bool:
    """Whether `type_problems` finds nothing in this annotation."""
    return not isinstance(hint, NameError) and not any(type_problems(hint, object, "", ""))


def _records_in(hint: Any) -> list[type]:
    """Return the classes with fields in an annotation, at any depth."""
    records: list[type] = []
    hints = [hint]
    for annotation in hints:
        hints += get_args(annotation)
        kind = get_origin(annotation) or annotation
        if isinstance(kind, type) and kind not in records and _is_record(kind):
            records.append(kind)
            hints += field_hints(kind).values()
    return records


def _is_record(kind: type) -> bool:
    return has_fields(kind) or is_typeddict(kind) or hasattr(kind, "_fields")


def _undecodable(subject: str, error: Exception) -> str:
    if isinstance(error, NameError):
        return f"{subject} has an annotation that cannot be resolved ({error}): {IMPORT_ADVICE}"
    return f"{subject} has a type that cannot be stored or sent: {error}"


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
