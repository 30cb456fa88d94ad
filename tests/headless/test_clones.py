"""Of a member and a clone of its data directory only one runs, and it loses no committed entry."""

from __future__ import annotations

import shutil
import signal

import pytest

from tests.headless.processes import TIMEOUT, Cluster, MemberProcess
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
    """Only the leader and the original have a write, and the clone could elect the third member."""
    leader = cluster.leader()
    behind, original = (member for member in cluster.running if member is not leader)
    older = clone(original, cluster)
    behind.kill()
    leader.run("put", "acknowledged", "yes")
    cluster.kill()

    # One extra start makes the clone the newer incarnation, so it is not simply told to stop.
    older.start()
    older.kill()
    # The third member meets the original, which is too slow to campaign and pass the write on.
    original.start("--election-timeout", "60")
    behind.start()
    wait_until(lambda: original.node_id in behind.status["connected"])
    original.kill()

    older.start()
    # Without a leader, only the answer to its candidacy tells a member that a peer is recovering.
    wait_until(lambda: behind.status["recovering_members"] or behind.status["leader"])
    leader.start()
    assert older.call("get", "acknowledged", "--timeout", str(TIMEOUT)).out == "yes\n"
    wait_until(lambda: recovered(older))


def test_an_older_clone_catches_up_when_it_replaces_the_running_original(cluster: Cluster) -> None:
    leader = cluster.leader()
    original = next(member for member in cluster.running if member is not leader)
    older = clone(original, cluster)
    leader.run("put", "colour", "blue")
    older.start()
    assert original.wait() == ExitCode.SUPERSEDED
    wait_until(lambda: recovered(older))
    assert older.run("get", "colour") == "blue\n"
    assert older.node_id == original.node_id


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

    loser.start_without_waiting()  # With one more start, it would be the newer one.
    wait_until(lambda: not (loser.is_running and winner.is_running))
    assert winner.is_running
    assert loser.wait() == ExitCode.SUPERSEDED
    assert winner.run("get", "colour") == "red\n"
