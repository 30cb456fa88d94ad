"""Browsers that tests can kill, with a page that uses the storages."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from playwright.sync_api import BrowserContext, BrowserType, Error, Page

from tests.browser.browsers import browser_options
from tests.browser.killable import KillableBrowser
from tests.browser.site import Site

HERE = Path(__file__).parent
QUOTA = 50 * 1024 * 1024
"""Bytes that a page can store: little, so that filling it is quick, but enough for the
write-ahead log that Firefox keeps during thousands of transactions."""


class StorageBrowser(KillableBrowser):
    """A browser with the page `storage.html`."""

    def __init__(self, launch: Callable[[], BrowserContext], site: Site) -> None:
        super().__init__(launch)
        self._site = site

    def start(self) -> Page:
        """Start the browser and open the page."""
        self.launch()
        try:
            return self.open_page()
        except Error as error:
            if "crashed" not in str(error):
                raise
            # If a Chromium is killed while it writes its cache, its next tab can crash.
            return self.open_page()

    def open_page(self) -> Page:
        """Open the page in a new tab."""
        page = self.context.new_page()
        page.goto(f"{self._site.origins[0]}/storage.html")
        page.wait_for_function("window.ready")
        return page


@pytest.fixture
def storage_site(site: Site, kit: None) -> Site:
    for name in ("storage.html", "storage_page.py"):
        site.add(f"/{name}", (HERE / name).read_text(encoding="utf-8"))
    return site


@pytest.fixture
def own_browser(
    browser_type: BrowserType,
    browser_type_launch_args: dict[str, Any],
    browser_name: str,
    storage_site: Site,
    tmp_path: Path,
) -> Iterator[StorageBrowser]:
    # In kilobytes, for all sites together. One site gets a fifth.
    quota = {"dom.quotaManager.temporaryStorage.fixedLimit": 5 * QUOTA // 1024}
    options = {**browser_type_launch_args, **browser_options(browser_name, **quota)}

    def launch() -> BrowserContext:
        return browser_type.launch_persistent_context(tmp_path, **options)

    browser = StorageBrowser(launch, storage_site)
    yield browser
    browser.kill()
