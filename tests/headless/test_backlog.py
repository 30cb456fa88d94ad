"""A member whose event loop is blocked by slow commands sends heartbeats, and is not stuck."""

import asyncio
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from msgspec import Struct

from tests.headless.conftest import only_tcp, only_webrtc
from tests.headless.processes import TIMEOUT, Cluster, MemberProcess, Result, wraft_process
from tests.waiting import wait_until
from tools.harness.repository import ROOT
from wraft.core import Context, command
from wraft.node import Client
from wraft.node._errors import ExitCode


class Slow(Struct):
    @command
    def work(self, _context: Context) -> None:
        time.sleep(0.02)


@pytest.mark.parametrize(
    "count",
    [
        250,  # The log reports an entry within 4 s.
        pytest.param(750, marks=pytest.mark.nightly),  # A request waits for 10 s.
    ],
)
@only_tcp
async def test_a_long_entry_of_short_commands_is_not_stuck(
    new_cluster: Cluster, count: int
) -> None:
    member = new_cluster.member("a", state=f"{__name__}:Slow")
    member.program = ROOT
    member.start_alone()

    def call(name: str) -> Result:
        return wraft_process(name, "--data", member.directory)

    def ask() -> list[Result]:
        wait_until(lambda: any((member.directory / "applying").read_bytes()[:8]))
        with ThreadPoolExecutor() as threads:
            return list(threads.map(call, ("status", "doctor")))

    async with Client(Slow, data_directory=member.directory, timeout=TIMEOUT) as client:
        writes = asyncio.gather(*(client.propose(Slow.work()) for _ in range(count)))
        _, (status, doctor) = await asyncio.gather(writes, asyncio.to_thread(ask))
    assert (status.code, status.error) == (ExitCode.DEGRADED, ""), "it is the only member"
    assert "is running as process" in doctor.out
    assert not member.events("StuckEntry")


@pytest.mark.nightly
@only_webrtc
def test_backlogs_cause_no_election(new_cluster: Cluster) -> None:
    members = [new_cluster.member(name, state=f"{__name__}:Slow") for name in "abc"]
    for member in members:
        member.program = ROOT
        member.start()
    members[0].init()
    for member in members:
        member.run("wait", "--timeout", str(TIMEOUT))
    leader = new_cluster.leader()
    term = leader.status["term"]

    async def propose(member: MemberProcess, count: int) -> None:
        async with Client(Slow, data_directory=member.directory, timeout=TIMEOUT) as client:
            await asyncio.gather(*(client.propose(Slow.work()) for _ in range(count)))

    for count in 150, 150, 600:
        asyncio.run(propose(leader, count))
        for member in members:  # It answers when it has applied the backlog.
            asyncio.run(propose(member, 1))
    assert [member.status["term"] for member in members] == [term] * 3
