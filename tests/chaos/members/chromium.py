"""A member in a Chromium as users run it, which can be hidden and killed."""

from __future__ import annotations

import asyncio
import signal
from contextlib import suppress
from pathlib import Path

from playwright.async_api import Browser, BrowserContext, CDPSession, Page, Playwright
from playwright.async_api import Error as PlaywrightError

from tests.chaos.members.member import Invitation, Unavailable
from tests.chaos.members.window import Window
from tests.chaos.plan import MemberKind
from tools.harness.browsers import STORAGE_TYPES, ChromiumProcess
from tools.harness.processes import descendants, send_signal
from wraft.transport.common import Durability

ARGUMENTS = (
    "--no-default-browser-check",
    "--hide-crash-restore-bubble",
    "--disable-hang-monitor",
)
OPEN_TAB = "() => { window.open('about:blank', '_blank', 'noopener'); }"
FILL = """() => {
  let size = 5 * 1024 * 1024, text = "";
  while (size >= 1) {
    const longer = text + "x".repeat(size);
    try { localStorage.setItem("filler", longer); text = longer; }
    catch (error) { size = Math.floor(size / 2); }
  }
}"""
EMPTY = "() => localStorage.removeItem('filler')"
QUOTA = 16 * 1024
"""Bytes of a filled quota: less than the page has stored."""


class Chromium(Window):
    """See `Window`.

    :param display: the X display on which its window can be hidden; None starts it headless
    """

    kind = MemberKind.CHROMIUM

    def __init__(
        self,
        name: str,
        invitation: Invitation,
        origin: str,
        profile: Path,
        *,
        playwright: Playwright,
        display: str | None,
    ) -> None:
        super().__init__(name, invitation, origin, profile)
        self._playwright = playwright
        self._display = display
        self._process: ChromiumProcess | None = None
        self._browser: Browser | None = None
        self._devtools: CDPSession | None = None
        self._front: Page | None = None

    async def _launch(self) -> BrowserContext:
        if self._browser is None:
            self._process = ChromiumProcess(
                self._profile,
                self._playwright.chromium.executable_path,
                *ARGUMENTS,
                display=self._display,
            )
            endpoint = await asyncio.to_thread(self._process.endpoint)
            self._browser = await self._playwright.chromium.connect_over_cdp(
                endpoint, no_defaults=True
            )
            self.version = f"Chromium {self._browser.version}"
        return self._browser.contexts[0]

    async def _prepare(self, page: Page) -> None:
        # Packets can be dropped only if there is some latency, and this was set before the first
        # RTCPeerConnection.
        self._devtools = await page.context.new_cdp_session(page)
        await self._devtools.send("Network.enable")
        await self._emulate_network()

    async def _on_loaded(self, page: Page) -> None:
        # A killed browser loses the last changes of local storage: also that it was emptied.
        await page.evaluate(EMPTY)

    async def kill(self) -> None:
        process, self._process = self._process, None
        browser, self._browser = self._browser, None
        self._page = self._devtools = self._front = None
        if process is not None:
            await asyncio.to_thread(process.kill)
        if browser is not None:
            with suppress(PlaywrightError):
                await browser.close()

    async def crash(self) -> None:
        page = self._require_page()
        with suppress(PlaywrightError):
            await page.goto("chrome://crash")
        self._page = None
        with suppress(PlaywrightError):
            await page.close()

    async def clear(self) -> None:
        self._require_page()
        if self._devtools is not None:
            await self._devtools.send(
                "Storage.clearDataForOrigin",
                {"origin": self._origin, "storageTypes": STORAGE_TYPES},
            )
        await self.close()

    async def freeze(self) -> None:
        if not send_signal(await self._renderers(), signal.SIGSTOP):
            raise Unavailable(f"{self.name} has no renderer")

    async def resume(self) -> None:
        if self._process is not None:
            # All processes: DevTools may wait for a frozen one, so it cannot name the renderers.
            send_signal(descendants(self._process.pid), signal.SIGCONT)

    async def _renderers(self) -> list[int]:
        if self._browser is None:
            return []
        devtools = await self._browser.new_browser_cdp_session()
        found = await devtools.send("SystemInfo.getProcessInfo")
        await devtools.detach()
        return [process["id"] for process in found["processInfo"] if process["type"] == "renderer"]

    async def slow_down(self, factor: float) -> None:
        if self._devtools is not None:
            await self._devtools.send("Emulation.setCPUThrottlingRate", {"rate": factor})
        elif factor > 1:
            raise Unavailable(f"{self.name} has no window")

    async def set_partitioned(self, *, partitioned: bool) -> None:
        """Drop all packets that this page sends and receives."""
        if partitioned:
            self._require_page()
        await self._emulate_network(**({"packetLoss": 100} if partitioned else {}))

    async def set_delay(self, milliseconds: float) -> None:
        """Delay all packets of this page; 0 ends the delay."""
        if milliseconds:
            self._require_page()
        await self._emulate_network(latency=max(milliseconds, 1.0))

    async def _emulate_network(self, **changes: float) -> None:
        if self._devtools is not None:
            normal = {"latency": 1, "downloadThroughput": -1, "uploadThroughput": -1}
            await self._devtools.send(
                "Network.emulateNetworkConditions", {"offline": False, **normal, **changes}
            )

    async def hide(self) -> None:
        """Open another tab in front of the page."""
        page = self._require_page()
        async with page.context.expect_page() as opened:
            await page.evaluate(OPEN_TAB)
        self._front = await opened.value

    async def show(self) -> None:
        """Close the tab in front of the page."""
        front, self._front = self._front, None
        if front is not None:
            with suppress(PlaywrightError):
                await front.close()

    async def fill_storage(self) -> None:
        """Use up the storage quota of the page's origin."""
        page = self._require_page()
        if self._invitation.durability is Durability.BROWSER:
            await page.evaluate(FILL)
        else:
            await self._override_quota(quotaSize=QUOTA)

    async def free_storage(self) -> None:
        """End `fill_storage`."""
        if self._invitation.durability is Durability.BROWSER:
            await self._require_page().evaluate(EMPTY)
        else:
            await self._override_quota()

    async def _override_quota(self, **size: int) -> None:
        if self._devtools is not None:
            await self._devtools.send(
                "Storage.overrideQuotaForOrigin", {"origin": self._origin, **size}
            )
