"""Recognizes imports, commands and logging in a syntax tree."""

import ast
from collections.abc import Iterator
from typing import Final

from wraft.core._release.fingerprint import LOGGING

_CREATES_LOGGER: Final = frozenset({"getLogger", "get_logger", "getChild", "bind", "LoggerAdapter"})


def imports_of(node: ast.AST) -> Iterator[tuple[str, str]]:
    """Yield each name that an import statement binds, with the dotted name of what it imports."""
    if isinstance(node, ast.Import):
        for alias in node.names:
            package = alias.name.partition(".")[0]
            yield (alias.asname, alias.name) if alias.asname else (package, package)
    elif isinstance(node, ast.ImportFrom):
        for alias in node.names:
            yield alias.asname or alias.name, f"{'.' * node.level}{node.module or ''}.{alias.name}"


def is_command(function: ast.FunctionDef) -> bool:
    """Whether this is a `@command`, or `apply`."""
    decorators = map(ast.unparse, function.decorator_list)
    return function.name == "apply" or any("command" in decorator for decorator in decorators)


def is_logging(node: ast.AST) -> bool:
    """Whether this code only concerns a logger, and so cannot affect the data."""
    match node:
        case ast.Call(ast.Name(name) | ast.Attribute(attr=name)):
            return name in _CREATES_LOGGER
        case ast.Expr(ast.Call(ast.Attribute(owner, name))):
            return bool(LOGGING.fullmatch(name)) and ast.unparse(owner) != "self"
        case ast.Compare(ast.Name("__name__"), comparators=[ast.Constant("__main__")]):
            return True
    return False
