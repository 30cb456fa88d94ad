"""The overview of stored documents."""

from __future__ import annotations

import pytest
from playwright.sync_api import Page, expect

from tests.browser.cluster.window import choose
from tests.browser.shell.conftest import wait_for

pytestmark = pytest.mark.nightly


def test_on_a_phone_a_title_has_the_whole_width_of_its_row(running: Page) -> None:
    choose(running, "overview")
    wait_for(running, "overview")
    row = running.locator("[data-field=stored] > li")
    expect(row).to_have_count(1)
    for width in (320, 375, 430):
        running.set_viewport_size({"width": width, "height": 667})
        text, whole = row.locator("> :first-child").bounding_box(), row.bounding_box()
        assert text
        assert whole
        assert text["width"] == whole["width"]
        expect(row.get_by_test_id("continue")).to_be_in_viewport(ratio=1)
