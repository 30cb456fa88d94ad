"""A client stays with the cluster that it has reached first, or with one forced from that."""

from __future__ import annotations

import asyncio
from copy import copy

import pytest

from tests.unit.node.client.members import ID, cluster, member_at
from tests.unit.node.store import Store
from tests.waiting import eventually
from tools.harness.ports import free_ports
from wraft.core import NoLeader
from wraft.core.memory import MemoryStorage
from wraft.core.recovery import force_new_cluster
from wraft.node import ALL_RIGHTS, Client

pytestmark = pytest.mark.real_clock


@pytest.fixture
def address() -> str:
    (port,) = free_ports(1)
    return f"127.0.0.1:{port}"


async def forced_from(storage: MemoryStorage) -> MemoryStorage:
    backup = copy(storage)
    backup.records = [*storage.records]
    await force_new_cluster(backup, ID, others_are_lost=True)
    return backup


async def read(client: Client[Store]) -> str | None:
    """Read a value, however long the client needs to connect."""
    async with asyncio.timeout(60):
        while True:
            try:
                return await client.read(Store.get("colour"))
            except NoLeader:
                continue


async def assert_refuses(client: Client[Store], reason: str) -> None:
    """Wait until the client gives this reason. No read may succeed meanwhile."""

    async def has_refused() -> bool:
        with pytest.raises(NoLeader) as failed:
            await client.read(Store.get("colour"))
        return reason in str(failed.value)

    await eventually(has_refused)


async def test_a_member_without_a_cluster_is_passed_over(address: str) -> None:
    async with cluster() as members, member_at(address, MemoryStorage()):
        await members.members[0].node.propose(Store.put("colour", "red"))
        async with Client(Store, [address, *members.addresses], members.token) as client:
            assert await client.read(Store.get("colour")) == "red"


async def test_another_cluster_at_the_same_address_is_refused(
    address: str, caplog: pytest.LogCaptureFixture
) -> None:
    own, foreign = MemoryStorage(), MemoryStorage()
    async with member_at(address, own) as member:
        first = await member.init(alone=True)
        await member.node.propose(Store.put("colour", "red"))
        client = Client(Store, address, await member.tokens.create(ALL_RIGHTS), timeout=60)
        tokens = member.node.admin.metadata
        await client.__aenter__()
        client._timeout = 0.5
    try:
        async with member_at(address, foreign) as member:
            writing = asyncio.create_task(client.propose(Store.put("colour", "blue")))
            second = await member.init(alone=True)
            await member.node.admin.set_metadata(tokens)  # Otherwise the token keeps it out.
            refusal = f"in the cluster {second}, but this client uses {first}"
            await assert_refuses(client, refusal)
            assert refusal in caplog.text
            await asyncio.gather(writing, return_exceptions=True)
            assert await member.node.read(Store.get("colour")) is None
        async with member_at(address, own):
            assert await read(client) == "red"
        async with member_at(address, await forced_from(foreign)) as member:
            await assert_refuses(client, refusal.replace(second, member.node.status().cluster))
    finally:
        await client.__aexit__(None, None, None)


async def test_a_forced_cluster_is_followed_and_the_replaced_one_refused(address: str) -> None:
    old = MemoryStorage()
    async with member_at(address, old) as member:
        await member.init(alone=True)
        client = Client(Store, address, await member.tokens.create(ALL_RIGHTS), timeout=60)
        await client.__aenter__()
        client._timeout = 0.5
    try:
        replaced = old
        for colour in "red", "green":  # One backup is restored twice.
            restored = await forced_from(old)
            async with member_at(address, restored) as member:
                await member.node.propose(Store.put("colour", colour))
                assert await read(client) == colour
                new = member.node.status().cluster
            async with member_at(address, replaced) as member:
                earlier = member.node.status().cluster
                await assert_refuses(client, f"the cluster {earlier}, which {new} has replaced")
            replaced = restored
    finally:
        await client.__aexit__(None, None, None)
