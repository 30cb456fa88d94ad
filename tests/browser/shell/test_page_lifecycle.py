"""Pages that return from the browser's cache, come online again, or are older than their site."""

from __future__ import annotations

import shutil
from pathlib import Path
from typing import Any

import pytest
from playwright.sync_api import BrowserContext, BrowserType, Page, expect

from tests.browser.browsers import TIMEOUT
from tests.browser.console import collect_errors
from tests.browser.shell.conftest import OpenPage, wait_for
from tests.browser.site import Site, serve
from tools.harness.introducer import IntroducerProcess
from tools.harness.repository import ROOT
from tools.harness.site import build_site

pytestmark = pytest.mark.nightly

RECORD_PERSISTED = """
addEventListener("pageshow", (event) => {
    if (event.persisted) sessionStorage.persisted = "yes";
});
"""

RUNS_AGAIN = """
(before) => performance.timeOrigin > before && document.documentElement.dataset.raft === "running"
"""
VISITS = 8
COUNT_SOCKETS = """
window.sockets = 0;
window.WebSocket = new Proxy(WebSocket, {
    construct: (make, args) => { window.sockets += 1; return new make(...args); },
});
"""


def test_a_page_from_the_back_forward_cache_reloads(
    browser_type: BrowserType,
    browser_type_launch_args: dict[str, Any],
    browser_name: str,
    site: Site,
) -> None:
    site.settings(target_size=1)
    options = {**browser_type_launch_args}
    if browser_name == "chromium":  # Playwright disables this cache
        options["ignore_default_args"] = ["--disable-back-forward-cache"]
    with browser_type.launch_persistent_context("", **options) as context:
        context.set_default_timeout(TIMEOUT)
        page = context.new_page()
        page.add_init_script(RECORD_PERSISTED)
        page.goto(site.url(), wait_until="commit")
        wait_for(page, "running")
        # Chromium may drop a page from this cache, for example while the page downloads a file.
        # The page then opens anew, which must work as well, and is left once more.
        for total in range(1, VISITS + 1):
            page.get_by_test_id("add-1").click()
            expect(page.get_by_test_id("total")).to_have_text(str(total))
            opened_at = page.evaluate("performance.timeOrigin")
            page.goto(f"{site.origins[0]}/licences.txt")
            page.go_back(wait_until="commit")
            page.wait_for_function(RUNS_AGAIN, arg=opened_at)
            expect(page.get_by_test_id("total")).to_have_text(str(total))
            # Firefox does not cache these pages.
            if browser_name != "chromium" or page.evaluate("sessionStorage.persisted"):
                break
        else:
            pytest.fail(f"Chromium has cached the page in none of {VISITS} visits")
        page.get_by_test_id("add-1").click()
        expect(page.get_by_test_id("total")).to_have_text(str(total + 1))


def test_a_page_that_is_online_again_reconnects_to_the_introducer(
    site: Site, introducer: IntroducerProcess, open_page: OpenPage
) -> None:
    site.settings(introducer=introducer.page_url, target_size=1)
    page = open_page(script=COUNT_SOCKETS)
    wait_for(page, "running")
    expect(page.get_by_test_id("introducer-state")).to_have_text("connected")
    before = page.evaluate("sockets")
    assert before > 0
    page.evaluate("dispatchEvent(new Event('online'))")
    page.wait_for_function("before => sockets > before", arg=before)
    expect(page.get_by_test_id("introducer-state")).to_have_text("connected")


def test_windows_of_two_builds_work_together(
    context: BrowserContext, served: Site, introducer: IntroducerProcess, tmp_path: Path
) -> None:
    folder = shutil.copytree(served.folder, tmp_path / "site")
    before = {file for file in folder.rglob("*") if file.is_file()}
    errors: list[str] = []

    def open_page(address: str) -> Page:
        page = context.new_page()
        collect_errors(page, errors)
        page.goto(address, wait_until="commit")
        return page

    with serve(folder) as site:
        site.settings(introducer=introducer.page_url, target_size=1)
        old = open_page(site.url())
        wait_for(old, "running")
        build_site(folder, str(_newer_counter(tmp_path)))
        assert not all(file.exists() for file in before), "both builds are the same"

        new = open_page(site.url("#" + old.url.partition("#")[2], 1))
        wait_for(new, "running")
        old.get_by_test_id("add-1").click()
        expect(new.get_by_test_id("total")).to_have_text("in all 1")
        new.get_by_test_id("add-1").click()
        expect(old.get_by_test_id("total")).to_have_text("2")
        old.reload(wait_until="commit")
        wait_for(old, "running")
        expect(old.get_by_test_id("total")).to_have_text("in all 2")
        for page in old, new:
            page.close()
    assert errors == []


def _newer_counter(folder: Path) -> Path:
    """The counter app with another text."""
    app = folder / "counter"
    shutil.copytree(ROOT / "tests/browser/shell/counter", app)
    module = app / "src/counter/__init__.py"
    text = module.read_text(encoding="utf-8")
    shown = "str(self.member.state.total)"
    assert shown in text
    module.write_text(text.replace(shown, 'f"in all {self.member.state.total}"'), encoding="utf-8")
    return app
