"""A person makes a new link: those who are sent it continue, and the old link says why it ends."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect

from tests.browser.accessible import violations
from tests.browser.cluster.conftest import Cluster

if TYPE_CHECKING:
    from tests.browser.cluster.window import Window
    from tools.harness.introducer import IntroducerProcess

pytestmark = pytest.mark.nightly


def test_after_a_removal_the_other_device_is_sent_a_new_link(
    windows: list[Window], introducer: IntroducerProcess
) -> None:
    cluster = Cluster(windows, introducer)
    cluster.form()
    ann, bob, eve = windows
    ann.add("before")
    eve.close()
    ann.choose("developers")
    ann.by_id("remove").click()
    ann.by_id("confirm").click()
    expect(ann.by_id("link-offer")).to_be_visible()
    ann.picture("offer")
    ann.by_id("offered-new-link").click()
    ann.picture("dialog")
    assert violations(ann.page, 360, "dark") == []
    ann.by_id("make-link").click()

    expect(ann.by_id("link-is-new")).to_be_visible()
    ann.by_id("close-invite").click()
    expect(bob.by_id("old-link")).to_contain_text("Ask for it.")
    bob.picture("shut-out")
    bob.close()
    bob.open(ann.fragment)
    bob.expect_titles("before")
    assert ann.fragment == bob.fragment != cluster.fragment
    bob.add("after")
    ann.expect_titles("before", "after")
    ann.choose("overview")
    expect(ann.by_id("continue")).to_have_count(2)
    ann.picture("overview")
    ann.by_id("old-links").click()
    ann.by_id("continue").last.click()
    expect(ann.by_id("old-link")).to_contain_text("This is the old link.")
    ann.expect_titles("before")
    ann.picture("old-link")
    ann.by_id("open-new-link").click()
    ann.expect_titles("before", "after")
