"""A connected cluster does not need the introducer, and new members do."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect

from tests.browser.cluster.window import Window

pytestmark = pytest.mark.slow

if TYPE_CHECKING:
    from playwright.sync_api import BrowserContext

    from tests.browser.cluster.conftest import Cluster
    from tests.browser.site import Site


LONG_ELECTION_TIMEOUT = """python.runPython(`
from functools import partial
from wraft.web._shell import member_runner
member_runner.Config = partial(member_runner.Config, election_timeout=30)
`);
"""


@pytest.fixture
def cluster(
    profile: BrowserContext, served: Site, request: pytest.FixtureRequest
) -> Iterator[Cluster]:
    """One cluster for both tests, because it takes long to start.

    A slow machine causes no election in it, but a lost connection to the leader still does.
    """
    (boot,) = served.folder.glob("static/*/boot.mjs")
    before, after = boot.read_text(encoding="utf-8").split("shell.start(")
    script = f"{before}{LONG_ELECTION_TIMEOUT}shell.start({after}"
    profile.route(
        "**/boot.mjs", lambda route: route.fulfill(body=script, content_type="text/javascript")
    )
    yield request.getfixturevalue("shared_cluster")
    profile.unroute("**/boot.mjs")


@pytest.mark.nightly
def test_a_cluster_continues_while_the_introducer_is_down(cluster: Cluster) -> None:
    term = cluster.windows[0].fact("term")
    cluster.introducer.kill()
    for window in cluster.windows:
        window.fact("term")  # opens the panel that shows the state of the introducer
        expect(window.by_id("introducer-state")).to_contain_text("offline")
    for number, window in enumerate(cluster.windows):
        window.add(f"{number} without an introducer")
    cluster.introducer.start()
    for window in cluster.windows:
        expect(window.by_id("introducer-state")).to_have_text("connected")
        window.expect_fault_tolerance()
    assert {window.fact("term") for window in cluster.windows} == {term}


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
