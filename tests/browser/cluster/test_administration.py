"""A lost member is replaced, and the user forces a new cluster after a lost majority."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect

from tests.browser.accessible import violations
from tests.browser.browsers import clear_storage
from tests.browser.cluster.conftest import Cluster

if TYPE_CHECKING:
    from playwright.sync_api import BrowserContext

    from tests.browser.cluster.window import Window
    from tools.harness.introducer import IntroducerProcess

WIDE, NARROW = (1200, "light"), (360, "dark")


@pytest.mark.nightly
def test_a_lost_member_is_replaced_and_the_user_forces_a_new_cluster(
    windows: list[Window],
    introducer: IntroducerProcess,
    context: BrowserContext,
    browser_name: str,
) -> None:
    cluster = Cluster(windows, introducer)
    cluster.form("browser")
    one, other, cleared = windows

    def close_and_clear() -> None:
        cleared.close()
        clear_storage(context.pages[0], browser_name, [cleared.origin])

    one.add("first")
    close_and_clear()
    replace_the_lost_member(cluster)
    one.add("second")
    close_and_clear()  # before the others end: it must not have newer entries than they
    one.add("third")
    other.expect_titles("first", "second", "third")

    for window in (other, one):  # The last one has the newest log, also after an election.
        window.kill()
    for window in windows:
        window.open(cluster.fragment)
    force_a_new_cluster_from_the_first_window(cluster)

    expect(other.by_id("restored")).to_contain_text("Somebody restored this list")
    expect(other.items.first).to_have_text("first")
    assert violations(other.page, *NARROW) == []
    one.page.locator(".todo-list li").first.hover()
    one.page.locator(".destroy").first.click()  # Now only the removed device has it.
    one.expect_titles("second", "third", "fourth")
    other.by_id("rejoin").click()
    other.expect_titles("second", "third", "fourth")
    other.expect_fault_tolerance()  # Until it has joined, it may show the list of another device.
    other.page.set_viewport_size({"width": 390, "height": 760})
    other.picture("joined")
    other.by_id("add-old-version").click()
    expect(other.by_id("question-text")).to_contain_text("Only the old version has “first”.")
    other.picture("question")
    other.by_id("confirm").click()
    expect(one.items.filter(has_text="first")).to_have_count(1)
    for window in windows:
        window.expect_fault_tolerance()


def replace_the_lost_member(cluster: Cluster) -> None:
    """Open the third window as a new member. It takes the place of the lost one automatically."""
    cluster.windows[2].open(cluster.fragment)
    for window in cluster.windows:
        window.expect_fault_tolerance()
        expect(window.by_id("members")).to_contain_text("3 voters")


def force_a_new_cluster_from_the_first_window(cluster: Cluster) -> None:
    """Two windows may have lost records, and the third has none."""
    survivor, _, cleared = cluster.windows
    survivor.by_id("new-cluster-options").click()
    logs = survivor.by_id("logs").locator("li")
    expect(logs.filter(has_text="may have lost more")).to_have_count(2)
    expect(logs.filter(has_text="no copy yet")).to_have_count(1)
    expect(logs.filter(has_text="not here").first).to_be_visible()
    expect(logs.filter(has_text="this device")).to_contain_text("newest data")
    assert violations(survivor.page, *WIDE) + violations(survivor.page, *NARROW) == []
    survivor.by_id("force-new-cluster").click()
    expect(survivor.by_id("question-text")).to_contain_text("Left out")
    assert violations(survivor.page, *NARROW) == []
    survivor.by_id("cancel").click()
    expect(survivor.by_id("role")).to_have_text("follower")
    survivor.by_id("force-new-cluster").click()
    survivor.by_id("confirm").click()

    survivor.expect_titles("first", "second", "third")
    expect(survivor.by_id("fault-tolerance")).to_contain_text("members here: ")
    survivor.add("fourth")
    cleared.expect_titles("first", "second", "third", "fourth")
