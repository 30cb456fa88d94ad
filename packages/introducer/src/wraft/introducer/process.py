"""What a process needs around its server: a log and enough open files."""

import asyncio
import contextlib
import errno
import logging
import sys
from typing import Any


def write_log(level: str) -> None:
    """Write messages of this level and above to stderr."""
    logging.basicConfig(
        level=level.upper(), format="%(asctime)s %(levelname)s %(message)s", stream=sys.stderr
    )


# --- open files: each connection needs one -------------------------------------------------------

if sys.platform != "win32":  # Windows has no such limit
    import resource

logger = logging.getLogger("wraft.introducer")

_REPORT_SECONDS = 60.0


class OpenFileReports:
    """An exception handler of an event loop, which reports a lack of open files once a minute.

    asyncio would do it a thousand times a second, each time with a traceback.
    """

    def __init__(self) -> None:
        self._next = 0.0

    def __call__(self, loop: asyncio.AbstractEventLoop, context: dict[str, Any]) -> None:
        """Report an exception that nobody has caught."""
        error = context.get("exception")
        if not isinstance(error, OSError) or error.errno not in {errno.EMFILE, errno.ENFILE}:
            loop.default_exception_handler(context)
        elif loop.time() >= self._next:
            self._next = loop.time() + _REPORT_SECONDS
            logger.error("clients wait, because this process may not open more files (ulimit -n)")


def raise_file_limit(wanted: int) -> int | None:
    """Raise the limit of open files to `wanted`, or as far as the system allows.

    :returns: the limit if it is below `wanted`, else None
    """
    if sys.platform == "win32":
        return None
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if soft == resource.RLIM_INFINITY or soft >= wanted:
        return None
    reachable = wanted if hard == resource.RLIM_INFINITY else min(wanted, hard)
    with contextlib.suppress(OSError, ValueError):  # macOS has another limit besides
        resource.setrlimit(resource.RLIMIT_NOFILE, (reachable, hard))
    soft, _ = resource.getrlimit(resource.RLIMIT_NOFILE)
    return None if soft >= wanted else soft
