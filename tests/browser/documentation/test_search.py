"""The documentation site works when it is opened from disk."""

import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import BrowserContext, Page, expect

from tools.harness.repository import ROOT


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The site without the visualization, as `make docs` builds it."""
    out = tmp_path_factory.mktemp("documentation")
    command = [sys.executable, "-m", "sphinx", "--quiet", "--fail-on-warning", "--keep-going"]
    built = subprocess.run(
        [
            *command,
            "--nitpicky",
            "--conf-dir",
            "docs",
            "--doctree-dir",
            out / "trees",
            ".",
            out,
        ],
        check=False,
        cwd=ROOT,
        capture_output=True,
        text=True,
    )
    assert built.returncode == 0, built.stderr
    return out


@pytest.fixture
def reader(profile: BrowserContext) -> Iterator[Page]:
    """A page of the browser; the site of the apps is not needed."""
    page = profile.new_page()
    yield page
    page.close()


@pytest.mark.nightly
def test_a_reader_finds_a_page_by_a_word(reader: Page, folder: Path) -> None:
    errors: list[str] = []
    reader.on("pageerror", lambda error: errors.append(str(error)))
    reader.set_viewport_size({"width": 1280, "height": 800})
    reader.goto((folder / "index.html").as_uri())
    field = reader.get_by_role("textbox", name="Search")
    field.fill("survivor")
    field.press("Enter")
    reader.get_by_role("link", name="Recover from a lost majority").last.click()
    expect(reader.get_by_role("heading", level=1)).to_contain_text("Recover from a lost majority")
    assert errors == []


@pytest.mark.nightly
@pytest.mark.parametrize("part", ["State", "Storage", "Transport"])
def test_a_search_for_a_custom_plugin_finds_its_guide(
    reader: Page, folder: Path, part: str
) -> None:
    reader.goto(f"{(folder / 'search.html').as_uri()}?q=custom+{part.lower()}+plugin")
    expect(reader.locator("#search-results").get_by_text(f"Write a {part}")).to_be_visible()


@pytest.mark.nightly
@pytest.mark.parametrize("name", ["index", "tutorials/pytest", "reference/api/core"])
def test_a_page_fits_a_phone(reader: Page, folder: Path, name: str) -> None:
    reader.set_viewport_size({"width": 360, "height": 700})
    reader.goto((folder / f"{name}.html").as_uri())
    assert reader.evaluate("document.documentElement.scrollWidth") <= 360
