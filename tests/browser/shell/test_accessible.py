"""The shell's screens are accessible: wide and narrow, light and dark, and by keyboard."""

from __future__ import annotations

import pytest
from playwright.sync_api import BrowserContext, Page, expect

from tests.browser.accessible import SHAPES, small_targets, violations
from tests.browser.cluster.window import choose
from tests.browser.shell.conftest import OpenPage, python_held, wait_for
from tests.browser.site import Site

pytestmark = pytest.mark.nightly

CANNOT_START = "delete window.WebAssembly"
REPLACE_APP = "document.getElementById('app-root').innerHTML = '<main><h1>An app</h1></main>'"
"""The tests' own app is ugly on purpose."""


def problems(page: Page) -> list[str]:
    """What axe-core finds in each shape of the page, and whether the page is too wide."""
    found = []
    for width, scheme in SHAPES:
        found += [f"{width} {scheme} {error}" for error in violations(page, width, scheme)]
        actual = page.evaluate("document.documentElement.scrollWidth")
        if actual > width:
            found.append(f"{width} {scheme}: the page is {actual} wide")
    return found


def test_front_page(context: BrowserContext, site: Site) -> None:
    page = context.new_page()
    page.goto(f"{site.origins[0]}/")
    assert problems(page) == []


def test_check_page(context: BrowserContext, site: Site) -> None:
    page = context.new_page()
    page.goto(site.url(app="check"))
    page.wait_for_selector("[data-check]")
    assert problems(page) == []


def test_overview_with_a_message_and_a_dialog(running: Page) -> None:
    choose(running, "overview")
    wait_for(running, "overview")
    running.get_by_test_id("join-input").fill("hello")
    running.get_by_test_id("join").click()
    expect(running.get_by_test_id("message")).to_be_visible()
    assert problems(running) == []
    running.get_by_test_id("clear-storage").click()
    expect(running.get_by_test_id("question-text")).to_be_visible()
    assert problems(running) == []


def test_opening_screen_and_invitation_without_an_introducer(open_page: OpenPage) -> None:
    page = open_page(f"#{'ab' * 16}/")
    expect(page.get_by_test_id("opening")).to_contain_text("cannot be reached")
    assert problems(page) == []
    page = open_page()
    page.get_by_test_id("invite").click()
    expect(page.get_by_test_id("invite-error")).to_contain_text("cannot be reached")
    assert problems(page) == []


def test_an_invitation_can_be_closed_without_scrolling_on_a_small_screen(running: Page) -> None:
    running.set_viewport_size({"width": 360, "height": 560})
    running.get_by_test_id("invite").click()
    expect(running.get_by_test_id("close-invite")).to_be_in_viewport(ratio=1)


def test_status_bar_and_panel(running: Page) -> None:
    running.evaluate(REPLACE_APP)
    assert problems(running) == []
    choose(running, "developers")
    expect(running.get_by_test_id("term")).to_be_visible()
    assert problems(running) == []


def test_fingers_can_touch_every_control(running: Page) -> None:
    running.evaluate(REPLACE_APP)
    running.get_by_test_id("panel-toggle").click()
    assert small_targets(running) == []
    choose(running, "overview")
    wait_for(running, "overview")
    assert small_targets(running) == []


def test_loading_and_error_screen(context: BrowserContext, open_page: OpenPage) -> None:
    with python_held(context):
        page = open_page(allow_errors=True)
        assert problems(page) == []
        page.close()
    page = open_page(allow_errors=True, script=CANNOT_START)
    wait_for(page, "error")
    assert problems(page) == []


@pytest.mark.parametrize(
    "screen, elements",
    [
        ("overview", ["start", "open-file", "options", "join-input", "join"]),
        ("error", ["try-again"]),
    ],
)
def test_the_tab_key_reaches_every_control(
    open_page: OpenPage, screen: str, elements: list[str]
) -> None:
    script = CANNOT_START if screen == "error" else ""
    page = open_page("#overview", allow_errors=True, script=script)
    wait_for(page, screen)
    for name in elements:
        page.keyboard.press("Tab")
        expect(page.get_by_test_id(name)).to_be_focused()
