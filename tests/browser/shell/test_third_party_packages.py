"""Who follows the guide on third-party packages gets a page that uses them."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest
from playwright.sync_api import BrowserContext, expect

from tests.browser.console import collect_errors
from tests.docs.follow import follow
from tools.harness.repository import ROOT
from tools.harness.site import serve_folder
from wraft.web._tools.builder import BuildError
from wraft.web._tools.builder.site import Options, build


@pytest.mark.nightly
def test_a_page_uses_packages_of_pypi_and_npm(
    profile: BrowserContext, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("XDG_CACHE_HOME", str(ROOT / "build"))
    text = (ROOT / "docs/how_to/packages_in_a_page.md").read_text()
    follow(text.replace("```\nnpm install", "```sh\nnpm install"), tmp_path)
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


CLOCK = """
import zoneinfo
from datetime import datetime

from msgspec import Struct
from wraft.core import Context, command
from wraft.web import App, html as h

zoneinfo.reset_tzpath([])


class Clock(Struct):
    shown: str = "Look"

    @command
    def look(self, context: Context) -> None:
        self.shown = str(datetime.fromtimestamp(0, zoneinfo.ZoneInfo("Europe/Berlin")))


app = App(Clock, lambda clock, room: h.button(clock.shown, on_click=room.do.look))
"""


@pytest.mark.nightly
def test_an_app_with_time_zones_needs_tzdata_and_then_downloads_nothing_late(
    profile: BrowserContext, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(ROOT)  # for its cache
    app = tmp_path / "clock"
    subprocess.run(
        [sys.executable, "-m", "wraft", "web", "new", app.name], cwd=tmp_path, check=True
    )
    (app / "src/clock/page.py").write_text(CLOCK)
    options = Options(apps=(str(app),), out=tmp_path / "site", is_local=True)
    with pytest.raises(BuildError, match=r"imports zoneinfo.*tzdata"):
        build(options, print)
    project = app / "pyproject.toml"
    project.write_text(project.read_text().replace('["msgspec"', '["tzdata", "msgspec"'))
    build(options, print)
    for modules in options.out.rglob("*.zip"):  # An offline page could not download them.
        modules.unlink()
    with serve_folder(options.out) as port, profile.new_page() as page:
        page.goto(f"http://localhost:{port}/clock/")
        page.get_by_role("button", name="Look").click()
        expect(page.get_by_role("button", name="1970-01-01 01:00:00+01:00")).to_be_visible()
