"""Of a member and a clone of its data directory only one runs, and it loses no committed entry."""

from __future__ import annotations

import shutil
import signal

import pytest

from tests.headless.processes import Cluster, MemberProcess, wraft_process
from tests.waiting import wait_until
from wraft.node.errors import ExitCode

pytestmark = pytest.mark.slow


def clone(original: MemberProcess, cluster: Cluster) -> MemberProcess:
    """Copy the data directory of a member, suspended as in a snapshot of its machine."""
    copy = cluster.member(f"{original.directory.name}-clone")
    original.signal(signal.SIGSTOP)
    shutil.copytree(original.directory, copy.directory, ignore=shutil.ignore_patterns("*.sock"))
    original.signal(signal.SIGCONT)
    return copy


def recovered(member: MemberProcess) -> bool:
    """Whether the member saw that it was an older clone, and has recovered."""
    return bool(member.events("MemberRecovering") and member.events("MemberRecovered"))


def test_an_older_clone_recovers_before_it_votes(cluster: Cluster) -> None:
    # Only the leader knows what a member has acknowledged. Earlier tests decide who leads.
    a = cluster.leader()
    c = next(member for member in reversed(cluster.running) if member is not a)
    node_id = c.node_id
    older = clone(c, cluster)
    a.run("put", "colour", "red")
    index = a.status["commit_index"]
    wait_until(lambda: a.status["progress"][node_id]["match_index"] >= index)
    c.kill()
    older.start()
    wait_until(lambda: recovered(older))
    assert older.run("get", "colour") == "red\n"
    older.run("wait")

    # Again, but now the original is still running.
    oldest = clone(older, cluster)
    a.run("put", "colour", "blue")
    oldest.start()
    assert older.wait() == ExitCode.SUPERSEDED
    wait_until(lambda: recovered(oldest))
    assert oldest.run("get", "colour") == "blue\n"
    oldest.run("wait")
    assert oldest.node_id == node_id


def test_of_two_equal_clones_one_stops_for_good(cluster: Cluster) -> None:
    a, b, c = cluster.running
    node_id = c.node_id
    assert c.stop() == ExitCode.DONE, c.log
    copy = cluster.member(f"{c.directory.name}-copy")
    shutil.copytree(c.directory, copy.directory)
    c.start()
    c.run("wait")
    # Both count this start alike, so a random nonce decides which one continues.
    copy.start_without_waiting()
    wait_until(lambda: not (c.is_running and copy.is_running))
    loser, winner = (copy, c) if c.is_running else (c, copy)
    assert loser.wait() == ExitCode.SUPERSEDED, loser.log
    if loser is c:  # The copy can stop before it has any link on which it could say that it yields.
        wait_until(lambda: winner.events("OlderIncarnationSeen") != [])
    winner.run("wait")
    wait_until(lambda: all(node_id in member.status["connected"] for member in (a, b)))
    assert b.run("put", "colour", "red") == ""

    again = wraft_process("run", "--data", loser.directory, *loser.options)
    assert again.code == ExitCode.SUPERSEDED
    assert winner.run("get", "colour") == "red\n"
