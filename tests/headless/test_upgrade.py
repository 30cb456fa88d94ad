"""The checkout continues with the members, backups and keepers of an earlier commit."""

from __future__ import annotations

import json
from contextlib import ExitStack
from pathlib import Path

import pytest

from tests.headless.processes import TIMEOUT, Cluster, MemberProcess, wraft, wraft_process
from tests.headless.writers import writing
from tests.waiting import wait_until
from tools.harness.introducer import IntroducerProcess
from tools.harness.upgrade import STORED, OldVersion, old_version

# The first test may have to install the old version.
pytestmark = [pytest.mark.nightly, pytest.mark.timeout(900)]

VALUES = {"colour": "red", "Käse/🧀": "two\nlines", "large": "x" * 50_000}


@pytest.fixture(scope="module", params=STORED, ids=lambda commit: commit[:8])
def old(request: pytest.FixtureRequest) -> OldVersion:
    """Each version whose data must open."""
    return old_version(request.param)


def pid_of(member: MemberProcess) -> int:
    return member._process.pid


def fill(member: MemberProcess) -> None:
    for key, value in VALUES.items():
        member.run("put", key, value)


def state_of(member: MemberProcess):
    return json.loads(member.run("state"))


def run_old(old: OldVersion, member: MemberProcess, *command: str | Path) -> None:
    """Run a command of the old version. `MemberProcess.run` always uses the checkout's."""
    with old.selected():
        result = wraft_process(*command, "--data", member.directory, "--timeout", str(TIMEOUT))
    assert result.code == 0, result


@pytest.mark.parametrize("leader_first", [False, True], ids=["leader_last", "leader_first"])
def test_three_members_are_upgraded_in_turn_without_losing_a_write(
    new_cluster: Cluster, leader_first: bool
) -> None:
    old = old_version()
    with old.selected():
        new_cluster.start_three()
    members, leader = new_cluster.members, new_cluster.leader()
    ids = {member.node_id for member in members}
    fill(leader)
    outdated = sorted(members, key=lambda member: member is leader, reverse=leader_first)

    with writing(members) as writers:  # At its end, every member must return all writes.
        while outdated:
            assert {member for member in members if old.runs_in(pid_of(member))} == set(outdated)
            member = outdated.pop(0)
            assert member.stop() == 0
            writers.wait_for_writes()
            member.start()
            member.run("wait", "--timeout", str(TIMEOUT))
            writers.wait_for_writes()

    state = state_of(leader)
    assert state["values"].items() >= VALUES.items()
    for member in members:
        assert not old.runs_in(pid_of(member))
        assert set(member.status["voters"]) == ids
        assert state_of(member) == state
        assert member.local_values == state["values"]


def test_a_killed_cluster_restarts_with_its_data_and_accepts_its_tokens(
    old: OldVersion, servers: Cluster, tmp_path: Path
) -> None:
    with old.selected():
        servers.start_three()
    first, token = servers.members[0], tmp_path / "token"
    assert all(old.runs_in(pid_of(member)) for member in servers.members)
    fill(first)
    run_old(old, first, "token", "create", "--read", "--propose", "--out", token)
    before = state_of(first)
    servers.kill()

    for member in servers.members:
        member.start()
    assert [state_of(member) for member in servers.members] == [before] * 3
    server = ("--server", servers.address_of(first), "--token-file", token)
    assert wraft("put", "new", "value", *server, "--timeout", str(TIMEOUT)).code == 0
    assert state_of(first)["values"] == {**VALUES, "new": "value"}


def test_a_backup_is_restored(old: OldVersion, servers: Cluster, tmp_path: Path) -> None:
    with old.selected():
        original = servers.start_single("original")
    assert old.runs_in(pid_of(original))
    fill(original)
    run_old(old, original, "backup", tmp_path / "backup")
    original.kill()

    restored = servers.member("restored")
    restored.run("restore", tmp_path / "backup", "--state", "coordination", "--alone")
    restored.start()
    restored.run("put", "new", "value")
    assert state_of(restored)["values"] == {**VALUES, "new": "value"}


def test_an_upgraded_keeper_serves_its_data_to_members_of_both_versions(
    old: OldVersion, tmp_path: Path
) -> None:
    keeper, keep, key = IntroducerProcess(), ("--keep", str(tmp_path / "keeper")), tmp_path / "key"
    with ExitStack() as stack:
        stack.callback(keeper.kill)
        with old.selected():
            assert wraft_process("new", "--kept", "--out", key).code == 0
            keeper.start(*keep)
        url = f"ws://127.0.0.1:{keeper.port}/keeper/v1"
        options = ("--key-file", key, "--state", "coordination", "--keeper", url)
        ann, bob = (MemberProcess(tmp_path / name, *options) for name in ("ann", "bob"))
        stack.callback(ann.kill)
        stack.callback(bob.kill)
        with old.selected():
            ann.start()
        assert old.runs_in(keeper.pid)
        assert old.runs_in(pid_of(ann))
        ann.run("init")
        fill(ann)
        ann.kill()
        keeper.kill()

        keeper.start(*keep)
        assert not old.runs_in(keeper.pid)
        bob.start()  # Only the keeper can give it the data.
        assert state_of(bob)["values"] == VALUES
        bob.run("put", "new", "value")
        bob.kill()
        released = old_version()
        with released.selected():
            ann.start()
        assert released.runs_in(pid_of(ann))
        assert state_of(ann)["values"] == {**VALUES, "new": "value"}


def test_the_status_names_the_members_that_new_entries_wait_for(servers: Cluster) -> None:
    with old_version().selected():
        servers.start_three()
    first, *others = servers.members
    for member in first, others[0]:
        assert member.stop() == 0
        member.start()
        member.run("wait", "--timeout", str(TIMEOUT))
    first.run("transfer", first.node_id, "--timeout", str(TIMEOUT))
    wait_until(lambda: first.status["peers"]["older_members"] == [others[1].node_id])
    assert others[1].stop() == 0
    others[1].start()
    wait_until(lambda: first.status["peers"]["older_members"] == [])
