"""People close their windows: the others continue, and each one keeps what it has shown."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect

from tests.browser.cluster.window import Window

if TYPE_CHECKING:
    from playwright.sync_api import BrowserContext

    from tests.browser.cluster.conftest import Cluster
    from tests.browser.site import Site


def test_two_of_four_windows_continue_although_two_voters_are_closed(
    windows: list[Window], context: BrowserContext, introduced: Site
) -> None:
    windows = [*windows, Window(context, introduced.origins[3])]
    windows[0].start_cluster()
    for window in windows[1:]:
        window.open(windows[0].fragment)
    for window in windows:
        expect(window.by_id("members")).to_have_text("3 voters, 1 learner")
    learner = next(window for window in windows if window.role == "learner")
    windows.remove(learner)
    titles = ["without the first", "without the second"]
    for title in titles:
        windows.pop().close()
        learner.add(title)
        for window in (*windows, learner):  # The write can be faster than the change of voters.
            expect(window.by_id("fault-tolerance")).to_contain_text(f"{len(windows) + 1} of 3")
            expect(window.by_id("members")).not_to_contain_text("changing")
    for window in (*windows, learner):
        window.expect_titles(*titles)
    assert learner.errors == []


@pytest.mark.nightly
@pytest.mark.both
def test_a_window_that_closes_right_after_a_write_shows_it_when_it_opens_alone(
    quick_cluster: Cluster,
) -> None:
    """With local storage: browsers do not promise to finish a closing page's write to IndexedDB."""
    first = quick_cluster.windows[0]
    first.add("milk")
    for window in quick_cluster.windows:
        window.close()
    first.open(quick_cluster.fragment)
    first.wait_for("running")
    first.expect_titles("milk")
