"""Three headless windows: of one browser, as users have them, or of three separate browsers."""

from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from pathlib import Path

from playwright.async_api import BrowserContext, Playwright
from playwright.async_api import Error as PlaywrightError

from tools.harness.browsers import FIREFOX, launch_options

WINDOWS = 3
TIMEOUT = 120_000
"""Milliseconds. Python starts slowly in three new windows on a busy machine."""


class BrowserMissing(Exception):
    """The browser is not installed. The message says how to install it."""


def installed(playwright: Playwright) -> list[str]:
    """Return the browsers to measure by default: Chromium, and Firefox if it is installed."""
    if FIREFOX or Path(playwright.firefox.executable_path).exists():
        return ["chromium", "firefox"]
    return ["chromium"]


@asynccontextmanager
async def contexts(
    playwright: Playwright, browser: str, profiles: Path, *, separate: bool
) -> AsyncIterator[list[BrowserContext]]:
    """Start browsers; yield a context for each window.

    :param profiles: a folder for new profiles, which cache what the first window has compiled
    :param separate: start a browser for each window
    :raises BrowserMissing: the browser is not installed
    """
    async with AsyncExitStack() as stack:
        opened = []
        for number in range(WINDOWS if separate else 1):
            context = await _launch(playwright, browser, profiles / f"{browser}{number}")
            stack.push_async_callback(context.close)
            context.set_default_timeout(TIMEOUT)
            opened.append(context)
        yield opened if separate else opened * WINDOWS


async def _launch(playwright: Playwright, browser: str, profile: Path) -> BrowserContext:
    kind = playwright.firefox if browser == "firefox" else playwright.chromium
    try:
        return await kind.launch_persistent_context(profile, **launch_options(browser))
    except PlaywrightError as error:
        if "Executable doesn't exist" not in str(error):
            raise
        package = "firefox-esr" if browser == "firefox" else "chromium"
        raise BrowserMissing(
            f"{browser} is not installed: install Debian's {package}, or run "
            f".venv/bin/playwright install --with-deps {browser}"
        ) from None


def version_of(contexts: list[BrowserContext]) -> str:
    """Return the browser's name and version."""
    browser = contexts[0].browser
    return f"{browser.browser_type.name} {browser.version}" if browser is not None else "a browser"
