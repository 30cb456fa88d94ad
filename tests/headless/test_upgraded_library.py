"""After an upgrade, a process either has the data that was acknowledged, or refuses."""

import json
import os
import signal
import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import count
from pathlib import Path

import pytest

from tests.headless.mailing_list import (
    PLAIN,
    STATE,
    TAGGED,
    Deployment,
    add,
    propose,
    refusal,
    served,
)
from tests.headless.processes import TIMEOUT, Cluster, MemberProcess, wraft
from tests.waiting import wait_until
from tools.harness.introducer import IntroducerProcess
from tools.harness.upgrade import old_version
from wraft.node._client.command_connection import call_member
from wraft.node._errors import RequestFailed
from wraft.node._member.requests import Propose
from wraft.node._service.control_socket import LocalConnector

SCRIPT = """
import asyncio, os, sys
from mailing import Mailing
from wraft.core import Node, RaftError
from wraft.storage.sqlite import SqliteStorage

async def main(signal_number):
    async with Node(Mailing(), storage=SqliteStorage("list.sqlite", cluster_name="list")) as node:
        if signal_number:
            await node.propose(Mailing.add("me+shop@example.org"))
            os.kill(os.getpid(), signal_number)
        try:
            print(await node.read(lambda state: state.members))
        except RaftError as error:
            print(error)

asyncio.run(main(int(sys.argv[1])))
"""


def nightly(*values: object) -> object:
    return pytest.param(*values, marks=pytest.mark.nightly)


@pytest.fixture
def deployment(tmp_path: Path) -> Deployment:
    return Deployment(tmp_path)


@pytest.fixture
def devices(tmp_path: Path) -> Iterator[list[MemberProcess]]:
    """Two members that share a keeper. Neither is started."""
    keeper, key = IntroducerProcess(), tmp_path / "key"
    assert wraft("new", "--kept", "--out", key).code == 0
    keeper.start("--keep", str(tmp_path / "keeper"))
    url = f"ws://127.0.0.1:{keeper.port}/keeper/v1"
    options = ("--key-file", key, "--state", STATE, "--keeper", url)
    members = [MemberProcess(tmp_path / name, *options) for name in ("first", "new")]
    yield members
    for process in (*members, keeper):
        process.kill()


@pytest.mark.parametrize(
    "library, ending",
    [("strict", signal.SIGTERM), ("untagging", signal.SIGKILL), nightly("strict", signal.SIGKILL)],
)
def test_a_script_that_ends_right_after_a_write_refuses_until_the_upgrade_is_undone(
    deployment: Deployment, library: str, ending: int
) -> None:
    def run(library: str, signal_number: int = 0) -> str:
        return subprocess.run(
            [sys.executable, "-c", SCRIPT, str(int(signal_number))],
            cwd=deployment.program,
            env=os.environ | deployment.environment(library),
            stdout=subprocess.PIPE,
            text=True,
            timeout=TIMEOUT,
            check=not signal_number,
        ).stdout

    run("lenient", ending)
    for _ in range(2):
        assert "undo that change, start one member and stop it cleanly" in run(library)
    assert run("lenient") == f"{[TAGGED]}\n"
    assert run(library) == f"{[TAGGED]}\n"


@pytest.mark.parametrize("library", ["strict", nightly("disguised"), nightly("untagging")])
def test_a_killed_member_with_a_large_state_refuses(
    deployment: Deployment, servers: Cluster, library: str
) -> None:
    member = deployment.start_single(servers)
    assert propose(member, "fill", size=3_000_000).code == 0
    member.run("snapshot")
    add(member, TAGGED)
    if library == "disguised":  # Only a mark reveals it, and a refusal waits for one.
        assert propose(member, "add", address="invalid").code
    member.kill()
    refusal(deployment.start(member, library))
    member.stop()
    assert served(deployment.start(member, "lenient"))["members"] == [TAGGED]


@pytest.mark.parametrize(
    "ending, library, zone",
    [
        ("stop", "lenient", "JST-9"),
        ("kill", "strict", "UTC0"),
        nightly("stop", "strict", "UTC0"),
        nightly("kill", "lenient", "JST-9"),
    ],
)
def test_a_new_device_refuses_the_keepers_log_until_the_first_one_returns(
    deployment: Deployment, devices: list[MemberProcess], ending: str, library: str, zone: str
) -> None:
    first, new = devices
    deployment.start(first, "lenient").run("init")
    add(first, TAGGED)
    assert propose(first, "send", day="2027-01-05").code == 0
    getattr(first, ending)()
    refusal(deployment.start(new, library, zone))
    deployment.start(first, "lenient")
    for member in devices:
        state = served(member)
        assert (state["members"], state["sent_at"]) == ([TAGGED], 1799107200.0)


@pytest.mark.parametrize("library", ["strict", nightly("untagging"), nightly("disguised")])
def test_two_empty_servers_do_not_outvote_the_one_that_has_the_write(
    deployment: Deployment, servers: Cluster, library: str
) -> None:
    first = deployment.start(servers.member("a", state=STATE), "lenient")
    first.init(alone=True)
    add(first, PLAIN, TAGGED)
    first.stop()
    deployment.start(first, library)
    for name in "bc":
        deployment.start(servers.member(name, state=STATE), library)
    for member in reversed(servers.members):
        assert served(member)["members"] == [PLAIN, TAGGED]


@pytest.mark.parametrize("library", ["strict", nightly("untagging"), nightly("disguised")])
def test_two_upgraded_servers_do_not_outvote_what_the_last_old_one_acknowledged(
    deployment: Deployment, servers: Cluster, library: str
) -> None:
    last, *upgraded = deployment.start_three(servers, f"lenient {library} {library}")
    add(last, TAGGED)
    last.stop()
    deployment.start(last, library)
    for member in (*upgraded, last):
        assert served(member)["members"] == [TAGGED]


@pytest.mark.parametrize("library", [nightly("strict"), "disguised"])
def test_a_write_that_the_upgraded_leader_refuses_stays_nowhere(
    deployment: Deployment, servers: Cluster, library: str
) -> None:
    members = deployment.start_three(servers, f"{library} lenient lenient")
    add(members[1], PLAIN)
    assert "Check the address." in propose(members[1], "add", address=TAGGED).error
    for member in members:
        assert served(member)["members"] == [PLAIN]


def test_a_new_device_keeps_the_writes_that_an_amended_release_refuses(
    deployment: Deployment, devices: list[MemberProcess]
) -> None:
    first, new = devices
    deployment.start(first, "lenient").run("init")
    add(first, TAGGED)
    first.stop()
    for file in deployment.program.rglob("mailing.py"):
        file.write_text(file.read_text().replace("if not addr", "if '+' in address or not addr"))
    deployment.release("--amend")
    assert "a release was amended" in refusal(deployment.start(new, "lenient"))
    deployment.start(first, "lenient")
    assert served(new)["members"] == [TAGGED]


@pytest.mark.nightly
def test_a_killed_member_repairs_itself_from_its_peers(
    deployment: Deployment, servers: Cluster
) -> None:
    members = deployment.start_three(servers, "lenient lenient lenient")
    add(members[2], TAGGED)
    members[2].kill()
    deployment.start(members[2], "strict").run("wait", "--timeout", str(TIMEOUT))
    assert served(members[2])["members"] == [TAGGED]
    assert (members[2].directory / "corrupt-first.backup").exists()


@pytest.mark.nightly
def test_an_operator_can_accept_the_new_state(deployment: Deployment, servers: Cluster) -> None:
    member = deployment.start_single(servers)
    add(member, TAGGED, PLAIN)
    member.kill()
    assert "`wraft snapshot --accept-replay`" in refusal(deployment.start(member, "strict"))
    member.run("snapshot", "--accept-replay")
    add(member, "new@example.org")
    member.kill()
    assert served(deployment.start(member, "strict"))["members"] == [PLAIN, "new@example.org"]


# --- the safeguard does no harm ------------------------------------------------------------------


@contextmanager
def writing_with_refusals(members: list[MemberProcess]) -> Iterator[list[str]]:
    """Write at all members, half of it invalid. Yield the acknowledged addresses."""
    acknowledged: list[str] = []
    is_done = threading.Event()

    def write(member: MemberProcess) -> None:
        for number in count():
            address = f"{member.directory.name}{number}{'@' * (number % 2)}example.org"
            command = json.dumps({"type": "add", "address": address}).encode()
            try:
                call_member(LocalConnector(member.directory), Propose(command, TIMEOUT))
                acknowledged.append(address)
            except RequestFailed:
                pass
            if is_done.wait(0.002):
                return

    threads = [threading.Thread(target=write, args=[member]) for member in members]
    for thread in threads:
        thread.start()
    try:
        yield acknowledged
    finally:
        is_done.set()
        for thread in threads:
            thread.join()


def wait_for_more(acknowledged: list[str]) -> None:
    goal = len(acknowledged) + 20
    wait_until(lambda: len(acknowledged) >= goal)


def assert_nobody_was_locked_out(members: list[MemberProcess], acknowledged: list[str]) -> None:
    for member in members:
        assert set(acknowledged) <= set(served(member)["members"])
        assert "The log is intact" not in member.log
        assert not (member.directory / "corrupt-first.backup").exists()


def test_upgrading_an_unrelated_package_after_a_kill_locks_nobody_out(
    deployment: Deployment, servers: Cluster
) -> None:
    member = deployment.start_single(servers)
    with writing_with_refusals([member]) as acknowledged:
        for library in "unrelated", "lenient", "unrelated":
            wait_for_more(acknowledged)
            member.kill()
            deployment.start(member, library)
    assert_nobody_was_locked_out([member], acknowledged)


@pytest.mark.parametrize(
    "library, ending",
    [("unrelated", "kill"), ("harmless", "stop"), nightly("unrelated", "stop")],
)
def test_a_rolling_upgrade_that_changes_no_command_locks_nobody_out(
    deployment: Deployment, servers: Cluster, library: str, ending: str
) -> None:
    members = deployment.start_three(servers, "lenient lenient lenient")
    with writing_with_refusals(members) as acknowledged:
        for member in reversed(members):  # The old leader writes until the end.
            wait_for_more(acknowledged)
            getattr(member, ending)()
            deployment.start(member, library).run("wait", "--timeout", str(TIMEOUT))
        wait_for_more(acknowledged)
    assert_nobody_was_locked_out(members, acknowledged)


@pytest.mark.nightly
@pytest.mark.timeout(900)
def test_members_of_the_released_version_lead_and_follow(
    deployment: Deployment, servers: Cluster
) -> None:
    old = old_version()
    members = deployment.start_three(servers, "lenient lenient lenient")
    members[2].stop()
    with old.selected():
        deployment.start(members[2], "lenient")
    assert old.runs_in(members[2]._process.pid)
    with writing_with_refusals(members) as acknowledged:
        for leader in (members[2], members[1], members[2], members[0]):
            wait_for_more(acknowledged)
            members[0].run("transfer", leader.node_id, "--timeout", str(TIMEOUT))
        wait_for_more(acknowledged)
    members[2].kill()
    deployment.start(members[2], "lenient")
    assert_nobody_was_locked_out(members, acknowledged)
    assert not any(member.status["comparison"]["mismatch"] for member in members)
