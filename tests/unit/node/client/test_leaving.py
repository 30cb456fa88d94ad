"""A client leaves a member that cannot serve it, and stays with one that is only slow."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable
from contextlib import AsyncExitStack

import pytest

from tests.unit.node.client.members import KEY
from tests.unit.node.store import Store
from tests.waiting import eventually
from wraft.core import Config
from wraft.core.memory import MemoryStorage
from wraft.node import ALL_RIGHTS, Client, Member
from wraft.node.testing import PartitionedTransport, Partitions
from wraft.transport.tcp import TcpTransport

pytestmark = pytest.mark.real_clock


async def test_a_member_that_is_cut_off_from_the_others_is_left(
    caplog: pytest.LogCaptureFixture,
) -> None:
    caplog.set_level(logging.INFO, "wraft.node")
    partitions = Partitions()
    addresses: list[str] = []
    members = []
    async with AsyncExitStack() as stack:
        for _ in range(3):
            tcp = TcpTransport(KEY, listen="127.0.0.1:0", join=addresses)
            member = Member(Store(), KEY, transport=PartitionedTransport(tcp, partitions))
            members.append(await stack.enter_async_context(member))
            addresses.append(f"127.0.0.1:{tcp.port}")
        first, cut_off, last = members
        first.node.admin.bootstrap()
        await eventually(lambda: all(member.node.status().fault_tolerance for member in members))
        token = await members[0].tokens.create(ALL_RIGHTS)
        async with Client(Store, addresses[1], token, timeout=60) as client:
            assert await client.propose(Store.add("n")) == 1
            partitions.split([[cut_off.node_id], [first.node_id, last.node_id]])
            assert await client.propose(Store.add("n")) == 2
    assert "it has found no leader" in caplog.text


class SlowStorage(MemoryStorage):
    delay = 0.0
    due = 0.0

    def append(
        self, record: bytes, done: Callable[[Exception | None], None], *, sync: bool = False
    ) -> None:
        def later(error: Exception | None) -> None:
            self.due = max(self.due + 1e-6, loop.time() + self.delay)  # in order
            loop.call_at(self.due, done, error)

        loop = asyncio.get_running_loop()
        super().append(record, later, sync=sync)


async def test_a_member_with_a_slow_disk_is_not_left(caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level(logging.INFO, "wraft.node")
    storage, tcp = SlowStorage(), TcpTransport(KEY, listen="127.0.0.1:0")
    async with Member(Store(), KEY, transport=tcp, storage=storage) as member:
        await member.init(alone=True)
        token = await member.tokens.create(ALL_RIGHTS)
        async with Client(Store, f"127.0.0.1:{tcp.port}", token, timeout=60) as client:
            storage.delay = 2.5
            assert await client.propose(Store.add("n")) == 1
            storage.delay = 0.0
            assert "disconnecting from its member" not in caplog.text


async def test_a_follower_whose_disk_hangs_is_left() -> None:
    """It still hears its leader, but applies nothing: a watch would wait there forever."""
    storages = [SlowStorage() for _ in range(3)]
    config = Config(storage_timeout=1.0)
    addresses: list[str] = []
    members = []
    async with AsyncExitStack() as stack:
        for storage in storages:
            tcp = TcpTransport(KEY, listen="127.0.0.1:0", join=addresses)
            member = Member(Store(), KEY, transport=tcp, storage=storage, config=config)
            members.append(await stack.enter_async_context(member))
            addresses.append(f"127.0.0.1:{tcp.port}")
        members[0].node.admin.bootstrap()
        await eventually(lambda: all(member.node.status().fault_tolerance for member in members))
        token = await members[0].tokens.create(ALL_RIGHTS)
        async with Client(Store, addresses[1], token, timeout=60) as client:
            watch = client.watch(Store.get("colour"))
            assert await anext(watch) is None
            storages[1].delay = 3600.0
            await members[0].node.propose(Store.put("colour", "blue"))
            assert await asyncio.wait_for(anext(watch), 60) == "blue"
