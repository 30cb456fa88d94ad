"""Three servers with one command each, in a network that fails while programs write."""

from __future__ import annotations

from pathlib import Path

from tests.headless.hosts.network import network
from tests.headless.processes import MemberProcess, wraft
from tests.headless.writers import writing
from tests.waiting import wait_until

HOSTS = ("one", "two", "three")


async def test_an_isolated_leader_is_replaced_and_returns(tmp_path: Path) -> None:
    key = tmp_path / "cluster.key"
    assert wraft("new", "--out", key).code == 0
    async with network(*HOSTS) as hosts:
        join = ",".join(f"{hosts.address(host)}:7400" for host in HOSTS)
        options = ("--key-file", key, "--state", "coordination", "--join", join)
        members = {host: MemberProcess(tmp_path / host, *options) for host in HOSTS}
        try:
            for host, member in members.items():
                member.host = hosts.enter(host)
                member.start_without_waiting()
            members["one"].init()
            for member in members.values():
                member.run("wait")
            leader = members["one"].status["leader"]
            isolated = next(host for host in HOSTS if members[host].node_id == leader)
            with writing(list(members.values())) as writers:
                await hosts.isolate(isolated)
                wait_until(lambda: members[isolated].status["connected"] == [])
                writers.wait_for_writes()
                await hosts.heal()
        finally:
            for member in members.values():
                member.kill()
