"""Two clusters with one key, of which one joins the other."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.headless.processes import Cluster, MemberProcess
from tests.waiting import wait_until
from tools.harness.introducer import IntroducerProcess


@pytest.fixture
def elsewhere(new_cluster: Cluster) -> Iterator[tuple[str, ...]]:
    """Options with which a member and the others do not find each other."""
    if not new_cluster.introducer:
        yield ("--listen", "127.0.0.1:0", "--join", "127.0.0.1:9")
        return
    process = IntroducerProcess()
    process.start()
    yield ("--introducer", process.url)
    process.kill()


def start_two_clusters(
    new_cluster: Cluster, elsewhere: tuple[str, ...]
) -> tuple[MemberProcess, MemberProcess]:
    """Found two clusters with one key: the second member is first alone elsewhere."""
    one, other = new_cluster.member("one"), new_cluster.member("other")
    one.start_alone()
    one.run("put", "colour", "red")
    other.start_alone(*elsewhere)
    other.run("put", "colour", "blue")
    other.run("put", "size", "big")
    other.stop()
    other.start()
    wait_until(lambda: other.node_id in one.status["peers"]["other_clusters"])
    wait_until(lambda: one.node_id in other.status["peers"]["other_clusters"])
    return one, other


@pytest.mark.nightly
def test_the_members_of_the_other_cluster_save_their_data_and_join(
    new_cluster: Cluster, elsewhere: tuple[str, ...]
) -> None:
    one, other = start_two_clusters(new_cluster, elsewhere)
    assert (one.run("get", "colour"), other.run("get", "colour")) == ("red\n", "blue\n")
    (event,) = one.events("OtherClusterFound")
    assert event["level"] == "warning"
    before, report = other.node_id, " ".join(one.call("status").out.split())
    assert other.status["cluster"] in report
    assert "wraft state --local > saved.json" in report

    assert other.local_values.keys() == {"colour", "size"}
    other.stop()
    other.directory.rename(new_cluster.directory / "given-up")
    other.start()
    wait_until(lambda: other.local_values.get("colour") == "red")
    assert other.node_id != before
    wait_until(lambda: other.node_id in one.status["learners"])
    assert one.status["peers"]["other_clusters"] == {}
    one.run("put", "size", "small")
    assert other.run("get", "size") == "small\n"
