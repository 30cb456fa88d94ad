"""A member whose data directory was deleted returns with the same command, in its old place."""

from __future__ import annotations

import shutil

from tests.headless.processes import Cluster, MemberProcess
from tests.waiting import wait_until
from wraft.core import name_of
from wraft.node._errors import ExitCode


def lose_disk(member: MemberProcess) -> str:
    """Kill a member and move its data away. Returns its id."""
    node_id = member.node_id
    member.kill()
    shutil.move(member.directory, member.directory.with_name("old-disk"))
    return node_id


def test_the_same_command_on_an_empty_disk_restores_the_member(new_cluster: Cluster) -> None:
    new_cluster.start_three()
    member = new_cluster.members[0]
    other = new_cluster.members[1]
    other.run("put", "colour", "red")

    old = lose_disk(member)
    member.start()
    assert member.node_id != old
    assert name_of(member.node_id) == name_of(old)
    wait_until(lambda: old in other.status["configuration"]["tombstones"])
    member.run("wait")
    ids = sorted(member.node_id for member in new_cluster.members)
    wait_until(lambda: sorted(member.status["voters"]) == ids)
    assert member.run("get", "colour") == "red\n"
    wait_until(lambda: other.status["fault_tolerance"] == 1)

    # The old disk comes back after all.
    member.kill()
    shutil.rmtree(member.directory)
    shutil.move(member.directory.with_name("old-disk"), member.directory)
    member.start_without_waiting()
    assert member.wait() == ExitCode.REMOVED
    assert f"move {member.directory} away to join again as a new member" in member.log
