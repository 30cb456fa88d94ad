"""Loads the State that a member replicates, by its name.

A name is "module:Class", or the name of an entry point that a package declares for its State:

    [project.entry-points."wraft.states"]
    todo = "todo.state:TodoState"
"""

import importlib
import sys
from importlib.metadata import entry_points
from pathlib import Path
from typing import Any, Final

from wraft.core import State
from wraft.core.unstable import commands_of
from wraft.node._errors import UnknownState

GROUP: Final = "wraft.states"


def load_state(name: str) -> State:
    """Create a new, empty state.

    Modules in the current directory are found as well, as with `python -m`.

    :param name: the name of an installed State, or "module:Class"
    :raises UnknownState: there is no such State, or it cannot be created without arguments
    """
    installed = {point.name: point.value for point in entry_points(group=GROUP)}
    reference = installed.get(name, name)
    module_name, colon, attributes = str(reference).partition(":")
    if not colon or not module_name or not attributes:
        known = ", ".join(sorted(installed)) or "none"
        raise UnknownState(
            f"unknown State {name!r}: use module:Class, or the name of an installed State ({known})"
        )
    factory: Any = _module(module_name, reference)
    for attribute in attributes.split("."):
        try:
            factory = getattr(factory, attribute)
        except AttributeError:
            raise UnknownState(f"{reference}: module {module_name} has no {attributes}") from None
    if not callable(factory):
        raise UnknownState(f"{reference} is not a class or function that returns a State")
    try:
        state = factory()
    except Exception as error:
        raise UnknownState(
            f"{reference} cannot be called without arguments: {_describe(error)}"
        ) from error
    if not callable(getattr(state, "apply", None)) and not commands_of(type(state)):
        raise UnknownState(f"{reference} is not a State: it has no @command methods")
    made: State = state
    return made


def reference_of(state: object) -> str:
    """Return "module:Class" for a state. The data directory stores it."""
    return f"{type(state).__module__}:{type(state).__qualname__}"


def _module(name: str, reference: str) -> Any:
    here = str(Path.cwd())
    if here not in sys.path:
        sys.path.insert(0, here)
    try:
        return importlib.import_module(name)
    except ModuleNotFoundError as error:
        if error.name is not None and (name == error.name or name.startswith(f"{error.name}.")):
            raise UnknownState(
                f"{reference}: module {error.name} is neither in the current directory nor "
                "installed"
            ) from error
        raise UnknownState(
            f"{reference}: module {name} needs {error.name}, which is not installed"
        ) from error
    except Exception as error:
        raise UnknownState(
            f"{reference}: module {name} failed to load: {_describe(error)}"
        ) from error


def _describe(error: Exception) -> str:
    return f"{type(error).__name__}: {error}"
