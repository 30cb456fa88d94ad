"""How much the browser still allows this site to store, without asking before every record."""

import asyncio
from typing import Any

from wraft.storage.indexeddb.browser import Browser

ASK_EVERY = 1024 * 1024
"""Bytes written between two requests to the browser. A request takes about a millisecond."""


class FreeSpace:
    """The last answer of the browser, minus what was written since then.

    What other pages write shows with the next answer.
    """

    def __init__(self, browser: Browser) -> None:
        self._browser = browser
        self._manager = browser.storage_manager
        self._proxies: list[Any] = []
        self.quota: int | None = None
        """Bytes that this site may store in all. None: the browser does not say."""
        self._free: int | None = None
        self._written = 0
        self._asking = False

    async def ask(self) -> None:
        """Wait for the first answer. Without an answer, free space and quota are unknown."""
        if not hasattr(self._manager, "estimate"):
            return
        answered: asyncio.Future[None] = asyncio.get_running_loop().create_future()

        def settled() -> None:
            self._asking = False
            if not answered.done():
                answered.set_result(None)

        def estimated(estimate: Any) -> None:
            # Browsers round these numbers, for privacy.
            self.quota = int(estimate.quota)
            self._free = max(self.quota - int(estimate.usage), 0)
            self._written = 0
            settled()

        def failed(_error: Any) -> None:
            settled()

        self._proxies = [self._browser.proxy(estimated), self._browser.proxy(failed)]
        self._start_request()
        await answered

    def subtract(self, size: int) -> None:
        """Count `size` bytes that were written."""
        self._written += size

    def estimate(self) -> int | None:
        """Return about how many bytes are free, or None if the browser does not say."""
        if self._free is None:
            return None
        if self._written >= ASK_EVERY and not self._asking:
            self._start_request()
        return max(self._free - self._written, 0)

    def close(self) -> None:
        """Ask no more. Idempotent."""
        if not self._asking:
            for proxy in self._proxies:
                proxy.destroy()
            self._proxies = []
        self._free = None

    def _start_request(self) -> None:
        self._asking = True
        self._manager.estimate().then(*self._proxies)
