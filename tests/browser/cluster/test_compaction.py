"""The log is compacted after many writes."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect

if TYPE_CHECKING:
    from tests.browser.cluster.conftest import Cluster
    from tests.browser.cluster.window import Window

TYPE_MANY = """async (count) => {
    const field = document.querySelector(".new-todo");
    for (let number = 0; number < count; number++) {
        field.value = `item ${number} `.padEnd(480, "字");
        field.form.requestSubmit();
        if (number % 20 === 0) await new Promise((turn) => setTimeout(turn));
    }
}"""
"""Type `count` large items. Each letter has three bytes."""
ROUND = 100


def snapshot_index(window: Window) -> int:
    return int(window.fact("snapshot-index"))


def write_until_compacted(window: Window, other: Window) -> int:
    """Fill and clear the list until neither log has the entries that follow its current end.

    Returns the index of the older snapshot. A round is larger than a log's trailing entries.
    """
    first_round = 0
    for _ in range(20):
        window.page.evaluate(TYPE_MANY, ROUND)
        expect(window.items).to_have_count(ROUND)
        expect(window.pending).to_have_count(0)
        window.page.locator(".toggle-all").dispatch_event("click")
        window.page.locator(".clear-completed").dispatch_event("click")
        expect(window.items).to_have_count(0)
        first_round = first_round or int(window.fact("last-log-index"))
        if (older := min(snapshot_index(window), snapshot_index(other))) > first_round:
            return older
    raise AssertionError("3 MB of items were written, and nothing was compacted")


@pytest.mark.nightly
def test_a_window_that_missed_compacted_entries_gets_a_snapshot(
    quick_cluster: Cluster,
) -> None:
    leader, other, away = quick_cluster.by_role()
    away.close()
    compacted = write_until_compacted(leader, other)
    leader.add("kept")

    away.open(quick_cluster.fragment)
    away.wait_for("running")
    away.expect_titles("kept")
    assert snapshot_index(away) >= compacted  # A slow member may have taken another one since.
    away.add("from the one that was away")

    for window in quick_cluster.windows:
        window.close()
    for window in quick_cluster.windows:
        window.open(quick_cluster.fragment)
    for window in quick_cluster.windows:
        window.wait_for("running")
        window.expect_titles("kept", "from the one that was away")
    other.add("after all")
    away.expect_titles("kept", "from the one that was away", "after all")
