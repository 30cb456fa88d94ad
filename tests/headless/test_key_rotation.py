"""`wraft key rotate` with members in processes of their own."""

from __future__ import annotations

import asyncio
import json
import shutil
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from random import Random
from threading import Event

import pytest

from tests.headless.conftest import only_tcp
from tests.headless.processes import TIMEOUT, Cluster, MemberProcess, Result, wraft, wraft_process
from tests.headless.test_keepers import KeeperProcess
from tests.headless.writers import writing
from tests.waiting import wait_until
from wraft.coordination import BlockingCluster
from wraft.node import Client
from wraft.node.errors import ExitCode

pytestmark = pytest.mark.slow

PATIENT = ("--wait", str(TIMEOUT), "--timeout", str(TIMEOUT))
"""Nobody is left out because the machine is slow."""
IMPATIENT = ("--wait", "0.1", "--timeout", str(TIMEOUT))
OLD_KEY = "the key given here is an old one"


def start_three(cluster: Cluster, *options: str) -> list[MemberProcess]:
    members = [cluster.member(name, *options) for name in "abc"]
    restart(*members)
    members[0].init()
    return members


def restart(*members: MemberProcess, key: Path | None = None) -> None:
    """Kill these members and start them again, with the same command unless a key is given."""
    for member in members:
        member.kill()
    for member in members:
        member.start_without_waiting(*(() if key is None else ("--key-file", key)))
    for member in members:
        wait_until(lambda m=member: not m.is_running or bool(m.call("status").out))  # type: ignore[misc]
        assert member.is_running, member.log


def rotate(member: MemberProcess, out: Path, *options: str) -> dict[str, list[str]]:
    result: dict[str, list[str]] = json.loads(
        member.run("key rotate", "--out", out, "--json", *(options or PATIENT))
    )
    return result


def ids(*members: MemberProcess) -> list[str]:
    return sorted(member.node_id for member in members)


def status_with(key: Path, address: str) -> Result:
    return wraft("status", "--server", address, "--key-file", key)


def notice(member: MemberProcess) -> str:
    return " ".join((member.report["key_notice"] or {}).values())


@contextmanager
def writing_without_failure(cluster: Cluster) -> Iterator[None]:
    """Write at each member during the block, over TCP with a token. Each write must succeed."""
    members, stopped = cluster.running, Event()
    token = members[0].run("token create", "--write", "").strip()

    def write(member: MemberProcess) -> None:
        if cluster.introducer:
            client = Client(data_directory=member.directory, timeout=TIMEOUT)
        else:
            client = Client(cluster.address_of(member), token, timeout=TIMEOUT)
        with client:
            while not stopped.wait(0.005):
                BlockingCluster(client).put(member.node_id, "x")
        with client:  # The token also opens a new connection.
            BlockingCluster(client).put(member.node_id, "y")

    with ThreadPoolExecutor(len(members)) as threads:
        writers = [threads.submit(write, member) for member in members]
        try:
            wait_until(lambda: all(members[0].call("get", one).code == 0 for one in ids(*members)))
            yield
        finally:
            stopped.set()
        for writer in writers:
            writer.result()


def test_writes_go_on_and_afterwards_the_old_key_opens_nothing(
    new_cluster: Cluster, tmp_path: Path
) -> None:
    a, b, c = start_three(new_cluster)
    first, second = tmp_path / "first.key", tmp_path / "second.key"
    with writing_without_failure(new_cluster):
        assert rotate(b, first)["members"] == ids(a, b, c)
        assert rotate(c, second)["members"] == ids(a, b, c)
    assert second.stat().st_mode & 0o777 == 0o600
    assert f"at the control socket' through {b.node_id}: created key/rotation" in a.log

    thief = new_cluster.member("thief")
    thief.start()
    newcomer = new_cluster.member("new")
    restart(newcomer, key=second)
    restart(a)  # with the key from before both rotations
    restart(b, key=first)
    restart(c, key=second)
    for member in a, b, c, newcomer:
        member.run("wait", "--timeout", str(TIMEOUT))
    wait_until(lambda: all("started with an old one" in notice(one) for one in (a, b)))
    wait_until(lambda: not notice(c))
    assert thief.status["connected"] == []
    if not new_cluster.introducer:
        wait_until(lambda: "rotated without this member" in notice(thief))
        for key in new_cluster.key_file, first:
            assert OLD_KEY in status_with(key, new_cluster.address_of(a)).error

    new_cluster.kill()  # Members replace files while they run.
    files = [file for file in tmp_path.rglob("*") if file.is_file() and file.suffix != ".key"]
    stored = b"".join(file.read_bytes() for file in files)
    for key in new_cluster.key_file, first, second:
        text = key.read_text().strip()
        assert text.encode() not in stored
        assert bytes.fromhex(text) not in stored


@only_tcp
def test_a_member_that_was_away_is_told_what_to_do(new_cluster: Cluster, tmp_path: Path) -> None:
    a, b, c = start_three(new_cluster)
    new = tmp_path / "new.key"
    c.kill()
    result = rotate(a, new, *IMPATIENT)
    assert (result["members"], result["left_out"]) == (ids(a, b), ids(c))
    a.run("put", "colour", "red", "--timeout", str(TIMEOUT))

    c.start()
    wait_until(lambda: "wraft key adopt" in c.call("status").out)
    assert OLD_KEY in c.log
    assert "wraft key adopt" in c.call("doctor").out
    c.kill()
    refused = wraft_process("run", "--data", c.directory, *c.options, "--key-file", new)
    assert "wraft key adopt" in refused.error
    assert "has this key already" in c.run("key adopt", "--key-file", new_cluster.key_file)
    assert a.report["cluster_name"] in c.run("key adopt", "--key-file", new)
    restart(c, key=new)
    assert c.run("get", "colour", "--timeout", str(TIMEOUT)) == "red\n"
    wait_until(lambda: not notice(c))

    b.kill()  # It loses its disk.
    shutil.rmtree(b.directory)
    restart(b, key=new)
    wait_until(lambda: b.node_id in a.status["voters"])


@pytest.mark.nightly
@only_tcp
@pytest.mark.parametrize(
    "seed, moment",
    [
        (0, "key/rotation"),
        (1, "key/member/"),
        (2, "KeysChanged"),
        (3, "KeysChanged"),
        (5, "KeyFileOutdated"),
    ],
)
def test_a_second_run_finishes_it_after_a_crash(
    new_cluster: Cluster, tmp_path: Path, seed: int, moment: str
) -> None:
    """The command is killed when a member logs a step. So are all members, or some."""
    members, rng, new = start_three(new_cluster), Random(seed), tmp_path / "new.key"
    asked, watched = rng.choice(members), rng.choice(members)
    victims = rng.sample(members, 3 if seed % 2 else rng.randint(1, 2))
    arguments = ["key", "rotate", "--data", str(asked.directory), "--out", str(new), *PATIENT]
    with writing(members):
        with subprocess.Popen([sys.executable, "-m", "wraft", *arguments]) as command:
            try:
                asyncio.run(asyncio.wait_for(logged(watched, moment), TIMEOUT))
            finally:
                command.kill()
            restart(*victims)
        key = new.read_text()
        result = rotate(rng.choice(members), new)
        assert result["left_out"] == result["unconfirmed"] == []
        assert new.read_text() == key
        for member in members:
            wait_until(lambda m=member: "started with an old one" in notice(m))  # type: ignore[misc]
            assert (
                OLD_KEY in status_with(new_cluster.key_file, new_cluster.address_of(member)).error
            )


async def logged(member: MemberProcess, text: str) -> None:
    while text not in member.log:  # noqa: ASYNC110  a step takes milliseconds
        await asyncio.sleep(0.001)


@only_tcp
def test_a_cluster_is_forced_from_a_survivor_and_from_an_older_backup(
    new_cluster: Cluster, tmp_path: Path
) -> None:
    a = new_cluster.start_single("a")
    a.run("put", "colour", "red")
    a.stop()
    shutil.copytree(a.directory, tmp_path / "backup")
    a.start()
    first, second = tmp_path / "first.key", tmp_path / "second.key"
    rotate(a, first)
    a.run("put", "colour", "blue")
    a.kill()
    a.run("force-new-cluster", "--yes", "--alone")
    a.start()
    assert a.run("get", "colour") == "blue\n"
    assert OLD_KEY in status_with(new_cluster.key_file, new_cluster.address_of(a)).error

    a.kill()
    shutil.rmtree(a.directory)
    shutil.copytree(tmp_path / "backup", a.directory)
    a.run("key adopt", "--key-file", first)
    a.run("force-new-cluster", "--yes", "--alone")
    restart(a, key=first)
    assert a.run("get", "colour") == "red\n"
    assert status_with(new_cluster.key_file, new_cluster.address_of(a)).code == ExitCode.FAILED
    assert rotate(a, second)["members"] == ids(a)
    assert OLD_KEY in status_with(first, new_cluster.address_of(a)).error


@only_tcp
def test_a_kept_cluster_rotates_while_keeping_is_off(new_cluster: Cluster, tmp_path: Path) -> None:
    keeper, new = KeeperProcess(tmp_path / "keeper"), tmp_path / "new.key"
    keeper.start()
    try:
        a = new_cluster.member("a", "--keeper", keeper.url, "--target-size", "1")
        a.start_alone()
        wait_until(lambda: a.report["keepers"][0]["connected"])
        a.run("members keep")
        a.run("put", "colour", "red")
        refused = a.call("key rotate", "--out", new)
        assert refused.code == ExitCode.FAILED
        assert "wraft members keep --off" in refused.error
        a.run("members keep", "--off")
        rotate(a, new)
        a.run("members keep")
        a.kill()

        options = ("--keeper", keeper.url, "--state", "coordination")
        for name, key in ("thief", new_cluster.key_file), ("b", new):
            new_cluster.members.append(MemberProcess(tmp_path / name, *options, "--key-file", key))
        _, thief, b = new_cluster.members
        restart(thief, b)
        assert b.run("get", "colour", "--timeout", str(TIMEOUT)) == "red\n"
        wait_until(lambda: "has no copy of this cluster" in thief.call("status").out)
    finally:
        keeper.kill()
