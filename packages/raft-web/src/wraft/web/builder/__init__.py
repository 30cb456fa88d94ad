"""Builds a static site of apps, and serves it. Runs on the developer's machine only.

Needs the extra `wraft-web[build]`. Imports `page.settings`.
"""

from collections.abc import Callable

Say = Callable[[str], None]
"""Gets a line for each step that takes time."""


class BuildError(Exception):
    """An app or a site cannot be made or served. The message says why, and what to do."""
