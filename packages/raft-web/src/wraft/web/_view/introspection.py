"""What a page needs to know about a State's code. It reads bytecode, since pages have no source."""

import sys
from collections import defaultdict
from collections.abc import Iterator
from functools import cache
from inspect import isfunction, ismodule, unwrap
from types import CodeType
from typing import Any

from wraft.core import Refused
from wraft.core.unstable import field_hints, parameter_hints


@cache
def uses_sender(state: type, method: str) -> bool:
    """Whether a method, or code that it calls, may read `context.sender`.

    Calls are matched by name, so another attribute that is called `sender` also counts.
    """
    mentions: defaultdict[str, set[str]] = defaultdict(set)
    for name, value in (state.__name__, state), *_globals(state):
        bases = value.__mro__ if isinstance(value, type) else ()
        members = [item for base in bases for item in vars(base).items()]
        for key, member in members or [(name, value)]:
            function = unwrap(member)
            if isfunction(function):
                called_as = name if key == "__init__" else key
                mentions[called_as].update(_names_in(function.__code__))
                if isfunction(member):  # a decorator's wrapper
                    mentions[called_as].update(_names_in(member.__code__))
    reached = [method]
    for name in reached:
        reached += mentions.pop(name, ())
    return "sender" in reached


def refusals_of(state: type) -> list[type[Refused]]:
    """Return `Refused`, and its subclasses that the State's modules define or import."""
    classes = [value for _, value in _globals(state) if isinstance(value, type)]
    nested = [
        attribute
        for kind in classes
        for attribute in vars(kind).values()
        if isinstance(attribute, type)
    ]
    return [
        kind for kind in dict.fromkeys([Refused, *classes, *nested]) if issubclass(kind, Refused)
    ]


def attributes_of(refusal: type[Refused]) -> dict[str, Any]:
    """Return the attributes that are annotated in the class, or as parameters of `__init__`."""
    constructors = (vars(base).get("__init__") for base in refusal.__mro__)
    stored = {
        name
        for constructor in constructors
        if isfunction(constructor)
        for name in constructor.__code__.co_names
    }
    parameters = parameter_hints(refusal.__init__).items()
    hints = {name: hint for name, hint in parameters if name in stored} | field_hints(refusal)
    return {name: hint for name, hint in hints.items() if not isinstance(hint, NameError)}


def _globals(state: type) -> Iterator[tuple[str, Any]]:
    """Yield the classes and functions of the State's module, and of the app's that it imports."""
    modules = [state.__module__]
    package = f"{state.__module__.partition('.')[0]}."
    for module in modules:
        for name, value in list(getattr(sys.modules.get(module), "__dict__", {}).items()):
            if ismodule(value):
                origin = value.__name__
            elif isinstance(value, type) or isfunction(value):
                origin = value.__module__
                yield name, value
            else:
                continue
            if f"{origin}.".startswith(package) and origin not in modules:
                modules.append(origin)


def _names_in(code: CodeType) -> Iterator[str]:
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _names_in(constant)
