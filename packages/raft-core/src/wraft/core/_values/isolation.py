"""Runs a State's code with its own context variables, so that it is the same on every member.

Otherwise a command would inherit those of whichever task woke the member, and with them the
precision and rounding of `decimal`.
"""

import decimal
import sys
from collections.abc import Callable
from contextvars import Context
from functools import cache
from operator import attrgetter
from typing import Any, Final

from msgspec import inspect

from wraft.core._values.annotations import types_in
from wraft.core.errors import InvalidState

_settings: Final = attrgetter("prec", "rounding", "Emin", "Emax", "clamp", "traps")
_TRAPS: Final = [decimal.InvalidOperation, decimal.DivisionByZero, decimal.Overflow]
_STANDARD: Final = decimal.Context(28, decimal.ROUND_HALF_EVEN, -999_999, 999_999, 1, 0, [], _TRAPS)


def isolated[T](kind: type, function: Callable[..., T]) -> Callable[..., T]:
    """Wrap a function that runs code of this State class. Each call gets a new context."""
    declared = getattr(kind, "decimal_context", None)
    if declared is None:
        return lambda *arguments: Context().run(function, *arguments)
    if not isinstance(declared, decimal.Context):
        raise InvalidState(f"{kind.__name__}.decimal_context must be a ClassVar[decimal.Context]")

    def run(*arguments: Any) -> T:
        decimal.setcontext(declared.copy())
        return function(*arguments)

    return lambda *arguments: Context().run(run, *arguments)


@cache
def may_ignore_decimal_settings(kind: type, commands: Any) -> bool:
    """Whether a State computes with `Decimal`, but does not declare `decimal_context`."""
    if hasattr(kind, "decimal_context"):
        return False
    modules = filter(None, (sys.modules.get(base.__module__) for base in kind.__mro__))
    values = (value for module in modules for value in vars(module).values())
    return any(value is decimal or value is decimal.Decimal for value in values) or any(
        isinstance(part, inspect.DecimalType) for part in (*types_in(kind), *types_in(commands))
    )


def check_decimal_settings(kind: type, *contexts: decimal.Context) -> None:
    """Check that decimal arithmetic gives the same results as on other members.

    :raises InvalidState: the current context, or one of these, has settings of its own
    """
    for context in decimal.getcontext(), decimal.DefaultContext, *contexts:
        if _settings(context) != _settings(_STANDARD):
            raise InvalidState(
                f"this program has changed the settings of decimal, which {kind.__name__} ignores "
                "so that all members agree. Declare its own in the class: decimal_context: "
                f"ClassVar = decimal.Context(prec={context.prec}, "
                f"rounding=decimal.{context.rounding})"
            )
