"""A client that writes a lot moves to the leader, if that is safe."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any

import pytest

from tests.unit.node.client.members import Members, cluster
from tests.unit.node.store import Store
from tests.waiting import eventually
from wraft.node import Client
from wraft.node._service.messages import LeaderChanged, Rejected, Welcome
from wraft.transport.tcp._addresses import Addresses
from wraft.transport.tcp.client import TcpClient

pytestmark = [pytest.mark.anyio, pytest.mark.real_clock]


def member_of(client: Client[Store]) -> str | None:
    link: Any = client._reconnection.link
    return link and link.connection.peer


def leader_of(members: Members) -> str:
    leader = members.members[0].node_id
    assert members.members[1].node.status().leader == leader
    return leader


@pytest.fixture(autouse=True)
def eager(monkeypatch: pytest.MonkeyPatch) -> None:
    """Any write counts as busy, however slow the machine is."""
    monkeypatch.setattr("wraft.node._client.leader_affinity._INTERVAL", 0.02)
    monkeypatch.setattr("wraft.node._client.leader_affinity._BUSY", 1)
    monkeypatch.setattr("wraft.node._client.leader_affinity._PAUSE", (600.0, 600.0))


@pytest.fixture
def attempts(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """The members that clients have tried to move to."""
    tried: list[str] = []
    connect_to = TcpClient.connect_to

    async def record(client: TcpClient, member: str, *callbacks: Any) -> object:
        tried.append(member)
        return await connect_to(client, member, *callbacks)

    monkeypatch.setattr(TcpClient, "connect_to", record)
    return tried


@asynccontextmanager
async def writing(client: Client[Store], writers: int = 1) -> AsyncIterator[list[int]]:
    """Count up during the block, and check that each command was applied exactly once."""
    totals: list[int] = []
    is_done = False

    async def write() -> None:
        while not is_done:
            totals.append(await client.propose(Store.add("count")))
            await asyncio.sleep(0.005)

    async with asyncio.TaskGroup() as group:
        for _ in range(writers):
            group.create_task(write())
        yield totals
        is_done = True
    assert sorted(totals) == [*range(1, len(totals) + 1)]
    assert await client.read(Store.get("count")) == str(len(totals))


async def test_a_busy_writer_moves_to_the_leader_with_its_calls_and_watches() -> None:
    async with cluster(3) as members, members.client(1) as client:
        seen: list[int] = []

        async def watch() -> None:
            async for count in client.watch(Store.get("count")):
                seen.append(int(count or 0))  # noqa: PERF401 - it never ends

        watching = asyncio.create_task(watch())
        async with writing(client, 20) as totals:
            await eventually(lambda: member_of(client) == leader_of(members))
            moved_at = len(totals)
            await eventually(lambda: len(totals) > moved_at + 40)
        await eventually(lambda: seen[-1] == len(totals))
        watching.cancel()
        assert seen == sorted(set(seen))


async def test_a_client_that_only_reads_stays(attempts: list[str]) -> None:
    async with cluster(3) as members, members.client(1) as client:
        for _ in range(10):
            await client.read(Store.get("count"))
            await asyncio.sleep(0.01)
        assert attempts == []


@pytest.mark.parametrize("at_its_address", ["nothing", "silence", "another member"])
async def test_a_client_keeps_its_connection_if_it_cannot_reach_the_leader(
    at_its_address: str, attempts: list[str]
) -> None:
    accepted: list[asyncio.StreamWriter] = []
    server = await asyncio.start_server(lambda _, writer: accepted.append(writer), "127.0.0.1", 0)
    address = f"127.0.0.1:{server.sockets[0].getsockname()[1]}"
    async with cluster(3) as members, members.client(1) as client:
        if at_its_address == "nothing":
            server.close()
        elif at_its_address == "another member":
            address = members.addresses[2]
        connector: Any = client._connector
        connector._book.merge({leader_of(members): Addresses(1000, (address,))})
        link = client._reconnection.link
        async with writing(client) as totals:
            await eventually(lambda: len(totals) > 20)
        assert attempts == [leader_of(members)]
        assert client._reconnection.link is link
    server.close()
    for writer in accepted:
        writer.close()


async def test_a_given_address_reaches_a_leader_that_advertises_a_useless_one() -> None:
    async with cluster(3) as members:
        given = [members.addresses[1], members.addresses[0]]
        async with Client(Store, given, members.token) as client:
            connector: Any = client._connector
            connector._book.merge({leader_of(members): Addresses(1000, (members.addresses[2],))})
            async with writing(client):
                await eventually(lambda: member_of(client) == leader_of(members))


@pytest.mark.parametrize(
    "reply", [Rejected("no"), Welcome(0, 1, "another cluster", 0, ""), LeaderChanged(None)]
)
async def test_a_client_keeps_its_connection_if_the_leader_would_not_serve_it(
    reply: object, attempts: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    async with cluster(3) as members, members.client(1) as client:
        link = client._reconnection.link
        monkeypatch.setattr(
            "wraft.node._client.leader_affinity.decode_from_member", lambda _: reply
        )
        async with writing(client) as totals:
            await eventually(lambda: len(totals) > 20)
        assert attempts == [leader_of(members)]
        assert client._reconnection.link is link


async def test_a_client_that_has_left_the_leader_does_not_return_immediately(
    attempts: list[str],
) -> None:
    async with cluster(3) as members, members.client(1) as client, writing(client) as totals:
        await eventually(lambda: member_of(client) == leader_of(members))
        client._reconnection.leave("it lacks a query")
        left_at = len(totals)
        await eventually(lambda: len(totals) > left_at + 20)
        assert attempts == [leader_of(members)]


async def test_commands_in_flight_are_answered_before_a_move_and_new_ones_wait() -> None:
    async with cluster(3) as members, members.client(1) as client:
        await client.propose(Store.add("count"))
        first = asyncio.create_task(client.propose(Store.add("count")))
        while not client._batches._proposals._batches:  # noqa: ASYNC110 - a few iterations
            await asyncio.sleep(0)
        second = asyncio.create_task(client.propose(Store.add("count")))
        await client._batches.drain()
        assert not client._batches._proposals._batches
        assert not second.done()
        assert await asyncio.gather(first, second) == [2, 3]
