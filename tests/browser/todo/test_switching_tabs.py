"""While the user is in another tab, their text is saved, and nothing is deleted or expires.

Playwright keeps its own pages focused, so this browser has a window on an X display.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from playwright.sync_api import Page, Playwright, expect

from tests.browser.cluster.test_hidden_window import OPEN_TAB, chromium
from tests.browser.todo.window import TodoWindow


@contextmanager
def in_another_tab(page: Page) -> Iterator[None]:
    page.evaluate(OPEN_TAB)
    page.wait_for_function("document.hidden && !document.hasFocus()", polling=50)
    yield
    page.bring_to_front()
    page.wait_for_function("!document.hidden && document.hasFocus()", polling=50)


def test_edits_and_the_offer_to_undo_wait_for_the_user(
    playwright: Playwright, browser_name: str, display: str, harness: str, tmp_path: Path
) -> None:
    if browser_name != "chromium":
        pytest.skip("it starts its own Chromium")
    with chromium(playwright, tmp_path / "profile", display) as context:
        window = TodoWindow(page := context.new_page())
        window.open(harness)
        window.add("one", "two")
        page.locator("h1 button").click()
        page.keyboard.type("Half a na")
        with in_another_tab(page):
            pass
        expect(page.locator("h1 input")).to_be_focused()
        page.keyboard.press("Escape")

        window.begin_edit(0)
        window.edit.fill("")
        with in_another_tab(page):
            pass
        expect(window.edit).to_be_focused()
        window.expect_proposed("add", "add", "rename")

        window.edit.fill("one more")
        with in_another_tab(page):
            pass
        expect(window.edit).to_be_focused()
        window.expect_proposed("add", "add", "rename", "retitle")
        window.edit.fill("")

        window.control("expire_soon")
        window.new_todo.click()  # Leaving the empty field within the page does delete the item.
        with in_another_tab(page):
            page.wait_for_timeout(3500)
            expect(window.undo).to_contain_text("Deleted “one more”.")
        expect(window.undo).to_be_hidden()
        assert window.errors == []
