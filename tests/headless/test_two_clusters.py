"""Two clusters with one key, of which a person chooses one."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.headless.processes import Cluster, MemberProcess
from tests.waiting import wait_until
from tools.harness.introducer import IntroducerProcess
from wraft.node.errors import ExitCode

COUNTER = """
import msgspec

class Counter(msgspec.Struct):
    step: int
    total: int = 0

    def apply(self, count: int) -> int:
        self.total += self.step * count
        return self.total

def in_tens() -> Counter:
    return Counter(step=10)
"""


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
    wait_until(lambda: other.node_id in one.status["other_clusters"])
    wait_until(lambda: one.node_id in other.status["other_clusters"])
    return one, other


@pytest.mark.nightly
def test_a_cluster_without_data_gives_way_by_itself(
    new_cluster: Cluster, elsewhere: tuple[str, ...]
) -> None:
    # The new member of the same process needs a new state, and a function makes it.
    (new_cluster.directory / "counter.py").write_text(COUNTER)
    one, other = (new_cluster.member(name, state="counter:in_tens") for name in ("one", "other"))
    one.program = other.program = new_cluster.directory
    one.start_alone()
    one.run("propose", "2")
    other.start_alone(*elsewhere)
    other.stop()
    other.start()
    wait_until(lambda: '"total":20' in other.call("state", "--local").out.replace(" ", ""))
    assert len(other.events("ClusterReplaced")) == 1
    assert one.events("ClusterReplaced") == []


@pytest.mark.nightly
def test_the_members_of_the_other_cluster_join_the_chosen_one(
    new_cluster: Cluster, elsewhere: tuple[str, ...]
) -> None:
    one, other = start_two_clusters(new_cluster, elsewhere)
    assert (one.run("get", "colour"), other.run("get", "colour")) == ("red\n", "blue\n")
    (event,) = one.events("OtherClusterFound")
    assert event["level"] == "warning"
    before, cluster = other.node_id, other.status["cluster"]
    assert f"wraft replace-cluster {cluster}" in one.call("status", "--once").out

    assert one.call("replace-cluster", "unknown").code == ExitCode.FAILED
    assert "join this one as new members" in one.run("replace-cluster", cluster)
    wait_until(lambda: other.call("get", "colour", "--local").out == "red\n")
    assert other.is_running
    assert other.node_id != before
    wait_until(lambda: other.node_id in one.status["learners"])
    assert one.status["other_clusters"] == {}
    one.run("put", "size", "small")
    assert other.run("get", "size") == "small\n"

    (event,) = other.events("ClusterReplaced")
    kept = Path(event["data"])
    assert kept == other.directory / "replaced-1"
    assert json.loads((kept / "member.json").read_text())["node_id"] == before
    old = MemberProcess(kept, *new_cluster.options, *elsewhere)
    new_cluster.members.append(old)
    old.start()
    assert old.run("get", "colour", "--local") == "blue\n", "its data can still be read"
    assert old.run("get", "size") == "big\n"
