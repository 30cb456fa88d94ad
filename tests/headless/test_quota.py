"""An operator meets the quota, with real processes and the real commands."""

from __future__ import annotations

import asyncio
import signal
from collections.abc import Iterator
from contextlib import AsyncExitStack
from pathlib import Path

import pytest

from tests.headless.processes import Cluster, wraft_process
from tests.waiting import wait_until
from wraft.coordination import Cluster as Keys
from wraft.coordination import Coordination
from wraft.core.errors import QuotaExceeded
from wraft.node import Client


@pytest.fixture
def servers(tmp_path: Path) -> Iterator[Cluster]:
    cluster = Cluster(tmp_path, "")
    yield cluster
    cluster.kill()


def test_the_commands_warn_refuse_and_make_room(servers: Cluster) -> None:
    member = servers.start_single("a")
    member.stop()
    assert "like 200MiB" in wraft_process("run", "--quota", "10").error
    member.start("--quota", "10KiB")
    wait_until(lambda: member.status["quota"]["quota_bytes"] == 10 * 1024)
    member.run("put", "logs/1", "x" * 9000)
    for text in (member.call("status").out, member.call("doctor").out, member.log):
        assert "8.8 KiB of 10.0 KiB (88%)" in " ".join(text.split())
    member.run("put", "logs/2", "x" * 9000)
    member.stop()
    member.start()
    refused = member.call("put", "new", "1")
    assert (refused.code, "quota of 10,240 bytes" in refused.error) == (1, True)
    member.run("put", "logs/1", "y" * 9000)
    assert member.call("delete", "--prefix", "").code == 2
    member.run("delete", "--prefix", "logs/")
    member.run("put", "new", "1")
    assert "Delete data" not in member.call("status").out


@pytest.mark.nightly
async def test_snapshots_at_the_quota_cause_no_election(servers: Cluster) -> None:
    """With the default quota and election timeout. `make nightly` runs this test alone."""
    await asyncio.to_thread(servers.start_three)
    leader = await asyncio.to_thread(servers.leader)
    term = leader.status["term"]
    async with Client(
        Coordination, servers.address_of(leader), servers.token, timeout=60
    ) as client:
        cluster = Keys(client)

        async def write(first: int) -> None:
            keys = range(first, first + 200)
            await asyncio.gather(*(cluster.put(f"key {key:07}", "x" * 500) for key in keys))

        with pytest.raises(QuotaExceeded):  # noqa: PT012 - any of the writes
            for first in range(0, 200_000, 200):
                await write(first)
        full = leader.status["applied_index"]
        while any(member.status["log"]["snapshot_index"] < full for member in servers.running):
            for _ in range(50):
                await write(0)
    assert [member.status["term"] for member in servers.running] == [term] * 3


@pytest.mark.nightly
@pytest.mark.parametrize("mebibytes", [25, 62])
async def test_a_frozen_leader_of_a_large_state_costs_no_call_and_no_lock(
    servers: Cluster, mebibytes: int
) -> None:
    """With the default timeouts and `ttl`. `make nightly` runs this test alone."""
    await asyncio.to_thread(servers.start_three)
    leader = await asyncio.to_thread(servers.leader)
    async with AsyncExitStack() as stack:

        async def connect() -> Keys:
            client = Client(Coordination, servers.address_of(leader), servers.token)
            return Keys(await stack.enter_async_context(client))

        programs = [await connect() for _ in range(4)]
        for first in range(0, mebibytes * 2**20 // 265, 1000):
            keys = range(first, first + 1000)
            await asyncio.gather(*(programs[0].put(f"key {key:07}", "x" * 200) for key in keys))
        locks = [programs[number % 4].lock(f"lock {number}") for number in range(12)]
        for lock in locks:
            await lock.acquire()
        leader = await asyncio.to_thread(servers.leader)
        leader.signal(signal.SIGSTOP)

        async def call_until_renewed(program: Keys) -> None:
            """Continue until every lease from before the freeze would have expired."""
            for _ in range(120):
                await asyncio.gather(program.put("last", "x"), program.get("key 0000000"))
                await asyncio.sleep(0.1)

        await asyncio.gather(*map(call_until_renewed, programs))
        for lock in locks:
            await lock.release()  # It raises if the lock was lost.
