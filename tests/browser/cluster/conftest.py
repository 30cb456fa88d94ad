"""A cluster of three windows of the todo app, with an introducer that tests can kill."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from functools import partial
from typing import TYPE_CHECKING

import pytest

from tests.browser.cluster.window import Window
from tests.browser.conftest import new_windows
from tests.browser.reusable import Reusable
from tests.conftest import MEASURED
from tests.waiting import wait_until

if TYPE_CHECKING:
    from playwright.sync_api import BrowserContext

    from tests.browser.site import Site
    from tools.harness.introducer import IntroducerProcess


class Cluster:
    """The windows of a cluster, and its introducer."""

    def __init__(self, windows: list[Window], introducer: IntroducerProcess) -> None:
        self.windows = windows
        self.introducer = introducer
        self.fragment = ""

    def form(self, durability: str = "") -> None:
        """Start a cluster in the first window, and follow its links in the others.

        :param durability: "disk" or "browser"; "": what the app has chosen
        """
        first, *others = self.windows
        links = first.start_cluster(durability)
        self.fragment = first.fragment
        for window in others:
            window.follow(next(link for link in links if link.startswith(window.origin)))
        for window in self.windows:
            window.wait_for("running")
            window.expect_fault_tolerance()

    def reset(self) -> None:
        """Open all windows again, and empty the list."""
        for window in self.windows:
            if not window.is_open:
                window.open(self.fragment)
        for window in self.windows:
            window.wait_for("running")
            window.expect_fault_tolerance()
        if any(window.titles for window in self.windows):
            self.windows[0].clear()
            for window in self.windows:
                window.expect_titles()

    def by_role(self) -> list[Window]:
        """Return the window of the leader first, then the others."""
        leader = self.wait_for_leader(self.windows)
        return [leader, *(window for window in self.windows if window is not leader)]

    def wait_for_leader(self, windows: Iterable[Window]) -> Window:
        """Wait until one of these windows is the leader; return it."""
        windows = list(windows)
        return wait_until(
            lambda: next((window for window in windows if window.role == "leader"), None),
            lambda: f"a leader among {[window.role for window in windows]}",
        )


@pytest.fixture
def cluster(windows: list[Window], introducer: IntroducerProcess) -> Cluster:
    """A cluster of three windows."""
    cluster = Cluster(windows, introducer)
    cluster.form()
    return cluster


@contextmanager
def new_cluster(profile: BrowserContext, browser: str, site: Site) -> Iterator[Cluster]:
    """Provide a cluster of three windows."""
    with new_windows(profile, browser, site) as (introducer, windows):
        cluster = Cluster(windows, introducer)
        cluster.form()
        yield cluster


@pytest.fixture(scope="module")
def reusable_cluster(
    profile: BrowserContext, browser_name: str, served: Site
) -> Iterator[Reusable[Cluster]]:
    """A cluster for all tests of a module."""
    reusable = Reusable(lambda: new_cluster(profile, browser_name, served))
    yield reusable
    reusable.delete()


@pytest.fixture
def shared_cluster(
    reusable_cluster: Reusable[Cluster], request: pytest.FixtureRequest
) -> Iterator[Cluster]:
    """The cluster of the module, with an empty list. Do not use `site` or `context` as well."""
    with reusable_cluster.use(request) as cluster:
        cluster.reset()
        yield cluster
        assert [error for window in cluster.windows for error in window.errors] == []


@pytest.fixture
def quick_cluster(windows: list[Window], introducer: IntroducerProcess) -> Cluster:
    """A cluster of three windows in the mode "browser", which stores faster."""
    cluster = Cluster(windows, introducer)
    cluster.form("browser")
    return cluster


@pytest.fixture
def say(record_property: Callable[[str, object], None]) -> Callable[[str], None]:
    """Shows a measurement at the end of the run."""
    return partial(record_property, MEASURED)
