"""An answer of any size arrives whole, and is of one revision."""

from __future__ import annotations

import asyncio
from random import Random

import pytest

from tests.unit.coordination.client.members import member
from tests.unit.node.client.members import KEY, cluster
from tests.unit.node.client.memory_links import MemoryConnector
from tests.unit.node.store import Store
from tests.waiting import eventually
from wraft.node import Client
from wraft.node._client.client import connector
from wraft.node._client.command_connection import CommandConnection
from wraft.node._client.pending_queries import PendingQueries
from wraft.node._member.requests import GetState
from wraft.node._service import client_server
from wraft.node._service.messages import Page

TEXT = "\N{EURO SIGN}" * 50_000
"""150 KB."""


@pytest.mark.real_clock
async def test_entries_and_watches_take_more_than_a_message_holds() -> None:
    async with cluster() as members, members.client() as client:
        await asyncio.gather(*(client.propose(Store.put(f"{n:02}", TEXT)) for n in range(20)))
        await asyncio.gather(*(client.propose(Store.put(f"{n:02}", TEXT)) for n in range(20, 40)))
        watch, expected = client.watch(Store.entries), {f"{n:02}": TEXT for n in range(40)}
        results = await asyncio.gather(
            client.read(Store.entries()), client.read(Store.entries()), anext(watch)
        )
        assert list(results) == [expected] * 3
        await client.propose(Store.put("new", ""))
        assert await anext(watch) == {**expected, "new": ""}


@pytest.mark.real_clock
async def test_a_command_gets_a_large_result_over_the_network() -> None:
    result = TEXT.encode() * 40

    async def handle(_request: bytes, _caller: object) -> bytes:
        return result

    async with cluster() as members:
        members.members[0].client_server.handle = handle
        async with CommandConnection(connector(members.addresses[0], KEY)) as connection:
            for _ in range(2):
                assert await connection.call(GetState(10)) == result


@pytest.mark.parametrize("then", ["nothing", "break", "cancel"])
async def test_pages_are_of_one_revision(then: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """All keys change after the third page."""
    monkeypatch.setattr(client_server, "PAGE_BYTES", 8)
    async with member(Store()) as node:
        links, client = MemoryConnector([node], Random(1)), Client(Store, data_directory="")
        client._connector = links
        pages, on_page = [], PendingQueries.on_page

        async def change(value: str) -> None:
            await node.propose_many([Store.put(key, value * 20) for key in "ab"])

        def hold_back_the_third(queries: PendingQueries, page: Page) -> None:
            pages.append(page)
            if len(pages) != 3:
                on_page(queries, page)

        monkeypatch.setattr(PendingQueries, "on_page", hold_back_the_third)
        await change("1")
        async with client:
            reading = asyncio.create_task(client.read(Store.entries()))
            await eventually(lambda: len(pages) == 3)
            await change("2")
            on_page(client._queries, pages[2])
            if then == "break":
                links.break_link()
            elif then == "cancel":
                reading.cancel()
            await asyncio.wait([reading])
            found = await (client.read(Store.entries()) if then == "cancel" else reading)
        assert found == dict.fromkeys("ab", ("1" if then == "nothing" else "2") * 20)
