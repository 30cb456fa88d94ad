"""What the commands, the metrics and the probes say while the disk of a real member hangs.

`tests/scenarios/test_slow_disks.py` has the cases of the algorithm.
"""

from __future__ import annotations

from http.client import HTTPConnection

from tests.headless.conftest import only_tcp
from tests.headless.processes import STEADY, TIMEOUT, Cluster
from tests.waiting import wait_until
from tools.harness.ports import free_ports
from tools.harness.repository import ROOT
from wraft.node._errors import ExitCode

pytestmark = only_tcp

STATE = "tests.headless.faulty_disk:Coordination"


def get(port: int, path: str) -> tuple[int, str]:
    connection = HTTPConnection("127.0.0.1", port, timeout=TIMEOUT)
    try:
        connection.request("GET", path)
        response = connection.getresponse()
        return response.status, response.read().decode()
    finally:
        connection.close()


def test_a_leader_whose_disk_hangs_is_replaced_and_counts_nowhere(new_cluster: Cluster) -> None:
    members = [new_cluster.member(name, "--storage-timeout", "2", state=STATE) for name in "abc"]
    ports = dict(zip(members, free_ports(3), strict=True))
    for member, port in ports.items():
        member.program = ROOT
        member.start_without_waiting("--metrics-address", f"127.0.0.1:{port}")
    members[0].init()
    for member in members:
        member.run("wait")
    broken = new_cluster.leader()
    other = next(member for member in members if member is not broken)

    (broken.directory / "hangs").touch()
    other.run("put", "colour", "red")
    # The followers commit that write, and the leader may report its own lag before it steps down.
    wait_until(lambda: new_cluster.leader() is not broken)
    sentence = f"{broken.node_id} does not keep up: if one more fails, writes wait."
    for member, port in ports.items():
        wait_until(lambda member=member: sentence in member.report["safety"])  # type: ignore[misc]
        assert member.call("status").code == ExitCode.DEGRADED
        assert f'raft_fault_tolerance{{node="{member.node_id}"}} 0' in get(port, "/metrics")[1]
        assert get(port, "/healthz")[0] == 200
        assert get(port, "/readyz")[0] == (503 if member is broken else 200)
    doctor = other.call("doctor")
    assert (doctor.code, sentence in doctor.out) == (ExitCode.FAILED, True)
    assert new_cluster.leader() is not broken

    (broken.directory / "hangs").unlink()
    wait_until(lambda: broken.call("status").code == ExitCode.DONE)
    assert get(ports[broken], "/readyz") == (200, "ok\n")
    assert broken.local_values["colour"] == "red"


def test_writes_continue_whichever_follower_has_a_hanging_disk(new_cluster: Cluster) -> None:
    """The leader sends entries to only one follower at first, which may be the broken one."""
    options = (*STEADY, "--storage-timeout", "60")
    members = [new_cluster.member(name, *options, state=STATE) for name in "abc"]
    for member in members:
        member.program = ROOT
        member.start_without_waiting()
    members[0].init()
    for member in members:
        member.run("wait")
    leader = new_cluster.leader()
    term, followers = leader.status["term"], [member for member in members if member is not leader]

    for broken, other in followers, reversed(followers):
        (broken.directory / "hangs").touch()
        for number in range(10):
            leader.run("put", "count", str(number), "--timeout", "30")  # Before the disk fails.
            assert other.run("get", "count") == f"{number}\n"
        (broken.directory / "hangs").unlink()
        assert broken.run("get", "count") == "9\n"
    assert leader.status["term"] == term


def test_a_snapshot_waits_for_the_disk_and_sigterm_does_not(new_cluster: Cluster) -> None:
    member = new_cluster.member("a", "--storage-timeout", "0.5", state=STATE)
    member.program = ROOT
    member.start_alone()
    member.run("put", "colour", "red")
    (member.directory / "hangs").touch()
    pending = member.call("snapshot", "--timeout", "0.3")
    assert (pending.code, "no snapshot was stored" in pending.error) == (4, True)
    assert member.stop() == ExitCode.FAILED
    assert member.events("StopTimedOut")

    (member.directory / "hangs").unlink()
    member.start()
    assert member.run("get", "colour") == "red\n"
