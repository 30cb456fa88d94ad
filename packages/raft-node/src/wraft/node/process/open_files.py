"""The limit of open files of this process.

Many systems set it to 1024, and let a process raise it. With as many clients, a member could not
connect to other members any more.
"""

from __future__ import annotations

import resource
from contextlib import suppress
from typing import Final

WANTED: Final = 8192
"""More than the clients and strangers that `ConnectSettings` allows."""


def raise_file_limit(wanted: int = WANTED) -> None:
    """Raise the limit to `wanted`, or as far as the system allows."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if hard != resource.RLIM_INFINITY:
        wanted = min(wanted, hard)
    if soft != resource.RLIM_INFINITY and soft < wanted:
        with suppress(OSError, ValueError):  # macOS has another limit besides.
            resource.setrlimit(resource.RLIMIT_NOFILE, (wanted, hard))
