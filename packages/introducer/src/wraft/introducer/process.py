"""What a process needs around its server: a log, an orderly stop, and enough open files."""

import asyncio
import contextlib
import errno
import logging
import sys
from typing import Any, Protocol


def write_log(level: str) -> None:
    """Write messages of this level and above to stderr."""
    logging.basicConfig(
        level=level.upper(), format="%(asctime)s %(levelname)s %(message)s", stream=sys.stderr
    )


# --- stopping: the first request drains the server, and the second one ends it -------------------


class Drainable(Protocol):
    """A server that can send its clients elsewhere."""

    async def drain(self, seconds: float) -> None:
        """Do so, spread over this time."""


class Shutdown:
    """The requests to stop."""

    def __init__(self) -> None:
        self._first = asyncio.Event()
        self._second = asyncio.Event()

    def request(self) -> None:
        """Stop, for example after a signal."""
        (self._second if self._first.is_set() else self._first).set()

    async def wait(self, server: Drainable, drain_seconds: float) -> None:
        """Wait for a request, and then until the server has drained. A second one ends that."""
        await self._first.wait()
        if drain_seconds > 0:
            tasks = [
                asyncio.create_task(server.drain(drain_seconds)),
                asyncio.create_task(self._second.wait()),
            ]
            done, left = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
            for task in left:
                task.cancel()
            for task in done:
                task.result()  # raises what has failed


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
