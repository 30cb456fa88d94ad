"""Two windows continue one cluster alone, and meet again: one switches to the other."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect

from tests.browser.accessible import violations
from tests.browser.cluster.conftest import Cluster

if TYPE_CHECKING:
    from tests.browser.cluster.window import Window
    from tools.harness.introducer import IntroducerProcess


def continue_alone(window: Window, fragment: str, title: str) -> None:
    """Open a window while all others are gone, continue with its data, and add an item."""
    window.open(fragment)
    window.by_id("panel-toggle").click()
    window.by_id("new-cluster-title").click()
    window.by_id("force-new-cluster").click()
    window.by_id("confirm").click()
    expect(window.by_id("fault-tolerance")).to_contain_text("waiting for two more")
    window.add(title)


@pytest.mark.nightly
def test_a_window_switches_to_the_other_version_and_adds_its_items(
    windows: list[Window], introducer: IntroducerProcess
) -> None:
    cluster = Cluster(windows, introducer)
    cluster.form()
    one, other, third = windows
    one.add("before")
    other.expect_titles("before")
    for window in (one, other):
        window.wait_until_stored()
    third.close()
    other.close()
    one.close()
    continue_alone(other, cluster.fragment, "there")
    other.close()
    continue_alone(one, cluster.fragment, "here")
    other.open(cluster.fragment)
    other.expect_titles("before", "there")

    for window in (one, other):
        expect(window.by_id("split")).to_contain_text("There are two versions of this list")
    for width, scheme in ((1200, "light"), (360, "dark")):
        assert violations(one.page, width, scheme) == []
    other.by_id("switch-version").click()
    expect(other.by_id("question-text")).to_contain_text("keeps its version aside")
    assert violations(other.page, 360, "dark") == []
    other.by_id("confirm").click()

    other.expect_titles("before", "here")
    expect(one.by_id("split")).to_be_hidden()
    saved = json.loads(other.save_file("save-old-version"))
    assert violations(other.page, 360, "light") == []
    assert "there" in json.dumps(saved)
    other.by_id("delete-old-version").click()
    expect(other.by_id("question-text")).to_contain_text("lost permanently")
    other.by_id("cancel").click()
    other.by_id("add-old-version").click()
    expect(other.by_id("question-text")).to_contain_text("Only the old version has “there”.")
    other.by_id("confirm").click()
    one.expect_titles("before", "here", "there")
    expect(other.by_id("old-version")).to_be_hidden()
    other.reload()
    other.expect_titles("before", "here", "there")
    expect(other.by_id("old-version")).to_be_hidden()
