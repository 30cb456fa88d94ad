"""A change that no window can apply is dropped with one decision, on one device."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect

from tests.browser.cluster.conftest import Cluster

if TYPE_CHECKING:
    from tests.browser.cluster.window import Window
    from tools.harness.introducer import IntroducerProcess


@pytest.mark.nightly
def test_windows_continue_without_a_change_that_recurses_also_while_one_is_closed(
    windows: list[Window], introducer: IntroducerProcess
) -> None:
    for window in windows:
        window.app = "counter"
    cluster = Cluster(windows, introducer)
    cluster.form()
    one, other, closed = windows
    one.by_id("add-1").click()
    expect(closed.by_id("total")).to_have_text("1")
    other.by_id("add-99").click()
    for window in windows:
        expect(window.by_id("problem")).to_contain_text("cannot carry out one of the changes")
    closed.close()
    other.by_id("add-1").click()

    one.by_id("stuck-options").click()
    one.by_id("force-new-cluster").click()
    expect(one.by_id("question-text")).to_contain_text("is dropped")
    one.by_id("confirm").click()
    expect(one.by_id("total")).to_have_text("1")
    expect(other.by_id("restored")).to_be_visible()
    expect(other.by_id("problem")).to_be_hidden()  # Its advice to reload no longer applies.
    other.by_id("rejoin").click()  # A removed device never joins again unasked.
    expect(other.by_id("question-text")).to_contain_text("cannot read all of it")
    other.by_id("confirm").click()
    expect(one.by_id("total")).to_have_text("2")
    closed.open(cluster.fragment)
    closed.by_id("rejoin").click()
    closed.by_id("confirm").click()
    for window in windows:
        window.expect_fault_tolerance()
        expect(window.by_id("total")).to_have_text("2")
        expect(window.by_id("problem")).to_be_hidden()
        assert all("cannot be applied" in error for error in window.errors)
        window.errors.clear()
