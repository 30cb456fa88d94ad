"""Builds a static site of apps, and serves it. Runs on the developer's machine only.

Needs the `build` extra. Imports `_shell.page.settings`.
"""

import os
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor

Say = Callable[[str], None]
"""A callback that prints a progress message."""


class BuildError(Exception):
    """An app or a site cannot be built or served. The message says why, and how to fix it."""


WORKERS = min(os.cpu_count() or 1, 4)
"""How many processes a build runs at a time. Each Pyodide takes hundreds of megabytes."""


def concurrently[T, R](function: Callable[[T], R], items: Iterable[T]) -> list[R]:
    """Like `map`, for a function that spends its time waiting for another process."""
    with ThreadPoolExecutor(WORKERS) as pool:
        return list(pool.map(function, items))
