"""Three windows are reloaded one after the other to get a newer site, while all of them write."""

from __future__ import annotations

import re
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import BrowserContext, expect

from tests.browser.cluster.window import Window
from tests.browser.site import Site, serve
from tools.harness.introducer import IntroducerProcess
from tools.harness.repository import ROOT
from tools.harness.site import build_site

pytestmark = pytest.mark.nightly

TUTORIAL = ROOT / "docs/how_to/updates.md"
TABLE = """
[build-system]
requires = ["hatchling"]
build-backend = "hatchling.build"

[project]
name = "shop"
version = "0.1.0"
dependencies = ["msgspec", "wraft-web"]

[tool.wraft]
entry = "shop:ShopPage"
title = "shop"
durability = "disk"
"""
PAGE = '''
from js import document
from pyodide.ffi import create_proxy


class ShopPage:
    """Sells tea without a pause, and takes some back if somebody presses the button."""

    def make_state(self):
        return Shop()

    def mount(self, member, root):
        self.member = member
        self.sold = self.failed = 0
        self.texts = {}
        for name in ("sold", "failed", "total"):
            self.texts[name] = document.createElement("output")
            self.texts[name].dataset.testid = name
            root.append(self.texts[name])
        if "TakeBack" in globals():
            button = document.createElement("button")
            button.dataset.testid = "take-back"
            button.textContent = "take back"
            press = create_proxy(lambda _: member.propose(TakeBack("TEA")))
            button.addEventListener("click", press)
            root.append(button)
        self.sell()

    def sell(self):
        self.member.submit(Sell("Tea"), self.on_sold)

    def on_sold(self, result):
        if isinstance(result, int):
            self.sold += 1
        else:
            self.failed += 1
        from js import setTimeout
        setTimeout(create_proxy(self.sell), 20)
        self.refresh()

    def refresh(self):
        self.texts["sold"].textContent = str(self.sold)
        self.texts["failed"].textContent = str(self.failed)
        self.texts["total"].textContent = str(sum(self.member.state.sold.values()))
'''


def build_shop(directory: Path, state: str) -> Path:
    """Build a site with this State."""
    source = directory / "shop/src/shop"
    source.mkdir(parents=True)
    (source / "__init__.py").write_text(state + PAGE)
    (directory / "shop/pyproject.toml").write_text(TABLE)
    return build_site(directory / "site", str(directory / "shop"))


@pytest.fixture
def sites(tmp_path: Path) -> list[Path]:
    """The sites of the tutorial's two versions."""
    states = re.findall(r"^```python\n(.*?)^```", TUTORIAL.read_text(), re.MULTILINE | re.DOTALL)[
        :2
    ]
    return [build_shop(tmp_path / str(number), state) for number, state in enumerate(states, 1)]


@pytest.fixture
def shop(sites: list[Path], tmp_path: Path, introducer: IntroducerProcess) -> Iterator[Site]:
    """The old site, served from a directory of its own."""
    shutil.copytree(sites[0], tmp_path / "served")
    with serve(tmp_path / "served") as site:
        site.settings(introducer=introducer.page_url)
        yield site


def wait_for_sales(windows: list[Window]) -> None:
    """Each window sells something more, and no write has failed."""
    for window in windows:
        sold = window.by_id("sold")
        before = sold.inner_text()
        expect(sold).not_to_have_text(before)
        expect(window.by_id("failed")).to_have_text("0")


def test_no_write_fails_while_windows_get_a_newer_site(
    context: BrowserContext, shop: Site, sites: list[Path]
) -> None:
    windows = [Window(context, origin, "shop") for origin in shop.origins[:3]]
    first, *others = windows
    links = first.start_cluster()
    for window in others:
        window.follow(next(link for link in links if link.startswith(window.origin)))
    for window in windows:
        window.wait_for("running")
        window.expect_fault_tolerance()
    wait_for_sales(windows)

    shutil.rmtree(shop.folder)
    shutil.copytree(sites[1], shop.folder)
    for window in windows:
        window.reload()
        window.wait_for("running")
        window.expect_fault_tolerance()
        wait_for_sales(windows)
        if window is first:
            window.by_id("take-back").click()
            expect(window.page.get_by_text("another device still shows an older")).to_be_visible()
    expect(first.by_id("state-version")).to_have_text("2")
    assert [error for window in windows for error in window.errors] == []
