"""Reads from a State what ``apply`` takes and returns, and which versions it can apply."""

import inspect
from typing import Any, get_type_hints

from wraft.core.errors import InvalidState
from wraft.core.interfaces import State


def types_of_apply(state: State[Any, Any]) -> tuple[Any, Any]:
    """Return the types of commands and of results.

    :raises InvalidState: ``apply`` is missing, is not a plain function, or is not annotated
    """
    name = type(state).__name__
    if isinstance(state, type):
        raise InvalidState(f"{state.__name__} is a class: pass an instance of it")
    apply = getattr(state, "apply", None)
    if not callable(apply):
        raise InvalidState(f"{name} has no method apply(self, command)")
    if inspect.iscoroutinefunction(apply) or inspect.isgeneratorfunction(apply):
        raise InvalidState(f"{name}.apply must be a plain function, without async or yield")
    try:
        hints = get_type_hints(apply)
    except NameError as error:
        raise InvalidState(
            f"the annotations of {name}.apply cannot be resolved ({error}): "
            "define its types at the top level of a module"
        ) from error
    parameters = list(inspect.signature(apply).parameters)
    is_right = len(parameters) == 1 or parameters[1:] == ["version"]
    if not is_right or parameters[0] not in hints or "return" not in hints:
        raise InvalidState(
            f"{name}.apply must take one command and annotate it and the result: "
            "def apply(self, command: MyCommand) -> MyResult. "
            "A second parameter must be version: int = 0"
        )
    return hints[parameters[0]], hints["return"]


def takes_version(state: State[Any, Any]) -> bool:
    """Whether ``apply`` also takes the version in force."""
    return len(inspect.signature(state.apply).parameters) == 2


def supported_version(state: State[Any, Any]) -> int:
    """Return the latest version that this State can apply: its ``state_version``, or 0.

    :raises InvalidState: it is not a whole number from 0 on
    """
    version = getattr(state, "state_version", 0)
    if type(version) is not int or version < 0:
        name = type(state).__name__
        raise InvalidState(
            f"{name}.state_version is {version!r}, but must be a whole number: "
            "state_version: ClassVar[int] = 1"
        )
    return version
