"""Heartbeats leave a member whose event loop is blocked by slow commands."""

import asyncio
import time

import pytest
from msgspec import Struct

from tests.headless.conftest import only_webrtc
from tests.headless.processes import TIMEOUT, Cluster, MemberProcess
from tools.harness.repository import ROOT
from wraft.core import Context, command
from wraft.node import Client


class Slow(Struct):
    @command
    def work(self, _context: Context) -> None:
        time.sleep(0.02)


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
