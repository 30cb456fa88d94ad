"""Compares the globals of a running State with those of a saved copy of its code.

Reading the source cannot find every statement that modifies a global, for example if it goes
through an alias. Such a statement is in neither the copy nor the fingerprint.
"""

import importlib
import sys
from collections.abc import Mapping
from decimal import Decimal
from types import FunctionType
from typing import Final

from wraft.core._release.catalog import Copy
from wraft.core._release.fingerprint import Code, module_of
from wraft.core._values.kinds import COLLECTIONS
from wraft.core._values.structure import SIMPLE, has_fields, parts_of

DIFFERS: Final = (
    "{name} is missing or different in the saved copy of the State, which has only the code that "
    "the State uses. Define it completely in one statement, and import it by name"
)


def differing_global(kind: type, code: Code, copy: Copy) -> str | None:
    """Return the name of a global that has another value in a copy, which must be loaded."""
    names = list(map(module_of, sorted(code.files.keys() & copy.read().files.keys())))
    running = {name: name for name in names} | {code.state.partition(":")[0]: kind.__module__}
    copied = {name: f"{copy.package}.{name}" for name in names}
    for name in names:
        if running[name] not in sys.modules:
            continue
        ours = _Globals(running).of(name)
        saved = _Globals(copied).of(name)
        for key, value in saved.items():
            if ours.get(key, value) != value:
                return f"{name}.{key}"
    return None


class _Globals:
    """Describes global values, so that equal ones look the same in the original and in a copy.

    `equality` cannot compare them, because a copy has its own classes and functions.

    :param modules: the name under which each of the State's modules is imported, which is
        `__main__` for a script
    """

    def __init__(self, modules: Mapping[str, str]) -> None:
        self._imported = modules
        self._modules = {imported: name for name, imported in modules.items()}

    def of(self, name: str) -> dict[str, list[str]]:
        """Describe the data and the functions in a module and in its classes."""
        module = importlib.import_module(self._imported[name])
        variables = dict(vars(module))
        for key, value in vars(module).items():
            if isinstance(value, type) and value.__module__ == module.__name__:
                variables |= {
                    f"{key}.{inner}": attribute for inner, attribute in vars(value).items()
                }
        found = {}
        for key, value in variables.items():
            if "__" in key:
                continue
            if isinstance(value, FunctionType):  # A view may reuse the name of a loop variable.
                found[f"{key}()"] = self._describe(value)
            elif isinstance(value, (*SIMPLE, *COLLECTIONS)) or self._is_own(value):
                found[key] = self._describe(value)
        return found

    def _is_own(self, value: object) -> bool:
        return type(value).__module__ in self._modules

    def _describe(self, root: object) -> list[str]:
        found: list[str] = []
        seen: set[int] = set()
        todo = [root]
        while todo:
            value = todo.pop()
            if isinstance(value, type | FunctionType):
                module = self._modules.get(value.__module__, value.__module__)
                found.append(f"{module}.{value.__qualname__}")
            elif type(value) in SIMPLE or isinstance(value, Decimal):
                found.append(repr(value))
            elif isinstance(value, set | frozenset):
                found += sorted(repr(item) if type(item) in SIMPLE else "" for item in value)
            elif isinstance(value, tuple) or id(value) not in seen:  # Python may merge tuples.
                seen.add(id(value))
                parts = parts_of(value)
                if self._is_own(value) and not has_fields(type(value)):
                    parts += getattr(value, "__dict__", {}).values()
                found.append(f"{len(parts)} parts")
                todo += parts
        return found
