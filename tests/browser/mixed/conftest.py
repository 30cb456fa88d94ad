"""Clusters of windows and of members without a browser."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from tests.browser.browsers import TIMEOUT
from tests.browser.conftest import new_windows
from tests.browser.mixed.headless import Headless, new_cluster_key
from tests.browser.reusable import Reusable
from tools.harness.introducer import IntroducerProcess

if TYPE_CHECKING:
    from playwright.sync_api import BrowserContext

    from tests.browser.cluster.window import Window
    from tests.browser.site import Site


@pytest.fixture
def headless(tmp_path: Path, introducer: IntroducerProcess) -> Iterator[Callable[[str], Headless]]:
    """Makes members without a browser. Start them with `Headless.start`."""
    made: list[Headless] = []

    def make(name: str) -> Headless:
        made.append(Headless(tmp_path / name, introducer.url))
        return made[-1]

    yield make
    for member in made:
        member.kill()


class MixedCluster:
    """Two headless members and a window, which has joined them by a link. All three vote."""

    def __init__(self, first: Headless, second: Headless, window: Window) -> None:
        self.first, self.second, self.window = first, second, window
        self.members = first, second, window
        self._cluster_key = new_cluster_key()

    def form(self) -> None:
        self.first.start(self._cluster_key)
        self.first.command("init", "--alone")
        self.second.start(self._cluster_key)
        self.window.open(f"#{self._cluster_key}/")
        self.window.wait_for("running")
        second = self.second.wait_for(role="learner")["node_id"]
        self.first.command("members", "add", second, self.window.fact("node-id"))
        self.reset()

    def reset(self) -> None:
        """Start all members again, and empty the list."""
        for member in (self.first, self.second):
            if not member.is_started:
                member.start()
        if not self.window.is_open:
            self.window.open(f"#{self._cluster_key}/")
        self.window.wait_for("running")
        self.window.expect_fault_tolerance()
        self.first.wait_for(settled=True, fault_tolerance=1)
        if self.first.titles:
            self.window.clear()

    def make_leader(self, member: str) -> None:
        """Transfer the leadership. On a busy machine the leader may give up an attempt."""
        end = time.monotonic() + TIMEOUT / 1000
        while self.first.status.get("leader") != member:
            assert time.monotonic() < end, f"{member} does not become the leader"
            self.first.run("transfer", member)


@pytest.fixture(scope="module")
def reusable_cluster(
    profile: BrowserContext,
    browser_name: str,
    served: Site,
    tmp_path_factory: pytest.TempPathFactory,
) -> Iterator[Reusable[MixedCluster]]:
    """A cluster for all tests of a module."""

    @contextmanager
    def new_cluster() -> Iterator[MixedCluster]:
        folder = tmp_path_factory.mktemp("members")
        with new_windows(profile, browser_name, served) as (introducer, windows):
            first, second = (Headless(folder / name, introducer.url) for name in ("1", "2"))
            try:
                cluster = MixedCluster(first, second, windows[0])
                cluster.form()
                yield cluster
            finally:
                first.kill()
                second.kill()

    reusable = Reusable(new_cluster)
    yield reusable
    reusable.delete()


@pytest.fixture
def mixed_cluster(
    reusable_cluster: Reusable[MixedCluster], request: pytest.FixtureRequest
) -> Iterator[MixedCluster]:
    """The cluster of the module, with an empty list. Do not use `site` or `context` as well."""
    with reusable_cluster.use(request) as cluster:
        cluster.reset()
        yield cluster
        assert cluster.window.errors == []
