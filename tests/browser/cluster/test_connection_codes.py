"""Two windows connect by codes, without an introducer."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect

from tests.browser.accessible import SHAPES, violations
from tests.browser.cluster.window import Window

pytestmark = pytest.mark.nightly

if TYPE_CHECKING:
    from collections.abc import Iterator

    from playwright.sync_api import BrowserContext

    from tests.browser.site import Site


@pytest.fixture
def windows(context: BrowserContext, site: Site) -> Iterator[list[Window]]:
    """Two windows. No introducer can be reached."""
    windows = [Window(context, origin) for origin in site.origins[:2]]
    yield windows
    errors = [error for window in windows for error in window.errors]
    assert [error for error in errors if "WebSocket" not in error] == []


def own_code(window: Window) -> str:
    """Wait for the code that a window shows; return the fragment of its link."""
    button = window.by_id("copy-own-code")
    expect(button).to_have_attribute("data-text", re.compile("#"))
    return "#" + str(button.get_attribute("data-text")).partition("#")[2]


@pytest.mark.both
def test_two_codes_connect_two_windows(windows: list[Window]) -> None:
    first, second = windows
    first.open()
    first.wait_for("running")
    first.type("without internet")
    first.by_id("invite").click()
    first.by_id("connect-by-codes").click()
    offer = own_code(first)
    second.open(offer)
    second.wait_for("opening")
    answer = own_code(second)
    first.by_id("code-input").fill(f"Here it is: {first.origin}/todo/{answer}")
    first.by_id("use-code").click()
    for window in windows:
        expect(window.page.get_by_role("heading", name="Connected")).to_be_visible()
        window.by_id("close-codes").click()
    second.add("back")
    for window in windows:
        window.expect_titles("without internet", "back")
    second.reload()
    second.by_id("reconnect-by-codes").click()
    own_code(second)


def test_a_camera_app_may_open_both_codes(context: BrowserContext, windows: list[Window]) -> None:
    first, second = windows
    second.open()
    second.wait_for("running")
    first.open()
    first.wait_for("running")
    first.type("from the first")
    first.by_id("invite").click()
    first.by_id("connect-by-codes").click()
    second.page.evaluate("code => { location.hash = code }", own_code(first))
    second.wait_for("opening")
    own_code(second)
    for window in windows:
        assert [violations(window.page, *shape) for shape in SHAPES] == [[]] * len(SHAPES)
    tab = Window(context, first.origin)
    tab.open(own_code(second))
    expect(tab.by_id("error-text")).to_contain_text("Go back to the other tab")
    expect(first.page.get_by_role("heading", name="Connected")).to_be_visible()
    second.expect_titles("from the first")
