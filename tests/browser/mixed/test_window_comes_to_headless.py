"""A window joins a cluster of two headless members."""

from __future__ import annotations

from typing import TYPE_CHECKING

from playwright.sync_api import expect

if TYPE_CHECKING:
    from tests.browser.mixed.conftest import MixedCluster


def test_headless_members_continue_after_the_window_that_leads_is_closed(
    mixed_cluster: MixedCluster,
) -> None:
    first, second, window = mixed_cluster.members
    mixed_cluster.make_leader(window.fact("node-id"))
    expect(window.by_id("role")).to_have_text("leader")
    second.add(1, "to the window that leads")
    window.expect_titles("to the window that leads")
    window.close()
    first.add(2, "without the window")
    assert second.titles == ["to the window that leads", "without the window"]


def test_a_killed_headless_leader_gets_the_writes_that_it_missed(
    mixed_cluster: MixedCluster,
) -> None:
    first, second, window = mixed_cluster.members
    leader, other = (first, second) if first.status["role"] == "leader" else (second, first)
    mixed_cluster.make_leader(leader.status["node_id"])  # The window may lead.
    window.add("before")
    leader.kill()
    window.add("without it")
    other.add(1, "still without it")
    window.expect_titles("before", "without it", "still without it")
    leader.start()
    leader.wait_for(error=None)
    assert leader.titles == ["before", "without it", "still without it"]
    window.expect_fault_tolerance()
