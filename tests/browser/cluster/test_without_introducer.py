"""A connected cluster does not need the introducer, and new members do."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect

from tests.browser.cluster.window import Window

pytestmark = pytest.mark.slow

if TYPE_CHECKING:
    from playwright.sync_api import BrowserContext

    from tests.browser.cluster.conftest import Cluster
    from tests.browser.site import Site


@pytest.fixture
def cluster(shared_cluster: Cluster) -> Cluster:
    """One cluster for both tests, because it takes long to start."""
    return shared_cluster


def test_a_cluster_continues_while_the_introducer_is_down(cluster: Cluster) -> None:
    # A busy machine can cause an election as well, but hardly three times in a row.
    assert any(keeps_its_term(cluster, turn) for turn in range(3))


def keeps_its_term(cluster: Cluster, turn: int) -> bool:
    """Write while the introducer is down. Return whether there was no election."""
    term = cluster.windows[0].fact("term")
    cluster.introducer.kill()
    for window in cluster.windows:
        window.fact("term")  # opens the panel that shows the state of the introducer
        expect(window.by_id("introducer-state")).to_contain_text("offline")
    for number, window in enumerate(cluster.windows):
        window.add(f"{turn}.{number} without an introducer")
    cluster.introducer.start()
    for window in cluster.windows:
        expect(window.by_id("introducer-state")).to_have_text("connected")
        window.expect_fault_tolerance()
    return {window.fact("term") for window in cluster.windows} == {term}


def test_a_fourth_window_becomes_a_learner_that_can_write(
    cluster: Cluster, profile: BrowserContext, served: Site
) -> None:
    cluster.windows[0].add("from a voter")
    fourth = Window(profile, served.origins[3])
    fourth.open(cluster.fragment)
    fourth.wait_for("running")
    expect(fourth.by_id("role")).to_have_text("learner")
    expect(fourth.by_id("fault-tolerance")).to_contain_text("this one follows")
    fourth.expect_titles("from a voter")
    fourth.add("from a learner")
    for window in cluster.windows:
        window.expect_titles("from a voter", "from a learner")
        window.expect_fault_tolerance()
        expect(window.by_id("members")).to_have_text("3 voters, 1 learner")
    fourth.close()
    assert fourth.errors == []
