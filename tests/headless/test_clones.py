"""A member whose data directory was copied stops, loses no committed entry, and can rejoin."""

from __future__ import annotations

import shutil
import signal
from pathlib import Path

from tests.headless.processes import TIMEOUT, Cluster, MemberProcess
from tests.waiting import wait_until
from wraft.node._errors import ExitCode


def copy_data(original: MemberProcess, target: Path) -> None:
    """Copy the data directory of a member, suspended as in a snapshot of its machine."""
    original.signal(signal.SIGSTOP)
    shutil.copytree(original.directory, target, ignore=shutil.ignore_patterns("*.sock"))
    original.signal(signal.SIGCONT)


def clone(original: MemberProcess, cluster: Cluster) -> MemberProcess:
    copy = cluster.member(f"{original.directory.name}-clone")
    copy_data(original, copy.directory)
    return copy


def test_an_older_clone_stops_before_it_votes(cluster: Cluster) -> None:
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

    older.start_without_waiting()
    assert older.wait() == ExitCode.SUPERSEDED, older.log
    leader.start()
    assert behind.call("get", "acknowledged", "--timeout", str(TIMEOUT)).out == "yes\n"


def test_a_member_that_was_restored_from_a_backup_rejoins_as_a_new_one(
    cluster: Cluster, tmp_path: Path
) -> None:
    leader = cluster.leader()
    member = next(member for member in cluster.running if member is not leader)
    before, backup = member.node_id, tmp_path / "backup"
    copy_data(member, backup)
    leader.run("put", "colour", "blue")
    wait_until(lambda: member.local_values.get("colour") == "blue")
    member.run("put", "size", "big")
    member.kill()
    shutil.rmtree(member.directory)
    backup.rename(member.directory)
    member.start_without_waiting()
    assert member.wait() == ExitCode.SUPERSEDED, member.log
    assert "away to join again as a new member" in member.log

    member.directory.rename(backup)
    member.start()
    assert member.run("get", "colour") == "blue\n"
    wait_until(lambda: member.node_id in leader.status["voters"])
    assert before not in leader.status["voters"]


def test_two_running_copies_both_stop_permanently(cluster: Cluster) -> None:
    leader = cluster.leader()
    original = next(member for member in cluster.running if member is not leader)
    copy = clone(original, cluster)
    copy.start_without_waiting()
    assert (original.wait(), copy.wait()) == (ExitCode.SUPERSEDED, ExitCode.SUPERSEDED)
    assert leader.run("put", "colour", "red") == ""

    cluster.kill()  # Now only its own journal can stop it.
    original.start_without_waiting()
    wait_until(lambda: not original.is_running or original.call("state", "--local").code == 0)
    assert not original.is_running
    assert original.wait() == ExitCode.SUPERSEDED


def test_an_old_member_cannot_stop_a_backup_from_which_a_cluster_was_forced(
    cluster: Cluster,
) -> None:
    old = cluster.leader()
    lost, original = (member for member in cluster.running if member is not old)
    backup = clone(original, cluster)
    for _ in range(2):  # The old member remembers a later start than the backup's next one.
        original.kill()
        original.start()
        wait_until(lambda: old.node_id in original.status["connected"])
    original.kill()
    lost.kill()

    backup.run("force-new-cluster", "--yes")
    backup.start()
    assert old.wait() == ExitCode.REMOVED, old.log
    assert backup.is_running
