"""The same command on every server starts one cluster: `wraft run --bootstrap-expect 3`."""

from __future__ import annotations

import pytest

from tests.headless.processes import Cluster, MemberProcess, wait_until
from wraft.node.errors import ExitCode


def servers(new_cluster: Cluster) -> list[MemberProcess]:
    return [new_cluster.member(name, "--bootstrap-expect", "3") for name in "abc"]


def cluster_of(members: list[MemberProcess]) -> str:
    """Wait until all members are voters of one cluster, and return its id."""
    for member in members:
        member.run("wait")
    statuses = [member.status for member in members]
    for status in statuses:
        assert status["voters"] == sorted(member.node_id for member in members)
    (cluster,) = {status["cluster"] for status in statuses}
    return str(cluster)


@pytest.mark.slow
def test_servers_that_start_at_once_are_one_cluster(new_cluster: Cluster) -> None:
    members = servers(new_cluster)
    for member in members:
        member.start_without_waiting()
    cluster = cluster_of(members)
    members[0].run("put", "colour", "red")

    for member in members:
        member.kill()
    for member in members:
        member.start_without_waiting()
    assert cluster_of(members) == cluster, "the option has no effect any more"
    assert members[1].run("get", "colour") == "red\n"


@pytest.mark.slow
def test_servers_start_one_after_the_other(new_cluster: Cluster) -> None:
    first, *others = members = servers(new_cluster)
    for missing, member in zip((2, 1), members, strict=False):
        member.start()
        wait_until(lambda missing=missing: first.status["missing_members"] == missing)  # type: ignore[misc]
    waiting = first.call("wait", "--timeout", "0.1")
    assert waiting.code == ExitCode.NO_LEADER
    assert "Waiting for one more member to start a cluster of 3." in waiting.error
    others[-1].start()
    cluster_of(members)


@pytest.mark.slow
def test_a_crash_in_the_middle_does_no_harm(new_cluster: Cluster) -> None:
    members = servers(new_cluster)

    def candidates() -> list[MemberProcess]:
        return [member for member in members if "candidate in term 1" in member.log]

    for member in members:
        member.start_without_waiting()
    wait_until(lambda: bool(candidates()))
    for member in candidates():
        member.kill()
        member.start_without_waiting()
    cluster_of(members)
