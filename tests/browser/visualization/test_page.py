"""The visualization runs the algorithm in a page, and a person can break the cluster."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import Page, expect

from tests.browser.accessible import SHAPES, violations
from tests.browser.console import collect_errors
from tools.harness.site import serve_folder
from tools.visualization import build

pytestmark = pytest.mark.nightly


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    # Not a shared one: another process may build while this one serves.
    path = tmp_path_factory.mktemp("visualization")
    build(path, print)
    return path


@pytest.fixture(scope="module")
def url(folder: Path) -> Iterator[str]:
    with serve_folder(folder) as port:
        yield f"http://localhost:{port}/"


@pytest.fixture
def errors(page: Page) -> Iterator[list[str]]:
    found: list[str] = []
    collect_errors(page, found)
    yield found
    assert found == []


def test_a_lesson_plays_and_shows_the_code(page: Page, url: str, errors: list[str]) -> None:
    page.goto(url)
    assert page.locator(".member").count() == 5  # before Python runs
    page.get_by_role("button", name="Continue").click()
    expect(page.locator("#lesson-place")).to_have_text("2 of 5")
    expect(page.locator("#lesson-text")).to_contain_text("S5 does not start an election yet")
    expect(page).to_have_url(f"{url}#lesson=election&step=2")
    page.get_by_role("button", name="Show the code").click()
    expect(page.locator("#code-text")).to_contain_text("def campaign(raft: RaftState")
    page.get_by_role("button", name="Close").click()
    for width, scheme in SHAPES:
        assert violations(page, width, scheme) == []
        assert page.evaluate("document.documentElement.scrollWidth") <= width


def test_one_can_break_the_cluster_and_share_its_history(
    page: Page, url: str, errors: list[str]
) -> None:
    page.goto(f"{url}#seed=4")
    leader = page.get_by_role("button", name="S5 term 2 leader")
    leader.wait_for()
    page.get_by_role("button", name="Pause").click()
    leader.click()
    page.get_by_role("button", name="Stop", exact=True).click()
    expect(page.get_by_role("button", name="S5 stopped")).to_be_visible()
    expect(page.locator("#now")).to_contain_text("S5 stops")
    expect(page).to_have_url(re.compile("stop5"))
    stopped = page.url
    page.get_by_role("button", name="Back").click()
    expect(leader).to_be_visible()
    expect(page).not_to_have_url(stopped)
    page.goto(stopped)
    page.reload()
    expect(page.get_by_role("button", name="S5 stopped")).to_be_visible()
    expect(page.locator("main")).to_contain_text("S5 stops.")


def test_the_page_runs_when_it_is_opened_from_disk(page: Page, folder: Path) -> None:
    page.goto(f"{(folder / 'index.html').as_uri()}#lesson=old-term&step=4")
    expect(page.locator("#lesson-text")).to_contain_text("leads term 4")
    page.get_by_role("button", name="Step").click()
    page.locator("#now").get_by_role("button", name="code").click()
    expect(page.locator("#code-text")).to_contain_text("def ")
