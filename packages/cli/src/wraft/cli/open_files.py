"""The limit of open files, for the subcommands that run a server."""

import errno
import logging
import sys
import time
from contextlib import suppress

if sys.platform != "win32":  # Windows has no such limit
    import resource

_REPORT_SECONDS = 60.0


class OpenFileReports(logging.Filter):
    """Reduces file descriptor exhaustion to one line a minute, instead of a traceback per call."""

    _next = 0.0

    def filter(self, record: logging.LogRecord) -> bool:
        """Return whether to log the record."""
        error = record.exc_info[1] if record.exc_info else None
        if isinstance(error, OSError) and error.errno in {errno.EMFILE, errno.ENFILE}:
            if time.monotonic() < self._next:
                return False
            self._next = time.monotonic() + _REPORT_SECONDS
            record.msg = "cannot serve clients: this process has too many open files (ulimit -n)"
            record.args = record.exc_info = None
        # asyncio retries each failed `accept` a second later, even if the server has closed.
        return not (record.name == "asyncio" and "._start_serving(" in record.getMessage())


def raise_file_limit(wanted: int) -> int | None:
    """Raise the limit of open files towards `wanted`. Return it if it stays lower, else None."""
    if sys.platform == "win32":
        return None
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if soft == resource.RLIM_INFINITY or soft >= wanted:
        return None
    reachable = wanted if hard == resource.RLIM_INFINITY else min(wanted, hard)
    with suppress(OSError, ValueError):  # macOS has another limit besides
        resource.setrlimit(resource.RLIMIT_NOFILE, (reachable, hard))
    soft, _ = resource.getrlimit(resource.RLIMIT_NOFILE)
    return None if soft >= wanted else soft
