"""Finds the calls that computed a global, such as `TODAY = date.today()`.

`reachable` finds the global, but its value does not reveal where it came from. The calls ran
before any check started, and importing the module again could have side effects, so this reads the
source. It follows other globals and imports, but does not look inside functions.
"""

import ast
import linecache
import sys
from collections.abc import Iterator
from contextlib import suppress
from functools import lru_cache
from importlib.util import resolve_name
from operator import attrgetter
from types import ModuleType

from wraft.core._protection.reachable import Author


@lru_cache(maxsize=1024)
def calls_behind(
    module: ModuleType | None, name: str, author: Author
) -> list[tuple[ModuleType, int, object]]:
    """Return the module, line and function of each call that this global depends on."""
    calls, todo = [], [(module, name)]
    for owner, variable in todo:
        if owner is None or not author.wrote(owner.__name__):
            continue
        for node in _definitions(owner).get(variable, ()):
            used: list[tuple[ModuleType | None, str]] = []
            if isinstance(node, ast.Call):
                with suppress(AttributeError):  # The function is not a dotted name.
                    calls.append((owner, node.lineno, attrgetter(ast.unparse(node.func))(owner)))
            elif isinstance(node, ast.Name) and isinstance(node.ctx, ast.Load):
                used = [(owner, node.id)]
            elif isinstance(node, ast.ImportFrom):
                origin = resolve_name("." * node.level + (node.module or ""), owner.__package__)
                names = (
                    alias.name for alias in node.names if (alias.asname or alias.name) == variable
                )
                used = [(sys.modules.get(origin), name) for name in names]
            todo += [name for name in used if name not in todo]
    return calls


@lru_cache(maxsize=64)
def _definitions(module: ModuleType) -> dict[str, tuple[ast.AST, ...]]:
    """Return the nodes that the import evaluated to define each global."""
    found: dict[str, tuple[ast.AST, ...]] = {}
    source = "".join(linecache.getlines(getattr(module, "__file__", None) or ""))
    with suppress(SyntaxError, ValueError):  # The file has changed, or is not source code.
        for statement in ast.parse(source).body:
            match statement:
                case ast.ClassDef() | ast.FunctionDef():
                    names = [statement.name]
                case ast.ImportFrom():
                    names = [alias.asname or alias.name for alias in statement.names]
                case ast.Assign(targets=[target, *_]) | ast.AnnAssign(target=target):
                    names = [node.id for node in ast.walk(target) if isinstance(node, ast.Name)]
                case _:
                    continue
            found |= dict.fromkeys(names, tuple(_evaluated(statement)))
    return found


def _evaluated(node: ast.AST) -> Iterator[ast.AST]:
    yield node
    if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef | ast.Lambda):
        node = node.args  # Defaults are evaluated on import, and the body is not.
    for child in ast.iter_child_nodes(node):
        yield from _evaluated(child)
