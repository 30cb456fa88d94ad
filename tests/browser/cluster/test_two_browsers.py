"""A cluster with windows of Chromium and of Firefox."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import TIMEOUT, browser_options
from tests.browser.cluster.window import Window

if TYPE_CHECKING:
    from collections.abc import Iterator
    from pathlib import Path

    from playwright.sync_api import BrowserContext, Playwright

    from tests.browser.cluster.conftest import Cluster
    from tests.browser.site import Site


@pytest.fixture
def other_browser(
    playwright: Playwright, browser_name: str, tmp_path: Path
) -> Iterator[BrowserContext]:
    """Firefox if the other windows are in Chromium, and the other way round."""
    name = "firefox" if browser_name == "chromium" else "chromium"
    kind = playwright.firefox if name == "firefox" else playwright.chromium
    context = kind.launch_persistent_context(tmp_path / "profile", **browser_options(name))
    context.set_default_timeout(TIMEOUT)
    yield context
    context.close()


@pytest.fixture
def windows(
    other_browser: BrowserContext, context: BrowserContext, introduced: Site
) -> Iterator[list[Window]]:
    """Three windows. The first one is in the other browser."""
    contexts = [other_browser, context, context]
    windows = [Window(*pair) for pair in zip(contexts, introduced.origins, strict=False)]
    yield windows
    assert [error for window in windows for error in window.errors] == []


def test_both_browsers_can_have_the_leader(cluster: Cluster) -> None:
    alone, *two = cluster.windows
    make_leader(cluster, alone)
    titles = [f"from {number}" for number in range(3)]
    for window, title in zip(cluster.windows, titles, strict=True):
        window.add(title)
    for window in cluster.windows:
        window.expect_titles(*titles)

    alone.close()
    cluster.wait_for_leader(two)
    for window in two:
        titles.append(f"without it {len(titles)}")
        window.add(titles[-1])

    alone.open(cluster.fragment)
    alone.wait_for("running")
    alone.expect_titles(*titles)
    expect(alone.by_id("role")).to_have_text("follower")
    alone.add("to the other browser, which leads")
    for window in cluster.windows:
        window.expect_titles(*titles, "to the other browser, which leads")
        window.expect_fault_tolerance()


def make_leader(cluster: Cluster, window: Window) -> None:
    """Reload other leaders, which transfer leadership, until this window is the leader."""
    while (leader := cluster.wait_for_leader(cluster.windows)) is not window:
        leader.reload()
        leader.wait_for("running")
        leader.expect_fault_tolerance()
