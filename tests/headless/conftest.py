"""An introducer and members in processes of their own, which `wraft run` makes."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.headless.processes import Cluster
from tools.harness.introducer import IntroducerProcess


@pytest.fixture(scope="session")
def introducer_process() -> Iterator[IntroducerProcess]:
    """An introducer in a process of its own."""
    process = IntroducerProcess()
    process.start()
    yield process
    process.kill()


@pytest.fixture(scope="session", params=["webrtc", "tcp"])
def introducer_url(request: pytest.FixtureRequest) -> str:
    """The address of an introducer, or "" for members that use TCP. All scenarios run with both."""
    if request.param == "tcp":
        return ""
    process: IntroducerProcess = request.getfixturevalue("introducer_process")
    return process.url


only_webrtc = pytest.mark.parametrize("introducer_url", ["webrtc"], indirect=True)
"""For tests of the introducer."""
only_tcp = pytest.mark.parametrize("introducer_url", ["tcp"], indirect=True)
"""For tests of what only TCP has."""


@pytest.fixture
def new_cluster(tmp_path: Path, introducer_url: str) -> Iterator[Cluster]:
    """A new cluster key, without members."""
    cluster = Cluster(tmp_path, introducer_url)
    yield cluster
    cluster.kill()


@pytest.fixture
def servers(tmp_path: Path) -> Iterator[Cluster]:
    """The same, for members that use TCP."""
    cluster = Cluster(tmp_path, "")
    yield cluster
    cluster.kill()


@pytest.fixture(scope="session")
def clusters() -> Iterator[list[Cluster]]:
    """The clusters that tests share."""
    started: list[Cluster] = []
    yield started
    for cluster in started:
        cluster.kill()


@pytest.fixture
def cluster(
    clusters: list[Cluster], introducer_url: str, tmp_path_factory: pytest.TempPathFactory
) -> Cluster:
    """Three running voters. A test must leave three, or the next one starts a new cluster."""
    if clusters and (len(clusters[-1].running), clusters[-1].introducer) != (3, introducer_url):
        clusters.pop().kill()
    if not clusters:
        clusters.append(Cluster(tmp_path_factory.mktemp("cluster"), introducer_url))
        clusters[-1].start_three()
    for member in clusters[-1].running:
        member.run("wait")  # The test before may have just restarted one.
        member.forget_events()
    return clusters[-1]
