"""Builds a static site of apps, and serves it. Runs on the developer's machine only.

Needs the extra `wraft-web[build]`. Imports `_shell.page.settings`.
"""

from collections.abc import Callable

Say = Callable[[str], None]
"""A callback that prints a progress message."""


class BuildError(Exception):
    """An app or a site cannot be built or served. The message says why, and how to fix it."""
