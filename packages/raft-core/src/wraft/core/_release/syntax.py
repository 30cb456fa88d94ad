"""What the searches of a State's code share: they recognize commands and logging alike."""

import ast
from typing import Final, NamedTuple

from wraft.core._release.fingerprint import LOGGING

_CREATES_LOGGER: Final = frozenset({"getLogger", "get_logger", "getChild", "bind", "LoggerAdapter"})
_HOOKS: Final = frozenset(
    {"migrate", "migrate_command", "on_forced_recovery", "state_size", "grows_with"}
)
"""The methods of a State that members call besides its commands."""


class Finding(NamedTuple):
    """A mistake in a State's extracted code."""

    path: str
    statement: ast.stmt
    """The top-level statement that contains it."""
    node: ast.AST
    name: str
    message: str
    """A template with the fields `state` and `name`."""
    is_tolerated: bool = False
    """See `Problem.is_tolerated`."""


def is_command(function: ast.FunctionDef) -> bool:
    """Whether this is a `@command`, or `apply`."""
    decorators = map(ast.unparse, function.decorator_list)
    return function.name == "apply" or any("command" in decorator for decorator in decorators)


def is_entry_point(function: ast.FunctionDef) -> bool:
    """Whether members call this while they apply the log."""
    return is_command(function) or function.name in _HOOKS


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
