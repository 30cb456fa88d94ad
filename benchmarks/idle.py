"""Measures what three open windows cost while nobody does anything: `make bench NAME=idle`."""

import argparse
import asyncio
import sys
import time
from collections.abc import Sequence
from contextlib import AsyncExitStack
from pathlib import Path
from tempfile import TemporaryDirectory

from playwright.async_api import BrowserContext, CDPSession, Page, async_playwright

from benchmarks.browser import hidden_window, serving
from benchmarks.browser.loads import LOCAL_STORAGE
from benchmarks.browser.processor_time import sum_processes
from tools.harness.options import number
from tools.harness.repository import ROOT
from tools.harness.site import build_site

SETTLED = "any one may fail"
AFTER_LOADING = 60.0
"""Seconds in which the browser still frees the memory that loading took."""


async def measure(site: Path, seconds: float) -> None:
    """Print the processor time of visible and of hidden windows."""
    async with AsyncExitStack() as stack:
        profile = stack.enter_context(TemporaryDirectory(prefix="wraft-idle-"))
        playwright = await stack.enter_async_context(async_playwright())
        served = stack.enter_context(serving.serve(site))
        pages = await stack.enter_async_context(
            hidden_window.open_windows(playwright, Path(profile))
        )
        addresses = served.bench[LOCAL_STORAGE]
        await _form(pages, [address.replace("/bench/", "/todo/") for address in addresses])
        session = await _browser(pages[0].context)
        print(f"Each of {len(pages)} idle windows, in percent of a processor:")
        await asyncio.sleep(min(seconds * 2, AFTER_LOADING))
        # Here each window has a blinking text cursor. On a screen only one has it.
        await _report("with a text cursor", session, len(pages), seconds)
        for page in pages:
            await page.evaluate("document.activeElement.blur()")
        await _report("visible", session, len(pages), seconds)
        for page in pages:
            await hidden_window.hide(page)
        await _report("hidden", session, len(pages), seconds)


async def _form(pages: Sequence[Page], addresses: Sequence[str]) -> None:
    first, *others = pages
    await first.goto(addresses[0])
    await first.wait_for_selector("html[data-raft=running]", state="attached")
    key = first.url.partition("#")[2]
    for page, address in zip(others, addresses[1:], strict=True):
        await page.goto(f"{address}#{key}", wait_until="commit")
    for page in pages:
        tolerance = page.get_by_test_id("fault-tolerance").filter(has_text=SETTLED)
        await tolerance.wait_for(state="attached")


async def _browser(context: BrowserContext) -> CDPSession:
    if context.browser is None:
        raise RuntimeError("this version of Playwright does not give access to the browser")
    return await context.browser.new_browser_cdp_session()


async def _report(name: str, session: CDPSession, windows: int, seconds: float) -> None:
    await asyncio.sleep(min(seconds, 5.0))  # until the last change is drawn
    before = sum_processes((await session.send("SystemInfo.getProcessInfo"))["processInfo"])
    started = time.monotonic()
    await asyncio.sleep(seconds)
    after = sum_processes((await session.send("SystemInfo.getProcessInfo"))["processInfo"])
    used = after - before
    share = 100 / windows / (time.monotonic() - started)
    rest = used.network + used.storage + used.rest
    print(f"  {name:18} {used.pages * share:5.2f} in the page, {rest * share:5.2f} in the browser")


def main(arguments: Sequence[str]) -> int:
    """Run the command; return its exit status."""
    parser = argparse.ArgumentParser(prog="benchmarks.idle", description=__doc__)
    parser.add_argument("--seconds", type=number(0.1), default=30.0, help="%(default)s")
    parser.add_argument("--site", type=Path, help="a built site with the todo app")
    options = parser.parse_args(arguments)
    if reason := hidden_window.reason_to_skip("chromium"):
        print(f"idle: {reason}", file=sys.stderr)
        return 1
    site = options.site or build_site(ROOT / "build/idle-site", "apps/todo")
    asyncio.run(measure(site, options.seconds))
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
