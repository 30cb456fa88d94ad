"""Two windows continue one cluster alone, and meet again: the user chooses one part."""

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
def test_the_user_chooses_one_part_of_a_split_cluster(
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
    one.by_id("parts-options").click()
    items = one.by_id("parts").locator(".items")
    expect(items).to_have_text(["here", "there"])
    for width, scheme in ((1200, "light"), (360, "dark")):
        assert violations(one.page, width, scheme) == []
    one.by_id("choose-part").click()
    expect(one.by_id("question-text")).to_contain_text("It lacks “there”.")
    one.by_id("cancel").click()
    one.by_id("add-items").click()
    one.expect_titles("before", "here", "there")
    expect(items).to_have_text(["here"])
    one.by_id("choose-part").click()
    assert violations(one.page, 360, "dark") == []
    one.by_id("confirm").click()
    expect(one.by_id("message")).to_contain_text("The other devices join it now")

    other.expect_titles("before", "here", "there")
    expect(one.by_id("split")).to_be_hidden()
    saved = json.loads(other.save_file("save-old-version"))
    assert violations(other.page, 360, "light") == []
    assert "there" in json.dumps(saved)
    other.by_id("delete-old-version").click()
    expect(other.by_id("question-text")).to_contain_text("lost for good")
    other.by_id("confirm").click()
    expect(other.by_id("old-version")).to_be_hidden()
    other.reload()
    other.expect_titles("before", "here", "there")
    expect(other.by_id("old-version")).to_be_hidden()
