"""People use the examples that are pages."""

from __future__ import annotations

import pytest
from playwright.sync_api import BrowserContext, expect

from tests.browser.accessible import SHAPES, violations
from tests.browser.cluster.window import Window
from tests.browser.site import Site


def two_windows(context: BrowserContext, site: Site, app: str) -> tuple[Window, Window]:
    """Open an app in a window, and follow it with another one."""
    one, other = (Window(context, origin, app) for origin in site.origins[:2])
    one.open()
    one.wait_for("running")
    other.open(one.fragment)
    other.wait_for("running")
    return one, other


@pytest.mark.nightly
def test_a_chat_has_one_order_for_all(context: BrowserContext, introduced: Site) -> None:
    windows = two_windows(context, introduced, "chat")
    for number in range(5):
        for window in windows:
            entry = window.page.get_by_label("Message")
            entry.fill(f"{number} from {window.origin}")
            entry.press("Enter")
    lists = [window.page.locator("ol li") for window in windows]
    for rows in lists:
        expect(rows).to_have_count(10)
    assert lists[0].all_text_contents() == lists[1].all_text_contents()
    assert [violations(windows[0].page, *shape) for shape in SHAPES] == [[]] * len(SHAPES)
    assert [window.errors for window in windows] == [[], []]


@pytest.mark.nightly
def test_people_see_where_others_point_and_their_dots(
    context: BrowserContext, introduced: Site
) -> None:
    one, other = two_windows(context, introduced, "shared-cursors")
    expect(one.by_id("others-here").get_by_role("img")).to_have_count(1)
    board = one.page.get_by_text("Click to leave a dot")
    board.hover()
    name = one.by_id("own-person").get_attribute("aria-label") or ""
    cursor = other.page.locator(".cursor")
    expect(cursor).to_have_count(1)
    assert cursor.inner_text() in name
    board.click()
    for window in (one, other):
        expect(window.page.locator(".dot")).to_have_count(1)
    assert [violations(one.page, *shape) for shape in SHAPES] == [[]] * len(SHAPES)
    one.close()
    expect(cursor).to_have_count(0)
    assert one.errors == other.errors == []
