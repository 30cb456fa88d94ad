"""Python code in a page that changes its elements."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from playwright.sync_api import BrowserContext, Page, expect

from tests.browser.site import Site

pytestmark = pytest.mark.slow

PAGE = """<!doctype html><title>elements</title><ul></ul><script type="module">
import { startPython } from "/python.mjs";
const python = await startPython("/elements.py");
window.show = python.globals.get("show");
document.title = "ready";
</script>"""

PYTHON = """
from js import document
from wraft.web.elements import make, update_children

def show(*texts):
    items = (make("li", "", make("button", "", text), id=text[0]) for text in texts)
    update_children(document.querySelector("ul"), *items, focus=document.body)
"""


@pytest.fixture
def page(profile: BrowserContext, served: Site) -> Iterator[Page]:
    """A page with a list, without the shell."""
    served.add("/elements.html", PAGE)
    served.add("/elements.py", PYTHON)
    page = profile.new_page()
    page.goto(f"{served.origins[0]}/elements.html")
    page.wait_for_function("document.title === 'ready'")
    yield page
    page.close()


def test_children_that_look_as_before_stay_and_changed_ones_keep_the_focus(page: Page) -> None:
    page.evaluate("show('a', 'b', 'c')")
    page.get_by_role("button", name="b").focus()
    page.evaluate("window.before = [...document.querySelectorAll('li')]")

    page.evaluate("show('new', 'b', 'c')")
    expect(page.get_by_role("listitem")).to_have_text(["new", "b", "c"])
    expect(page.get_by_role("button", name="b")).to_be_focused()
    assert page.evaluate("before.map(item => item.isConnected)") == [False, True, True]

    page.get_by_role("button", name="c").focus()
    page.evaluate("show('c', 'b2')")
    expect(page.get_by_role("button", name="c")).to_be_focused()
    expect(page.get_by_role("listitem")).to_have_text(["c", "b2"])
    assert page.evaluate("before.map(item => item.isConnected)") == [False, False, True]


def test_the_focus_stays_also_in_a_window_behind_others(
    page: Page, profile: BrowserContext
) -> None:
    page.evaluate("show('a', 'b')")
    page.get_by_role("button", name="b").focus()
    session = profile.new_cdp_session(page)
    session.send("Emulation.setFocusEmulationEnabled", {"enabled": False})
    profile.pages[0].bring_to_front()
    assert not page.evaluate("document.hasFocus()")
    page.evaluate("show('a', 'b2')")
    assert page.evaluate("document.activeElement.textContent") == "b2"
