"""Loads the State that a member replicates, by its name.

A name is "module:Class", or the name of an entry point that a package declares for its State:

    [project.entry-points."wraft.states"]
    todo = "todo.state:TodoState"
"""

import sys
from importlib.metadata import entry_points
from importlib.util import find_spec
from pathlib import Path
from pkgutil import resolve_name
from traceback import extract_tb
from typing import Final

from wraft.core import State
from wraft.core.unstable import commands_of, importing_state
from wraft.node._errors import UnknownState

GROUP: Final = "wraft.states"


def load_state(name: str) -> State:
    """Create a new, empty state.

    Modules in the current directory are found as well, as with `python -m`.

    :param name: the name of an installed State, or "module:Class"
    :raises UnknownState: there is no such State, or it cannot be created without arguments
    """
    reference = _resolve(name)
    try:
        with importing_state(reference):
            factory = resolve_name(reference)
    except Exception as error:  # Importing runs the user's code, which can raise anything.
        is_missing = isinstance(error, ModuleNotFoundError)
        where = " from the current directory or an installed package" if is_missing else ""
        raise UnknownState(f"{reference} cannot be imported{where}: {_describe(error)}") from error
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


def locate_state(name: str) -> tuple[str, Path]:
    """Return "module:Class" for a State, and the folder of its code, without importing it.

    :raises UnknownState: there is no such module
    """
    reference = _resolve(name)
    package = reference.partition(":")[0].partition(".")[0]
    spec = find_spec(package) if package.isidentifier() else None
    if spec is not None and spec.submodule_search_locations:
        return reference, Path(next(iter(spec.submodule_search_locations)))
    if spec is not None and spec.origin and spec.has_location:
        return reference, Path(spec.origin).parent
    raise UnknownState(
        f"there is no module {package} in the current directory, nor is it installed"
    )


def _resolve(name: str) -> str:
    """Return "module:Class", and make the modules in the current directory importable."""
    installed = {point.name: point.value for point in entry_points(group=GROUP)}
    reference = installed.get(name, name)
    module_name, colon, attributes = str(reference).partition(":")
    if not colon or not module_name or not attributes:
        known = ", ".join(sorted(installed)) or "none"
        raise UnknownState(
            f"unknown State {name!r}: use module:Class, or the name of an installed State ({known})"
        )
    if (here := str(Path.cwd())) not in sys.path:
        sys.path.insert(0, here)
    return reference


def reference_of(state: object) -> str:
    """Return "module:Class" for a state. The data directory stores it."""
    return f"{type(state).__module__}:{type(state).__qualname__}"


def _describe(error: Exception) -> str:
    """Include the last line of the author's module that led to the error."""
    text = f"{type(error).__name__}: {error}"
    if isinstance(error, SyntaxError):  # It names its own line.
        return text
    frames = [frame for frame in extract_tb(error.__traceback__) if frame.name == "<module>"]
    return f"{text} ({frames[-1].filename}:{frames[-1].lineno})" if frames else text
