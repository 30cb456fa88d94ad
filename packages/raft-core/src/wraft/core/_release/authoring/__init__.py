"""What `wraft release` does. It runs on the developer's machine, and pages do not get it."""

from collections.abc import Callable

Say = Callable[[str], None]
"""A callback that prints a progress message."""


class ReleaseError(Exception):
    """A State cannot be released. The message says why, and how to fix it."""
