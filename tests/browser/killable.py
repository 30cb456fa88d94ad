"""A browser that a test can kill and start again with the same profile."""

from __future__ import annotations

import os
import signal
from collections.abc import Callable
from contextlib import suppress

from playwright.sync_api import BrowserContext, Error

from tests.browser.browsers import TIMEOUT
from tools.harness.processes import descendants


class KillableBrowser:
    """A browser, started by `launch`.

    :param launch: starts it with its profile, and returns its context
    """

    def __init__(self, launch: Callable[[], BrowserContext]) -> None:
        self._launch = launch
        self._processes: set[int] = set()
        self._context: BrowserContext | None = None

    @property
    def context(self) -> BrowserContext:
        """The context of the running browser."""
        assert self._context is not None, "the browser does not run"
        return self._context

    def launch(self) -> BrowserContext:
        """Start it."""
        before = descendants()
        self._context = self._launch()
        self._context.set_default_timeout(TIMEOUT)
        new, self._processes = descendants() - before, set()
        for process in new:
            # Another browser may have started a process meanwhile. Each leads a session of its own.
            with suppress(ProcessLookupError):
                if os.getsid(process) in new:
                    self._processes.add(process)
        assert self._processes, "the browser has no session of its own"
        return self._context

    def kill(self) -> None:
        """Kill all of its processes with SIGKILL."""
        context, self._context = self._context, None
        if context is None:
            return
        for process in self._processes:
            with suppress(ProcessLookupError):
                os.kill(process, signal.SIGKILL)
        with suppress(Error):
            context.close()

    def close(self) -> None:
        """End it after all of its windows are closed."""
        context, self._context = self.context, None
        context.close()
