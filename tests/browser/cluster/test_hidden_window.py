"""Hiding the window of the leader causes no election.

Playwright keeps its pages active. So these browsers have windows on an X display, and slow down
hidden pages as usual.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from tests.browser.browsers import TIMEOUT, browser_options
from tests.browser.cluster.conftest import Cluster
from tests.browser.cluster.window import Window
from tools.harness.browsers import ChromiumProcess

if TYPE_CHECKING:
    from playwright.sync_api import BrowserContext, Playwright

    from tests.browser.site import Site
    from tools.harness.introducer import IntroducerProcess

DEFAULTS = {
    "dom.min_background_timeout_value": 1000,
    "dom.min_background_timeout_value_without_budget_throttling": 1000,
    "dom.timeout.enable_budget_timer_throttling": True,
    "layout.testing.top-level-always-active": False,
}
"""Default preferences of Firefox, which Playwright changes."""
SECONDS_HIDDEN = 60
OPEN_TAB = "() => { window.open('about:blank', '', 'noopener'); }"
"""Without `noopener`, a page that Playwright controls gets no `visibilitychange` in Chromium."""
COUNT_FRAMES = """() => {
    window.frames_drawn = 0;
    const next = () => { window.frames_drawn += 1; requestAnimationFrame(next); };
    next();
}"""


@pytest.fixture
def real_context(
    playwright: Playwright, browser_name: str, display: str, tmp_path: Path
) -> Iterator[BrowserContext]:
    """The context of a browser that slows down hidden windows."""
    start = chromium if browser_name == "chromium" else firefox
    with start(playwright, tmp_path / "profile", display) as context:
        context.set_default_timeout(TIMEOUT)
        yield context


@contextmanager
def firefox(playwright: Playwright, profile: Path, display: str) -> Iterator[BrowserContext]:
    options = browser_options("firefox", **DEFAULTS)
    with playwright.firefox.launch_persistent_context(
        profile, **options, headless=False, env={**os.environ, "DISPLAY": display}
    ) as context:
        yield context


@contextmanager
def chromium(playwright: Playwright, profile: Path, display: str) -> Iterator[BrowserContext]:
    process = ChromiumProcess(profile, playwright.chromium.executable_path, display=display)
    try:
        browser = playwright.chromium.connect_over_cdp(process.endpoint(), no_defaults=True)
        yield browser.contexts[0]
        browser.close()
    finally:
        process.kill()


@pytest.mark.nightly
def test_a_hidden_leader_remains_the_leader(
    real_context: BrowserContext, introduced: Site, introducer: IntroducerProcess
) -> None:
    windows = [Window(real_context, origin) for origin in introduced.origins[:3]]
    cluster = Cluster(windows, introducer)
    cluster.form()
    leader, follower, front = cluster.by_role()
    leader.page.bring_to_front()  # only the window in front can be clicked
    term, name = leader.fact("term"), leader.fact("node-id")
    for window in (leader, follower):
        window.page.evaluate(OPEN_TAB)  # Firefox opens each page in a separate window
    front.page.bring_to_front()
    for window in (leader, follower):
        window.page.wait_for_function("document.visibilityState === 'hidden'", polling=50)
        window.page.evaluate(COUNT_FRAMES)
    front.page.wait_for_timeout(SECONDS_HIDDEN * 1000)  # until the browser slows them down
    titles = [f"item {number}" for number in range(8)]
    for title in titles:  # An idle cluster would tolerate throttled heartbeats.
        front.add(title)
        front.page.wait_for_timeout(2500)  # longer than any election timeout
    for window in (leader, follower):
        assert window.page.evaluate("document.visibilityState") == "hidden"
        frames_drawn = window.page.evaluate("window.frames_drawn")
        assert frames_drawn < 5 * SECONDS_HIDDEN, "it was not throttled"
    assert (front.fact("term"), front.fact("leader")) == (term, name)
    for window in windows:
        window.expect_titles(*titles)
