"""Who follows the guide on third-party packages gets a page that uses them."""

from __future__ import annotations

from pathlib import Path

import pytest
from playwright.sync_api import BrowserContext, expect

from tests.browser.console import collect_errors
from tests.docs.follow import follow
from tools.harness.repository import ROOT
from tools.harness.site import serve_folder


@pytest.mark.nightly
def test_a_page_uses_packages_of_pypi_and_npm(
    profile: BrowserContext, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("XDG_CACHE_HOME", str(ROOT / "build/caches"))
    (tmp_path / "node_modules").symlink_to(ROOT / "node_modules")
    text = (ROOT / "docs/how_to/packages_in_a_page.md").read_text()
    follow(text, tmp_path)
    app = tmp_path / "work/visitors"
    assert "humanize==" in (app / "wraft.lock").read_text()
    licences = (app / "site/licences.txt").read_text().lower()
    assert "humanize" in licences
    assert "uplot" in licences
    errors: list[str] = []
    with serve_folder(app / "site") as port, profile.new_page() as page:
        collect_errors(page, errors)
        page.goto(f"http://localhost:{port}/visitors/")
        expect(page.locator(".uplot canvas")).to_be_visible()
        page.get_by_role("button", name="Be the 1st visitor").click()
        expect(page.get_by_role("button", name="Be the 2nd visitor")).to_be_visible()
        expect(page.locator(".uplot .u-over")).to_have_css("position", "absolute")
    assert errors == []
