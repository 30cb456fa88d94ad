"""Browsers that visit a site which was set up according to the hosting guide."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from playwright.sync_api import Browser, BrowserContext, Playwright

from tests.browser.browsers import TIMEOUT
from tools.harness.browsers import launch_options
from tools.harness.repository import ROOT

GUIDE = ROOT / "docs/how_to/host_a_page.md"


@contextmanager
def chromium(playwright: Playwright, port: int) -> Iterator[Browser]:
    """Run a browser for which the site's hosts have their HTTPS at this local port."""
    options = launch_options("chromium")
    options["args"] += [
        f"--host-resolver-rules=MAP *.example.org 127.0.0.1:{port}",
        "--ignore-certificate-errors",
    ]
    with playwright.chromium.launch(**options) as browser:
        yield browser


def device(browser: Browser) -> BrowserContext:
    context = browser.new_context(viewport={"width": 390, "height": 844})
    context.set_default_timeout(TIMEOUT)
    return context
