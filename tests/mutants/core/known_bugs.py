"""Known bugs, and how to insert one into `wraft.core` for a while.

A bug replaces one piece of a function's source. If that piece no longer exists, a test fails.
"""

import __future__

import inspect
import pkgutil
import textwrap
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from importlib import import_module
from types import ModuleType
from typing import Any, NamedTuple

import wraft.core


class Bug(NamedTuple):
    """Replaces `right` by `wrong` in the only function of this name that contains it."""

    name: str
    function: str
    right: str
    wrong: str
    caught_by: tuple[str, ...]
    """The invariants of which one must detect it. Empty: a script or a unit test does."""
    profile: str | None = None
    """The profile that finds it soonest; None: the default of each seed."""
    shown_by: str = ""
    """A test in `tests/unit/core` that must fail."""
    first_seed: int = 0
    """Where the search starts. For a rare bug, a seed that has found it before saves time."""


class Place(NamedTuple):
    """Where a function is defined."""

    module: ModuleType
    owner: Any
    """The module, or a class in it."""
    source: str


@cache
def functions() -> dict[str, list[Place]]:
    """Return all functions and methods of `wraft.core` by name, except those of `testing`."""
    places: dict[str, list[Place]] = {}
    for info in pkgutil.walk_packages(wraft.core.__path__, "wraft.core."):
        if info.name.startswith("wraft.testing"):
            continue
        module = import_module(info.name)
        classes = [value for value in vars(module).values() if inspect.isclass(value)]
        for owner in (module, *(kind for kind in classes if kind.__module__ == info.name)):
            for name, value in vars(owner).items():
                function = getattr(value, "fget", None) or getattr(value, "__func__", value)
                if inspect.isfunction(function) and function.__module__ == info.name:
                    try:
                        source = textwrap.dedent(inspect.getsource(function))
                    except OSError:  # It was generated.
                        continue
                    places.setdefault(name, []).append(Place(module, owner, source))
    return places


def place_of(bug: Bug) -> Place:
    """Return the function that a bug changes.

    :raises LookupError: `right` occurs nowhere, or more than once
    """
    places = [place for place in functions().get(bug.function, ()) if bug.right in place.source]
    if len(places) != 1 or places[0].source.count(bug.right) != 1:
        raise LookupError(f"{bug.right!r} must occur exactly once in a function {bug.function}()")
    return places[0]


@contextmanager
def inserted(bug: Bug) -> Iterator[None]:
    """Insert a bug into `wraft.core` for this context.

    :raises LookupError: see `place_of`
    """
    module, owner, source = place_of(bug)
    code = compile(
        source.replace(bug.right, bug.wrong),
        f"<{bug.name}>",
        "exec",
        flags=__future__.annotations.compiler_flag,
    )
    defined: dict[str, Any] = {}
    exec(code, vars(module), defined)
    # The function itself changes, so that tables and modules that have imported it run the bug.
    function = plain(vars(owner)[bug.function])
    original = function.__code__
    function.__code__ = plain(defined[bug.function]).__code__
    try:
        yield
    finally:
        function.__code__ = original


def plain(value: Any) -> Any:
    """Return the function of a property, a class method or a decorated function."""
    return inspect.unwrap(getattr(value, "fget", None) or getattr(value, "__func__", value))


VOTES = ("vote stability", "election safety", "quorums")
COMMITTED = (
    "leader completeness",
    "state machine safety",
    "quorums",
    "exactly once",
    "running",
)
