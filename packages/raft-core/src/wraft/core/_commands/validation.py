"""Finds everything that is wrong with a State's class, so that one error can list it all.

`Node`, `Member`, `Client` and the test tools all use these checks, and therefore agree.
"""

import ast
import inspect
import re
import textwrap
from annotationlib import ForwardRef
from collections import Counter, OrderedDict, defaultdict, deque
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import Field, is_dataclass
from functools import cache
from typing import Any, Final, cast, evaluate_forward_ref, get_origin, get_type_hints

import msgspec

from wraft.core._commands.methods import NEW_ID, UNBOUND, Method, commands_of, queries_of
from wraft.core._commands.problems import (
    Problem,
    invalid_state,
    is_storable,
    remedy_for,
    type_problems,
)
from wraft.core._context import Context
from wraft.core._values.annotations import IMPORT_ADVICE, is_pydantic, type_or_any, types_in
from wraft.core._values.coercions import is_exact_number
from wraft.core._values.cycles import encode
from wraft.core._values.equality import differing_fields, find_difference
from wraft.core._values.hints import field_defaults, field_hints, records_in
from wraft.core._values.kinds import MappingType, SetType
from wraft.core._values.serializer import serializer_of
from wraft.core._values.structure import field_names, has_fields, is_frozen
from wraft.core._wire.decoding import MsgpackDecoder
from wraft.core.errors import InvalidState
from wraft.core.interfaces import SnapshotState, State


def check_class(state: State) -> None:
    """Check the declarations of a State, but not its values.

    :raises InvalidState: it lists all problems
    """
    if problems := list(_declaration_problems(state)):
        raise invalid_state(type(state), problems)


def state_problems(state: State, *, may_have_data: bool) -> list[Problem]:
    """Return the problems with a State's declarations and with its values."""
    problems = list(_declaration_problems(state))
    if _is_record(type(state)) and not isinstance(state, SnapshotState):
        problems += _value_problems(state, may_have_data=may_have_data)
        problems += _undeclared_fields(type(state), getattr(state, "__dict__", {}))
    return problems


def _declaration_problems(state: State) -> Iterator[Problem]:
    if isinstance(state, type):
        raise InvalidState(f"{state.__name__} is a class: pass an instance of it")
    kind = type(state)
    if is_pydantic(kind):
        message = f"{kind.__name__} is a pydantic model: make it a msgspec.Struct or a dataclass"
        yield Problem(kind, "", message)
        return
    attributes = getattr(state, "__dict__", {})
    if not isinstance(state, SnapshotState):
        yield from _attribute_problems(kind, attributes)
        yield from _field_problems(kind)
    for owner, name in _class_data(kind):
        is_future_field = name in field_hints(owner) and not isinstance(state, SnapshotState)
        if name not in attributes and not (is_future_field and not _is_record(kind)):
            yield Problem(
                owner,
                name,
                f"{owner.__name__}.{name} belongs to the class, so all of its objects share it. "
                "Make it an annotated field or assign it in __init__. If it is a constant, "
                "annotate it as a ClassVar",
            )
    yield from _method_problems(kind)


# --- fields ---------------------------------------------------------------------------------------

_MISPLACED_DEFAULTS: Final = {
    Field: "dataclasses.field, which works only in a dataclass: use msgspec.field",
    type(msgspec.field()): "msgspec.field, which works only in a Struct: use dataclasses.field",
    type(NEW_ID): "NEW_ID, which works only for a command's parameter: pass the id from there",
}


def _is_record(kind: type) -> bool:
    return issubclass(kind, msgspec.Struct) or is_dataclass(kind)


def _attribute_problems(kind: type, attributes: dict[str, object]) -> Iterator[Problem]:
    """Yield a problem if a snapshot of the fields would miss some of these attributes."""
    name = kind.__name__
    if _is_record(kind):
        if others := sorted(attributes.keys() - field_names(kind)):
            message = f"a snapshot of {name} contains its fields, and not {', '.join(others)}"
            yield Problem(kind, "__post_init__", f"{message}: declare them with annotations")
    elif hasattr(kind, "snapshot") or hasattr(kind, "restore"):
        methods = "snapshot(self) -> bytes and restore(self, data: bytes) -> None"
        yield Problem(kind, "", f"{name} cannot be saved: define both {methods}")
    else:
        message = f"{name} cannot be saved: make it a msgspec.Struct, as in class {name}(Struct)"
        if attributes:
            fields = ", ".join(attributes)
            message += f", and replace __init__ with an annotation and a default for {fields}"
        if any(isinstance(value, list | dict | set) and value for value in attributes.values()):
            message += ". Write a non-empty default as msgspec.field(default_factory=lambda: ...)"
        if kind.__init__ is not object.__init__ and inspect.signature(kind).parameters:  # type: ignore[misc]  # It is only compared.
            message += f". Start it as {name}(), and pass those arguments to a command instead"
        yield Problem(kind, "", message)
        yield from _undeclared_fields(kind, attributes)
        yield from _future_field_problems(kind, attributes)


def _future_field_problems(kind: type, attributes: dict[str, object]) -> Iterator[Problem]:
    """Yield what would still be wrong with a plain class once it is a Struct."""
    hints = {name: type(value) for name, value in attributes.items()}
    for name, hint in {**hints, **_hints_in_init(kind), **field_hints(kind)}.items():
        subject = f"{kind.__name__}.{name}"
        if not isinstance(hint, NameError):
            problems = list(type_problems(hint, kind, name, subject))
            yield from problems or type_problems(hints.get(name, object), kind, name, subject)


def _hints_in_init(kind: type) -> dict[str, Any]:
    """Return the annotations in statements such as `self.best: dict[str, Score] = {}`."""
    hints = {}
    for _, node in _nodes_in_methods(kind):
        if isinstance(node, ast.AnnAssign) and isinstance(node.target, ast.Attribute):
            reference = ForwardRef(ast.unparse(node.annotation), module=kind.__module__)
            with suppress(Exception):  # Python never evaluates it, so it may be anything.
                hints[node.target.attr] = evaluate_forward_ref(reference)
    return hints


def _undeclared_fields(kind: type, attributes: dict[str, object]) -> Iterator[Problem]:
    """Yield each attribute that a method assigns, but that a snapshot would not contain."""
    declared = {*attributes, *field_hints(kind), *dir(kind)}
    for method, node in _nodes_in_methods(kind):
        match node:
            case ast.Attribute(ast.Name("self"), name, ast.Store()) if name not in declared:
                declared.add(name)
                message = f"{kind.__name__}.{method} assigns self.{name}, which is not a field"
                yield Problem(
                    kind, method, f"{message}: declare it with an annotation and a default"
                )


@cache
def _nodes_in_methods(kind: type) -> list[tuple[str, ast.AST]]:
    """Return the assignments and their targets in a class's methods, with the method's name."""
    try:
        (definition,) = ast.parse(textwrap.dedent(inspect.getsource(kind))).body
    except OSError, TypeError, SyntaxError:  # It has no source.
        return []
    methods = [node for node in ast.iter_child_nodes(definition) if type(node) is ast.FunctionDef]
    return [
        (method.name, node)
        for method in methods
        if not any(isinstance(node, ast.ClassDef) for node in ast.walk(method))  # another `self`
        for node in ast.walk(method)
        if isinstance(node, ast.AnnAssign | ast.Attribute)
    ]


@cache
def _field_problems(kind: type) -> list[Problem]:
    if not _is_record(kind) or issubclass(kind, SnapshotState):
        return []
    problems = [*type_problems(kind, kind, "", kind.__name__), *_default_problems(kind)]
    if is_frozen(kind) and (not is_dataclass(kind) or "__dataclass_params__" in vars(kind)):
        message = f"{kind.__name__} is frozen, so no command could change it: remove frozen=True"
        problems.append(Problem(kind, "", message))
    return problems


def _default_problems(kind: Any) -> Iterator[Problem]:
    """Yield the defaults and attributes, anywhere in this type, that encoding would change.

    With `price: Decimal = 0`, a member that has loaded a snapshot would have a Decimal, and the
    others an int. An int for a float is restored as it was, except in a dict key or a set item.
    """
    for owner in records_in(kind):
        if has_fields(owner) and not issubclass(owner, msgspec.Struct):
            yield from _missing_decorators(owner)
        for name, (default, _) in field_defaults(owner).items():
            subject, hint = f"{name} of {owner.__name__}", field_hints(owner).get(name)
            if advice := _MISPLACED_DEFAULTS.get(type(default)):
                yield Problem(owner, name, f"{subject} uses {advice}")
            if not (isinstance(default, int | float | tuple) and is_storable(hint)):
                continue
            try:
                loaded = msgspec.convert(default, hint)
                is_changed = encode(loaded) != encode(default)
            except TypeError, ValueError, OverflowError:
                continue  # A default of an entirely wrong type is reported when it is saved.
            if is_changed and (
                find_difference(default, loaded, "", is_exact_number) or _is_hashed(owner, kind)
            ):
                yield Problem(
                    owner,
                    name,
                    f"{subject} has the default {default!r}, which becomes {loaded!r} whenever it "
                    f"is stored and loaded: write {loaded!r}",
                )


def _is_hashed(record: type, kind: Any) -> bool:
    """Whether `kind` has this class inside a dict key or a set item."""
    hashed: list[msgspec.inspect.Type] = []
    for node in types_in(kind):
        if isinstance(node, MappingType):
            hashed += types_in(node.key_type)
        elif isinstance(node, SetType):
            hashed += types_in(node.item_type)
    classes = (getattr(node, "cls", None) for node in hashed)
    return any((get_origin(cls) or cls) is record for cls in classes)


def _missing_decorators(kind: type) -> Iterator[Problem]:
    """Yield the annotations that look like fields of a dataclass, but are not."""
    for base in kind.__mro__:
        if "__dataclass_fields__" in vars(base) or "__attrs_attrs__" in vars(base):
            continue
        with suppress(NameError):
            for name, annotation in inspect.get_annotations(base).items():
                is_constant = "ClassVar" in str(annotation) or "Final" in str(annotation)
                is_declared = name in field_names(kind) and not is_dataclass(base)
                if not (is_constant or is_declared or hasattr(getattr(kind, name, 0), "__get__")):
                    yield Problem(
                        base,
                        name,
                        f"{base.__name__}.{name} is not a field, so it would not be stored: put "
                        f"@dataclass above {base.__name__}",
                    )


@cache
def _class_data(kind: type) -> list[tuple[type, str]]:
    """Find `items = []` in a class: it looks like a field, but all copies would share it."""
    is_stored = not issubclass(kind, SnapshotState) or types_in(kind)[1:]
    kinds = [kind, *(filter(has_fields, records_in(kind)) if is_stored else ())]
    bases = dict.fromkeys(base for kind in kinds for base in kind.__mro__)
    return [
        (base, name)
        for base in bases
        for name, value in vars(base).items()
        # Python and libraries keep their own data under names that end with an underscore.
        if isinstance(value, list | dict | set | deque)
        and not (name.endswith("_") or _is_constant(base, name))
    ]


def _is_constant(owner: type, name: str) -> bool:
    if name.isupper():
        return True
    with suppress(NameError):
        annotation = str([inspect.get_annotations(base).get(name) for base in owner.__mro__])
        return "ClassVar" in annotation or "Final" in annotation
    return True


def _value_problems(state: State, *, may_have_data: bool) -> Iterator[Problem]:
    kind = type(state)
    if (defaults := list(_unstorable_defaults(kind))) or _field_problems(kind):
        yield from defaults
        yield from _wrong_values(state)
        return
    try:
        serializer_of(state)
    except InvalidState as error:
        field = re.match(rf"{kind.__name__}\.(\w+)", str(error))
        yield from [*_wrong_values(state)] or [Problem(kind, field[1] if field else "", str(error))]
    with suppress(TypeError):  # Its constructor needs arguments.
        for name in differing_fields(kind() if may_have_data else state, kind()):
            yield Problem(
                kind,
                name,
                f"{kind.__name__}.{name} differs from that of a new {kind.__name__}(), but all "
                f"members must start from the same data. Pass a new {kind.__name__}() without "
                "arguments, and give it its first data through constant defaults or a command",
            )


def _unstorable_defaults(kind: type) -> Iterator[Problem]:
    """Yield the defaults, anywhere in this type, that break their annotation."""
    for owner in records_in(kind):
        for name, (default, factory) in field_defaults(owner).items():
            hint = field_hints(owner).get(name, Any)
            is_checked_by_value = owner is kind and default is None
            if is_checked_by_value or isinstance(hint, NameError):
                continue
            if found := _wrong_default(type_or_any(hint), default, factory):
                yield Problem(owner, name, f"{owner.__name__}.{name} {found}")


def _wrong_default(kind: msgspec.inspect.Type, default: object, factory: object) -> str:
    if default is None and not any(map(_may_be_none, getattr(kind, "types", [kind]))):
        return "has the default None: add `| None` to its annotation"
    if isinstance(kind, MappingType | msgspec.inspect.ListType) and callable(factory):
        with suppress(Exception):  # It fails again, with its traceback, where it is really used.
            made = type(factory())
            if made in (defaultdict, Counter, OrderedDict, deque):
                return f"uses {made.__name__}, which cannot be stored or sent: {remedy_for(made)}"
    return ""


def _may_be_none(node: msgspec.inspect.Type) -> bool:
    match node:
        case msgspec.inspect.Metadata(type=inner):
            return any(map(_may_be_none, getattr(inner, "types", [inner])))
        case msgspec.inspect.LiteralType(values=values):
            return None in cast("tuple[object, ...]", values)
    kinds = msgspec.inspect.NoneType, msgspec.inspect.AnyType, msgspec.inspect.CustomType
    return isinstance(node, kinds)


def _wrong_values(state: State) -> Iterator[Problem]:
    """Yield each field whose value does not have the type of its annotation."""
    kind = type(state)
    for name, hint in field_hints(kind).items():
        value = getattr(state, name, msgspec.UNSET)
        if value is msgspec.UNSET or type(value) in _MISPLACED_DEFAULTS or not is_storable(hint):
            continue
        try:
            MsgpackDecoder(hint).decode(encode(value))
        except (TypeError, ValueError, OverflowError) as error:
            remedy = "add `| None` to its annotation" if value is None else "correct its default"
            message = f"{kind.__name__}.{name} cannot be saved ({error}): {remedy}"
            yield Problem(kind, name, message)


# --- methods --------------------------------------------------------------------------------------


@cache
def _method_problems(kind: type) -> list[Problem]:
    commands = commands_of(kind)
    misplaced = list(_misplaced_methods(kind))
    problems = list(misplaced)
    for method in (*commands.values(), *queries_of(kind).values()):
        found = list(method.problems())
        if not found and method.noun == "command":
            found += _default_problems(method.call_type)
        problems += found
    name = kind.__name__
    if commands and hasattr(kind, "apply") and "apply" not in commands:
        problems.append(Problem(kind, "apply", f"{name} has both apply and @command: use one"))
    elif not commands and callable(getattr(kind, "apply", None)):
        problems += _apply_problems(kind)
    elif not commands and not misplaced:
        message = f"{name} has no commands: decorate its methods with @command"
        problems.append(Problem(kind, "", message))
    return problems


def _misplaced_methods(kind: type) -> Iterator[Problem]:
    """Yield the commands and queries that Python does not find under their names."""
    found: dict[str, Method] = {}
    for base in reversed(kind.__mro__):
        for name, value in vars(base).items():
            subject = f"{base.__name__}.{name}"
            if isinstance(value, Method) and value.name != name:
                yield Problem(base, name, f"{subject} is an alias of {value.name}: remove it")
            elif isinstance(value, Method) and type(found.get(name, value)) is type(value):
                found[name] = value
            elif callable(value) and (base.__module__, f"{base.__qualname__}.{name}") in UNBOUND:
                message = f"{subject} has a decorator above @command or @query: put it below"
                yield Problem(base, name, message)
            elif name in found:
                noun = found[name].noun
                yield Problem(base, name, f"{subject} hides a {noun}: add @{noun}")
    # Python treats a method with the same name as a field as that field's default.
    defaults = kind.__struct_defaults__ if issubclass(kind, msgspec.Struct) else ()
    both = [value for value in defaults if isinstance(value, Method)]
    if _is_record(kind):
        both += [found[name] for name in field_names(kind) if name in found]
    for method in both:
        message = f"{kind.__name__}.{method.name} is a field and a {method.noun}: rename one"
        yield Problem(kind, method.name, message)


def _apply_problems(kind: Any) -> Iterator[Problem]:
    apply, subject = kind.apply, f"{kind.__name__}.apply"
    if inspect.iscoroutinefunction(apply) or inspect.isgeneratorfunction(apply):
        yield Problem(kind, "apply", f"{subject} must be a plain function, without async or yield")
    try:
        hints = get_type_hints(apply)
    except NameError as error:
        message = f"the annotations of {subject} cannot be resolved ({error}): {IMPORT_ADVICE}"
        yield Problem(kind, "apply", message)
        return
    parameters = list(inspect.signature(apply).parameters)[1:]
    has_context = [hints.get(parameter) for parameter in parameters[1:]] == [Context]
    if not has_context or parameters[0] not in hints or "return" not in hints:
        yield Problem(
            kind,
            "apply",
            f"{subject} must take a command and a context, with annotations: "
            "def apply(self, command: MyCommand, context: Context) -> MyResult. "
            "Or replace it with @command methods",
        )
    for name, hint in hints.items():
        if hint is not Context:
            part = "the result" if name == "return" else "the command"
            yield from type_problems(hint, kind, "apply", f"{part} of {subject}")
    if parameters and parameters[0] in hints:
        yield from _default_problems(hints[parameters[0]])
