"""What `wraft release` does. It runs on the developer's machine, and pages do not get it."""

from collections.abc import Callable
from typing import Any, NamedTuple

Say = Callable[[str], None]
"""A callback that prints a progress message."""


class ReleaseError(Exception):
    """A State cannot be released. The message says why, and how to fix it."""


class Loaded(NamedTuple):
    """An imported release."""

    number: int
    state: Any
    """Its empty state."""


def run_checks(*checks: Callable[[], None]) -> None:
    """Run all of these, so that one error can list everything that a release needs.

    :raises ReleaseError: one of them has
    """
    errors = []
    for check in checks:
        try:
            check()
        except ReleaseError as error:
            errors.append(error)
    if len(errors) > 1:
        raise ReleaseError("\n\n".join(dict.fromkeys(str(error).rstrip() for error in errors)))
    if errors:
        raise errors[0]
