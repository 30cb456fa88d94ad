"""A closed window marks a clean shutdown, so that its next start need not assume lost data."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest

from tests.browser.shell.conftest import start, until, wait_for

if TYPE_CHECKING:
    from playwright.sync_api import BrowserContext, Page

    from tests.browser.site import Site

pytestmark = [pytest.mark.both, pytest.mark.nightly]

CLOSES = {"chromium": 1, "firefox": 4}
"""How often the tab is closed: Firefox aborts the listener of a closed tab every other time."""
OWNERS = """() => Object.entries(localStorage)
  .filter(([key]) => key.endsWith("/owner")).map(([, value]) => value)"""


def wait_for_the_mark(page: Page) -> None:
    """The process of the closed window may still be at work."""
    until(page, lambda: [" stopped " in owner for owner in page.evaluate(OWNERS)] == [True])


def test_a_closed_window_marks_a_clean_shutdown(
    context: BrowserContext, site: Site, browser_name: str
) -> None:
    page = context.new_page()
    page.goto(site.url("#overview"))
    start(page, "browser")
    wait_for(page, "running")
    address = page.url
    for _ in range(CLOSES[browser_name]):
        page.close()
        page = context.new_page()
        page.goto(f"{site.origins[0]}/licences.txt")
        wait_for_the_mark(page)
        page.goto(address)
        wait_for(page, "running")
