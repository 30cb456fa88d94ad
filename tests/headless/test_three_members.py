"""A cluster of three processes: replication, restarts and administration by the command line."""

from __future__ import annotations

import json
import signal

from tests.headless.processes import Cluster, wraft_process
from tests.waiting import wait_until
from wraft.node._errors import ExitCode


def test_values_are_replicated_to_every_member(cluster: Cluster) -> None:
    a, b, c = cluster.running
    assert a.run("put", "colour", "red") == ""
    assert b.run("get", "colour") == "red\n"
    changed = json.loads(c.run("put", "colour", "blue", "--json"))
    entry = {"key": "colour", "value": "blue", **changed}
    assert json.loads(a.run("get", "colour", "--json")) == entry
    assert json.loads(b.run("state"))["revision"] == changed["revision"]
    wait_until(lambda: c.local_values.get("colour") == "blue")
    b.run("delete", "colour")
    missing = a.call("get", "colour")
    assert (missing.code, missing.out) == (ExitCode.NO_SUCH_KEY, "")


def test_the_status_shows_all_members(cluster: Cluster) -> None:
    ids = sorted(member.node_id for member in cluster.running)
    member = cluster.running[0]
    wait_until(lambda: member.status["fault_tolerance"] == 1)
    report = member.report
    assert sorted(report["status"]["voters"]) == ids
    assert [introducer["state"] for introducer in report["introducers"]] == (
        ["joined"] if cluster.introducer else []
    )
    assert {*ids} <= {member.node_id, *report["connections"]}
    assert report["storage_bytes"] > 0
    table = member.call("status").out
    assert all(node_id in table for node_id in ids)


def test_a_stopped_leader_transfers_its_leadership(cluster: Cluster) -> None:
    leader = cluster.leader()
    term = leader.status["term"]
    assert leader.stop() == ExitCode.DONE, leader.log
    assert not (leader.directory / "control.sock").exists()
    # The leader sees the next leader before it stops: there was no election timeout.
    next_leader = leader.events("LeaderChanged")[-1]
    assert next_leader["leader"] not in {None, leader.node_id}
    assert next_leader["term"] == term + 1
    assert not leader.events("Halted")
    assert cluster.leader().node_id == next_leader["leader"]
    assert cluster.running[0].run("put", "k", "v") == ""

    leader.start()
    leader.run("wait")
    # On a busy machine a transfer can time out.
    wait_until(lambda: leader.call("transfer", leader.node_id).code == 0)
    leader.signal(signal.SIGINT)
    assert leader.wait() == ExitCode.DONE
    leader.start()
    leader.run("wait")


def test_killed_members_return_with_their_data(cluster: Cluster) -> None:
    a, b, c = cluster.running
    node_id = b.node_id
    a.run("put", "before", "1")
    b.kill()
    a.run("put", "after", "2")
    b.start()
    assert b.node_id == node_id
    b.run("wait")
    assert (b.run("get", "before"), b.run("get", "after")) == ("1\n", "2\n")

    for member in a, b, c:
        member.kill()
    for member in a, b, c:
        member.start()
    assert (b.run("get", "before"), b.run("get", "after")) == ("1\n", "2\n")
    assert b.events("MemberRecovering") == [], "a restart loses no records"


def test_the_cluster_key_is_in_no_log_or_data_directory(cluster: Cluster) -> None:
    for member in cluster.running:
        assert cluster.key not in member.log
        for file in member.directory.rglob("*"):
            assert not file.is_file() or cluster.key.encode() not in file.read_bytes()


def test_a_cluster_key_cannot_have_a_second_cluster(cluster: Cluster) -> None:
    member = cluster.member("second")
    member.start()
    refused = member.call("init", "--alone")
    assert refused.code == ExitCode.FAILED
    assert "cluster" in refused.error
    wait_until(lambda: member.node_id in cluster.running[0].status["learners"])
    assert member.stop() == ExitCode.DONE


def test_members_can_be_replaced_removed_added_and_demoted(cluster: Cluster) -> None:
    a, b, c = cluster.running
    d = cluster.member("d")
    d.start()
    wait_until(lambda: d.node_id in a.status["learners"])
    assert "learner" in a.run("members list")

    a.run("members replace", b.node_id, d.node_id)
    assert b.wait() == ExitCode.REMOVED
    d.run("wait")
    assert b.node_id in json.loads(d.run("members list", "--json"))["tombstones"]
    again = wraft_process("run", "--data", b.directory, *cluster.options)
    assert again.code == ExitCode.REMOVED, again.error

    change = json.loads(a.run("members remove", c.node_id, "--json"))
    assert change["configuration_index"] == a.status["configuration"]["index"]
    assert c.wait() == ExitCode.REMOVED
    assert sorted(a.status["voters"]) == sorted([a.node_id, d.node_id])

    e = cluster.member("e")
    e.start()
    a.run("members add", e.node_id)
    assert len(a.status["voters"]) == 3
    a.run("members demote", e.node_id)
    assert e.node_id in a.status["learners"]
    a.run("members target", "3")
    wait_until(lambda: len(a.status["voters"]) == 3)
    e.run("wait")
