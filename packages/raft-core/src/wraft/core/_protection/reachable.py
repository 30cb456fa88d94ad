"""Walks what a State's code can reach: globals, class variables, defaults and closures.

`global_data` looks there for mutable objects, and the checks for nondeterminism look for
variables that change and for functions that iterate over sets. This module follows live objects, so
it needs no source files. Fingerprints cannot use it; see `_release.fingerprint`.
"""

import gc
import sys
import types
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from functools import cache
from inspect import getattr_static
from types import CodeType, FunctionType, ModuleType
from typing import Any, Final, NamedTuple, Self

from wraft.core._values.kinds import COLLECTIONS
from wraft.core._values.structure import SIMPLE

_LAZY_IMPORT: Final = getattr(types, "LazyImportType", None)
"""What a name holds until its first use, from Python 3.15 on."""


class Author(NamedTuple):
    """Tells the code of a State's author from that of libraries."""

    packages: frozenset[str]
    """The packages of the State's class and its bases, which count even if they are installed."""

    @classmethod
    def of(cls, kind: type) -> Self:
        """Return the author of this State class."""
        return cls(frozenset(_package_of(base.__module__) for base in kind.__mro__))

    def wrote(self, module: str | None) -> bool:
        """Whether the module with this name is the author's."""
        return _is_authors(str(module), self.packages)


class Variable(NamedTuple):
    """A global or a class variable, which need not exist yet."""

    namespace: Mapping[str, Any]
    name: str

    @property
    def value(self) -> Any:
        """Its current value, or None. A lazy import is performed, as the code's first use would."""
        value: Any = self.namespace.get(self.name)
        if type(value) is _LAZY_IMPORT:
            with suppress(Exception):  # The user's code, which then fails at that use.
                return value.resolve()
        return value


def walk(roots: Iterable[object], enters: Callable[[Any], bool]) -> Iterator[tuple[Any, int]]:
    """Yield each reachable object once, with an estimate of how many similar ones there are.

    Code comes first, and data breadth first, so the rows of large tables come last. The estimate
    lets a caller sample such rows instead of checking all of them.

    :param enters: whether to yield an object, and to follow what it uses or holds
    """
    seen: dict[int, object] = {}  # Holding the objects keeps their ids unique.
    todo = deque([(roots, 1)])
    while todo:
        values, similar = todo.popleft()
        for value in values:
            if id(value) in seen:
                continue
            seen[id(value)] = value
            if not enters(value):
                continue
            yield value, similar
            if type(value) not in COLLECTIONS and is_code(value):
                todo.appendleft((list(_used_by(value)), 1))
            elif held := held_by(value):
                todo.append((held, similar * len(held)))


def is_code(value: object) -> bool:
    """Whether this is a class, a function, or a wrapper of a function, such as a command."""
    if isinstance(value, (type, FunctionType, property, staticmethod, classmethod)):
        return True
    if not callable(value) or type(value).__module__ == "builtins":
        return False
    return getattr_static(value, "__wrapped__", None) is not None


def held_by(value: object) -> list[Any]:
    """Like `parts_of`, but for an object of any class, and without the simple values."""
    return [part for part in gc.get_referents(value) if type(part) not in SIMPLE]


def class_variables(kind: type) -> Iterator[Variable]:
    """Yield a class's own attributes, except for the data that Python and libraries keep there."""
    for name, value in vars(kind).items():
        if not name.endswith("_") or is_code(value):
            yield Variable(vars(kind), name)


def global_variables(
    code: CodeType, namespace: Mapping[str, Any], names: Iterable[str]
) -> Iterator[Variable]:
    """Yield these globals, and those that `code` names in them, as in `shop.rules.LIMIT`."""
    todo = deque(Variable(namespace, name) for name in names)
    modules: set[str] = set()
    while todo:
        variable = todo.popleft()
        yield variable
        module = variable.value
        if not isinstance(module, ModuleType) or module.__name__ in sys.stdlib_module_names:
            continue
        if module.__name__ not in modules:
            modules.add(module.__name__)
            todo += [Variable(vars(module), name) for name in names_in(code)]


def names_in(code: CodeType) -> list[str]:
    """Return the globals and attributes that this code or its inner functions mention."""
    names = set(code.co_names)
    for inner in code.co_consts:
        if isinstance(inner, CodeType):
            names.update(names_in(inner))
    return sorted(names)


def _used_by(code: Any) -> Iterator[object]:
    if isinstance(code, type):
        yield from code.__bases__
        yield from (variable.value for variable in class_variables(code))
    elif isinstance(code, FunctionType):
        yield from _used_by_function(code)
    elif isinstance(code, property):
        yield code.fget
    elif isinstance(code, staticmethod | classmethod):
        yield code.__func__
    else:
        yield getattr_static(code, "__wrapped__")


def _used_by_function(function: FunctionType) -> Iterator[object]:
    yield getattr(function, "__wrapped__", None)
    yield from function.__defaults__ or ()
    yield from (function.__kwdefaults__ or {}).values()
    for cell in function.__closure__ or ():
        yield from held_by(cell)
    code = function.__code__
    for variable in global_variables(code, function.__globals__, names_in(code)):
        if not isinstance(variable.value, ModuleType):
            yield variable.value


def _package_of(module: str) -> str:
    """Return the outermost package. `wraft` is only a namespace, so it does not count."""
    parts = module.split(".")
    return ".".join(parts[:2]) if parts[0] == "wraft" else parts[0]


@cache
def _is_authors(module: str, packages: frozenset[str]) -> bool:
    package = _package_of(module)
    if package in {"wraft.core", "msgspec"} or package in sys.stdlib_module_names:
        return False
    if package in packages:
        return True
    file = getattr(sys.modules.get(module), "__file__", "")
    return not package.startswith("wraft.") and "-packages" not in str(file)
