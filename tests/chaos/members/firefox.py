"""A member in Debian's unmodified Firefox. Playwright starts it and drives it by WebDriver BiDi."""

from __future__ import annotations

import os
import signal
from contextlib import suppress
from pathlib import Path

from playwright.async_api import BrowserContext, Playwright
from playwright.async_api import Error as PlaywrightError

from tests.chaos.members.member import Invitation, Unavailable
from tests.chaos.members.throttle import Throttle
from tests.chaos.members.window import Window
from tests.chaos.plan import MemberKind
from tools.harness.browsers import launch_options
from tools.harness.processes import descendants, send_signal
from tools.harness.repository import ROOT

START_FIREFOX = ROOT / "tests/browser/firefox"
CLEAR = """async () => {
  localStorage.clear();
  for (const { name } of await indexedDB.databases()) {
    await new Promise((done) => {
      const request = indexedDB.deleteDatabase(name);
      request.onsuccess = request.onerror = request.onblocked = done;
    });
  }
}"""


class Firefox(Window):
    """See `Window`."""

    kind = MemberKind.FIREFOX

    def __init__(
        self,
        name: str,
        invitation: Invitation,
        origin: str,
        profile: Path,
        *,
        playwright: Playwright,
    ) -> None:
        super().__init__(name, invitation, origin, profile)
        self._playwright = playwright
        self._context: BrowserContext | None = None
        self._throttle: Throttle | None = None

    async def _launch(self) -> BrowserContext:
        if self._context is None:
            options = {**launch_options("firefox"), "executable_path": START_FIREFOX}
            self._context = await self._playwright.firefox.launch_persistent_context(
                self._profile, **options
            )
            if self._context.browser is not None:
                self.version = f"Firefox {self._context.browser.version}"
        return self._context

    async def kill(self) -> None:
        context, self._context = self._context, None
        self._page = None
        await self.slow_down(1.0)
        send_signal(self._processes(), signal.SIGKILL)
        if context is not None:
            with suppress(PlaywrightError):
                await context.close()

    async def crash(self) -> None:
        page, self._page = self._require_page(), None
        send_signal(filter(_draws_pages, self._processes()), signal.SIGKILL)
        with suppress(PlaywrightError):
            await page.close()

    async def clear(self) -> None:
        await self._evaluate(CLEAR, None, seconds=10.0)
        await self.close()

    async def freeze(self) -> None:
        if not send_signal(self._processes(), signal.SIGSTOP):
            raise Unavailable(f"{self.name} does not run")

    async def resume(self) -> None:
        send_signal(self._processes(), signal.SIGCONT)

    def _processes(self) -> set[int]:
        """Find the processes that were started with its profile, and their descendants."""
        profile = os.fsencode(self._profile)
        found: set[int] = set()
        for process in descendants():
            with suppress(OSError):
                if profile in Path(f"/proc/{process}/cmdline").read_bytes().split(b"\0"):
                    found |= {process, *descendants(process)}
        return found

    async def slow_down(self, factor: float) -> None:
        throttle, self._throttle = self._throttle, None
        if throttle is not None:
            await throttle.stop()
        if factor > 1:
            if not (running := self._processes()):
                raise Unavailable(f"{self.name} does not run")
            self._throttle = Throttle(running, factor)


def _draws_pages(process: int) -> bool:
    with suppress(OSError):
        words = Path(f"/proc/{process}/cmdline").read_bytes().replace(b"\0", b" ").split()
        return b"-contentproc" in words and words[-1] == b"tab"
    return False
