"""Applies a command to any kind of State: one with `@command` methods, or one with `apply`."""

import inspect
from collections.abc import Callable
from contextvars import Context as Variables
from functools import partial
from typing import Any, Union, cast, get_type_hints

from msgspec.structs import astuple

from wraft.core._commands.methods import DISPATCHERS, commands_of
from wraft.core._context import Context
from wraft.core._values.isolation import isolated
from wraft.core._values.structure import field_names, has_fields
from wraft.core.interfaces import ApplyState, SnapshotState, State


def types_of_apply(state: State) -> tuple[Any, Any]:
    """Return the types of commands and of results, for a State that has passed `check_class`.

    For a State with `@command` the second is `Any`, because each has its own result type.
    """
    if methods := commands_of(type(state)):
        return Union[tuple(method.call_type for method in methods.values())], Any  # noqa: UP007 - of a tuple
    apply = cast("ApplyState[Any, Any]", state).apply
    hints = get_type_hints(apply)
    return hints[next(iter(inspect.signature(apply).parameters))], hints["return"]


def apply_function(state: State) -> Callable[[Any, Context], Any]:
    """Return `apply(command, context)` for any kind of State. It rolls nothing back."""
    methods = commands_of(type(state))

    def dispatch(call: Any, context: Context) -> Any:
        return methods[call.__command__.name].apply(state, call, context)

    def dispatch_isolated(call: Any, context: Context) -> Any:
        method = methods[call.__command__.name]
        if not method.is_direct:  # The direct cases save a call for each copy of the State.
            return Variables().run(method.apply, state, call, context)
        if method.context_name:
            return Variables().run(method.function, state, context, *astuple(call))
        return Variables().run(method.function, state, *astuple(call))

    DISPATCHERS.update((dispatch.__code__, dispatch_isolated.__code__))
    if methods and not hasattr(state, "__dict__") and not hasattr(state, "decimal_context"):
        return dispatch_isolated  # the usual case, with one call less
    apply = dispatch if methods else cast("ApplyState[Any, Any]", state).apply
    is_stored_by_fields = has_fields(type(state)) and not isinstance(state, SnapshotState)
    if is_stored_by_fields and hasattr(state, "__dict__"):
        apply = partial(_apply_to_fields, apply, state, frozenset(field_names(type(state))))
    return isolated(type(state), apply)


def _apply_to_fields(
    apply: Callable[..., Any], state: Any, names: frozenset[str], command: Any, context: Context
) -> Any:
    """Fail a command that creates an attribute, as it would on a Struct. No snapshot has those."""
    try:
        result = apply(command, context)
    finally:
        others = sorted(vars(state).keys() - names)
        for name in others:
            del vars(state)[name]
    # A cached property is just dropped, because the next command may invalidate it.
    others = [other for other in others if not hasattr(getattr(type(state), other, 0), "__get__")]
    if others:
        raise AttributeError(
            f"{type(state).__name__}.{others[0]} is not a field, so it cannot be stored: declare "
            "it with an annotation"
        )
    return result


def wants_rollback(state: object) -> bool:
    """Whether the State's class lacks the declaration `rollback = False`."""
    return getattr(type(state), "rollback", True) is not False
