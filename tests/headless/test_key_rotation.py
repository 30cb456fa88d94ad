"""The cluster key of real servers is changed by two rolling restarts."""

from __future__ import annotations

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from threading import Event

import pytest

from tests.headless.conftest import only_tcp
from tests.headless.processes import TIMEOUT, Cluster, MemberProcess, Result, wraft, wraft_process
from tests.waiting import wait_until
from wraft.coordination import BlockingCluster, Coordination
from wraft.node import Client


def key_files(cluster: Cluster) -> tuple[Path, Path, Path]:
    """Return files with the old key, with both, and with the new one."""
    old, both, new = cluster.key_file, cluster.directory / "both.key", cluster.directory / "new.key"
    assert wraft("new", "--out", new).code == 0
    both.write_text(old.read_text() + new.read_text())
    return old, both, new


def restart(member: MemberProcess, key: Path) -> None:
    assert member.stop() == 0
    member.start("--key-file", key)
    member.run("wait", "--timeout", str(TIMEOUT))


def status_with(key: Path, address: str) -> Result:
    return wraft("status", "--server", address, "--key-file", key)


def refusal(member: MemberProcess, key: Path) -> str:
    result = wraft_process("run", "--data", member.directory, *member.options, "--key-file", key)
    assert result.code != 0
    return result.error


@contextmanager
def counting(client: Client[Coordination]) -> Iterator[list[int]]:
    """Increment a counter during the block. Each write must succeed, and be applied once."""
    counts: list[int] = []
    stopped = Event()

    def write() -> None:
        cluster, revision = BlockingCluster(client), 0
        with client:
            while not stopped.wait(0.005):
                count = len(counts) + 1
                # This raises Conflict if a write is lost or repeated.
                revision = cluster.put("count", str(count), revision=revision)
                counts.append(count)

    with ThreadPoolExecutor(1) as thread:
        writer = thread.submit(write)
        try:
            yield counts
        finally:
            stopped.set()
            writer.result()


def wait_for_more(counts: list[int]) -> None:
    before = len(counts)
    wait_until(lambda: len(counts) > before)


@pytest.mark.parametrize(
    "introducer_url", ["tcp", pytest.param("webrtc", marks=pytest.mark.nightly)], indirect=True
)
def test_no_write_fails_and_afterwards_the_old_key_is_refused(new_cluster: Cluster) -> None:
    old, both, new = key_files(new_cluster)
    new_cluster.start_three()
    members = list(new_cluster.members)
    gateway = new_cluster.member("gateway")
    if new_cluster.introducer:  # Without TCP a client has only one member, which must stay up.
        gateway.start("--key-file", both)
        gateway.run("wait", "--timeout", str(TIMEOUT))
        client = Client(Coordination, data_directory=gateway.directory, timeout=TIMEOUT)
    else:
        client = Client(Coordination, new_cluster.addresses, new_cluster.token, timeout=TIMEOUT)
    with counting(client) as counts:
        for key in both, new:
            for member in members:
                restart(member, key)
                wait_for_more(counts)
    assert [member.run("get", "count") for member in members] == [f"{len(counts)}\n"] * 3

    if new_cluster.introducer:
        restart(gateway, new)
    thief, newcomer = new_cluster.member("thief"), new_cluster.member("newcomer")
    thief.start()
    newcomer.start("--key-file", new)
    assert newcomer.run("get", "count") == f"{len(counts)}\n"
    assert thief.status["connected"] == []
    if not new_cluster.introducer:
        wait_until(lambda: "another cluster key" in thief.log)
        for address in map(new_cluster.address_of, members):
            assert "another cluster key" in status_with(old, address).error
            assert status_with(both, address).out
    members[0].stop()
    assert "use the cluster's current key" in refusal(members[0], old)


@only_tcp
def test_a_member_that_was_away_is_told_what_to_do(new_cluster: Cluster) -> None:
    _, both, new = key_files(new_cluster)
    a = new_cluster.start_single("a")
    away = new_cluster.member("away", "--target-size", "1")
    away.start()
    away.run("wait", "--timeout", str(TIMEOUT))
    away.stop()
    node_id = away.node_id
    restart(a, both)
    restart(a, new)
    a.run("put", "colour", "red")

    assert "start it once with both keys" in refusal(away, new)
    away.start("--key-file", both)
    assert "accepts two cluster keys" in away.log
    restart(away, new)
    assert (away.run("get", "colour"), away.node_id) == ("red\n", node_id)


@only_tcp
def test_a_thief_in_the_cluster_does_not_receive_the_new_key(new_cluster: Cluster) -> None:
    _, both, new = key_files(new_cluster)
    a = new_cluster.start_single("a")
    restart(a, both)
    thief = new_cluster.member("thief", "--target-size", "1")
    thief.start()
    a.run("token create", "--name", "app", "--read", "--out", new.with_name("app.token"))
    a.run("put", "colour", "crimson")
    assert thief.run("get", "colour") == "crimson\n"
    thief.stop()
    stored = b"".join(file.read_bytes() for file in thief.directory.rglob("*") if file.is_file())
    key = new.read_text().strip()
    assert b"crimson" in stored, "so a search can find something"
    assert key.encode() not in stored
    assert bytes.fromhex(key) not in stored
