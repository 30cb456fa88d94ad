"""Only `wraft init` founds a cluster, and only where none can be seen."""

from __future__ import annotations

import json
import re
import shutil
from concurrent.futures import ThreadPoolExecutor

from tests.headless.conftest import only_tcp
from tests.headless.processes import Cluster, MemberProcess, wraft_process
from tests.waiting import wait_until
from wraft.node._errors import ExitCode


def cluster_of(members: list[MemberProcess]) -> str:
    """Wait until all members are voters of one cluster, and return its id."""
    for member in members:
        member.run("wait")
    (cluster,) = {member.status["cluster"] for member in members}
    return str(cluster)


def test_init_waits_for_all_members_and_works_once(new_cluster: Cluster) -> None:
    a, b, c = members = [new_cluster.member(name) for name in "abc"]
    a.start()
    early = a.call("init", "--timeout", "0.3")
    assert early.code == ExitCode.FAILED
    assert "no cluster was created" in early.error
    b.start_without_waiting()
    c.start_without_waiting()
    cluster = json.loads(c.run("init", "--json", "--timeout", "120"))["cluster"]
    assert len(c.status["voters"]) == 3
    assert cluster_of(members) == cluster
    for member in members:
        again = member.call("init")
        assert again.code == ExitCode.FAILED
        assert f"is in the cluster {cluster} already" in again.error
    b.kill()
    c.kill()
    wait_until(lambda: a.status["leader"] is None)
    assert f"is in the cluster {cluster} already" in a.call("init", "--alone").error


@only_tcp
def test_all_commands_and_the_log_show_the_same_cluster_id(new_cluster: Cluster) -> None:
    member = new_cluster.member("a", "--target-size", "1")

    def assert_shown(cluster: str) -> None:
        for command in "status", "doctor":
            assert re.findall(r"cluster id +(\S+)", member.call(command).out) == [cluster]
        assert f"is in the cluster {cluster} already" in member.call("init").error
        assert member.events("Started")[-1]["cluster"] == cluster

    member.start()
    first = json.loads(member.run("init", "--json"))["cluster"]
    member.stop()
    member.start()
    assert_shown(first)
    member.stop()
    member.run("force-new-cluster", "--yes")
    member.start()
    assert member.status["cluster"].startswith(f"{first}/")
    assert_shown(member.status["cluster"])


@only_tcp
def test_empty_disks_that_hear_no_member_found_no_cluster(new_cluster: Cluster) -> None:
    a, b, c = members = [new_cluster.member(name) for name in "abc"]
    for member in members:
        member.start_without_waiting()
    a.init()
    a.run("put", "colour", "red")
    new_cluster.kill()
    for member in a, b:
        shutil.rmtree(member.directory)
        member.start()
    wait_until(lambda: a.status["connected"] == [b.node_id])
    assert a.call_briefly("put colour blue", 2).code == ExitCode.NO_LEADER
    assert "2 of 3 members are connected" in a.call("init", "--timeout", "0.3").error

    c.start()
    assert f"the cluster already exists, with the member {c.node_id}" in a.call("init").error
    assert a.status["voters"] == b.status["voters"] == []


@only_tcp
def test_init_at_all_members_concurrently_completes_at_most_one_cluster(
    new_cluster: Cluster,
) -> None:
    members = [new_cluster.member(name) for name in "abc"]
    for member in members:
        member.start_without_waiting()
    with ThreadPoolExecutor() as threads:
        results = threads.map(
            lambda member: wraft_process("init", "--data", member.directory), members
        )
        codes = [result.code for result in results]
    if any(
        member.status["peers"]["other_clusters"] for member in members
    ):  # Two began within milliseconds.
        assert ExitCode.DONE not in codes
    else:
        assert codes.count(ExitCode.DONE) == 1
        cluster_of(members)
