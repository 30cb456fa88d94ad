"""Windows are opened with the link of a cluster of which nobody has data."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect

from tests.browser.accessible import violations
from wraft.transport.common.cluster_key import Durability, new_key

if TYPE_CHECKING:
    from tests.browser.cluster.window import Window


@pytest.mark.nightly
def test_one_window_starts_and_the_waiting_ones_join_it(windows: list[Window]) -> None:
    fragment = f"#{new_key(Durability.DISK)}/"
    for window in windows:
        window.open(fragment)
    for window in windows:
        expect(window.by_id("opening")).to_contain_text("2 more devices wait")
        expect(window.by_id("start-here")).to_be_hidden()
        window.by_id("permanently-lost").click()
        expect(window.by_id("start-here")).to_be_visible()
    assert violations(windows[2].page, 360, "light") == []
    windows[0].by_id("start-here").click()
    for window in windows:
        window.wait_for("running")
        window.expect_fault_tolerance()
    windows[0].add("together")
    for window in windows:
        window.expect_titles("together")
        expect(window.by_id("split")).to_be_hidden()
        expect(window.by_id("old-version")).to_be_hidden()
