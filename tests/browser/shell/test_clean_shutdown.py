"""A closed window marks a clean shutdown, so that its next start need not assume lost data."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest

from tests.browser.shell.conftest import start, wait_for

if TYPE_CHECKING:
    from playwright.sync_api import BrowserContext

    from tests.browser.site import Site

pytestmark = [pytest.mark.both, pytest.mark.slow]

CLOSES = {"chromium": 1, "firefox": 4}
"""How often the tab is closed: Firefox aborts the listener of a closed tab every other time."""
OWNERS = """() => Object.entries(localStorage)
  .filter(([key]) => key.endsWith("/owner")).map(([, value]) => value)"""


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
        (owner,) = page.evaluate(OWNERS)
        assert " stopped " in owner
        page.goto(address)
        wait_for(page, "running")
