"""A second visit shows immediately what the app showed last, until Python runs."""

from __future__ import annotations

import re

import pytest
from playwright.sync_api import BrowserContext, Page, expect

from tests.browser.shell.conftest import OpenPage, python_held, wait_for
from tests.browser.site import Site
from tests.browser.todo.window import TodoWindow

pytestmark = pytest.mark.nightly

HOSTILE = """<output data-testid="hostile">changed</output><script>window.ran = "script"</script>
<img src="/favicon.ico" onerror="window.ran = 'handler'"><svg onload="window.ran = 'svg'"></svg>
<iframe srcdoc="<script>parent.ran = 'frame'</script>"></iframe>
<meta http-equiv="refresh" content="0; url=/licences.txt">"""

REPLACE_VIEW = """html => {
    const place = Object.keys(localStorage).find(key => key.endsWith("/view"));
    localStorage[place] = JSON.stringify({ time: Date.now(), html });
}"""


REMOVE_BOOKMARK = """() => {
    const place = Object.keys(localStorage).find(key => key.endsWith("/view"));
    localStorage.removeItem(place.replace("/view", ""));
}"""


@pytest.fixture
def fragment(site: Site, running: Page) -> str:
    """The fragment of a counter that showed 1 when its page was closed."""
    running.get_by_test_id("add-1").click()
    expect(running.get_by_test_id("total")).to_have_text("1")
    fragment = "#" + running.url.partition("#")[2]
    running.goto(f"{site.origins[0]}/licences.txt")
    return fragment


@pytest.mark.both
def test_the_app_replaces_its_last_view(
    context: BrowserContext, fragment: str, open_page: OpenPage
) -> None:
    with python_held(context):
        with context.expect_event("request", lambda request: request.url.endswith(".wasm")):
            page = open_page(fragment)
        expect(page.get_by_test_id("total")).to_have_text("1")
        expect(page.get_by_test_id("last-view")).to_have_text(
            re.compile(r"^As of .*\d.*\. Opening…$")
        )
        expect(page.locator("[data-screen=loading]")).to_be_hidden()
        expect(page.get_by_role("progressbar")).to_be_visible()
        assert page.get_by_test_id("add-1").evaluate("button => button.closest('[inert]') !== null")
    wait_for(page, "running")
    expect(page.get_by_test_id("last-view")).to_be_hidden()
    expect(page.get_by_test_id("total")).to_have_count(1)
    page.get_by_test_id("add-1").click()
    expect(page.get_by_test_id("total")).to_have_text("2")


def test_a_reload_keeps_typed_text_and_scroll_position(context: BrowserContext, site: Site) -> None:
    todo = TodoWindow(page := context.new_page())
    page.goto(site.url(app="todo"))
    wait_for(page, "running")
    todo.paste("\n".join(map(str, range(100))))
    expect(page.locator(".todo-list li:not(.pending)")).to_have_count(100)
    todo.new_todo.fill("Mil")
    todo.row(80).scroll_into_view_if_needed()  # beyond the end of the last view
    page.reload(wait_until="commit")
    wait_for(page, "running")
    expect(todo.new_todo).to_have_value("Mil")
    expect(todo.row(80)).to_be_in_viewport()


def test_the_address_without_a_key_shows_the_last_one(
    context: BrowserContext, fragment: str, open_page: OpenPage
) -> None:
    assert fragment
    with python_held(context):
        expect(open_page().get_by_test_id("total")).to_have_text("1")
        lists = open_page("#overview")
        expect(lists.locator("[data-screen=loading]")).to_be_visible()
        expect(lists.get_by_test_id("total")).to_have_count(0)


@pytest.mark.both
def test_no_script_runs_from_a_last_view(
    context: BrowserContext, running: Page, fragment: str, open_page: OpenPage
) -> None:
    running.evaluate(REPLACE_VIEW, HOSTILE)
    with python_held(context):
        page = open_page(fragment, allow_errors=True)  # Its policy logs what it refuses.
        expect(page.get_by_test_id("hostile")).to_have_text("changed")
        assert page.locator("#app-root :is(script, iframe, meta, [onerror], [onload])").count() == 0
        assert page.evaluate("window.ran") is None


def test_without_its_data_a_cluster_has_no_last_view(
    context: BrowserContext, running: Page, fragment: str, open_page: OpenPage
) -> None:
    running.evaluate(REMOVE_BOOKMARK)
    with python_held(context):
        page = open_page(fragment)
        expect(page.locator("[data-screen=loading]")).to_be_visible()
        expect(page.get_by_test_id("total")).to_have_count(0)
