"""An answer of any size arrives whole, and is of one revision."""

from __future__ import annotations

import asyncio
from random import Random

import pytest

from tests.unit.coordination.client.members import member
from tests.unit.node.client.members import KEY, cluster
from tests.unit.node.client.memory_links import MemoryConnector
from wraft.coordination import Cluster, Coordination, Put
from wraft.core import Context
from wraft.node import Client
from wraft.node._client.client import PendingQueries, connector
from wraft.node._client.command_connection import CommandConnection
from wraft.node._member.requests import GetState
from wraft.node._service import client_server
from wraft.node._service.messages import Page

TEXT = "\N{EURO SIGN}" * 50_000
"""150 KB."""


@pytest.mark.slow
@pytest.mark.real_clock
async def test_entries_and_watches_take_more_than_a_message_holds() -> None:
    async with cluster() as members, members.client() as client:
        outside = Cluster(client)
        await asyncio.gather(*(outside.put(f"{n:02}", TEXT) for n in range(20)))
        await asyncio.gather(*(outside.put(f"{n:02}", TEXT) for n in range(20, 40)))
        watch = outside.watch(after=0)
        first, second, change, _ = await asyncio.gather(
            outside.entries(), outside.entries(), anext(watch), outside.delete("none")
        )
        assert first == second
        assert [entry.value for entry in first.entries] == [TEXT] * 40
        assert [change, *[await anext(watch) for _ in range(39)]] == list(first.entries)


@pytest.mark.real_clock
async def test_a_command_gets_a_large_result_over_the_network() -> None:
    result = TEXT.encode() * 40

    async def handle(_request: bytes, _guard: object) -> bytes:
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
    async with member() as node:
        links, client = MemoryConnector([node], Random(1)), Client(Coordination, data_directory="")
        client._connector = links
        pages, on_page = [], PendingQueries.on_page

        def change(value: str) -> None:  # Immediately, which only a single member may do.
            node.state.apply(Put("a", value * 20), Context())
            node.state.apply(Put("b", value * 20), Context())

        def interfere(queries: PendingQueries, page: Page) -> None:
            on_page(queries, page)
            pages.append(page)
            if len(pages) == 3:
                change("2")
                if then == "break":
                    links.break_link()
                elif then == "cancel":
                    reading.cancel()

        monkeypatch.setattr(PendingQueries, "on_page", interfere)
        change("1")
        async with client:
            reading = asyncio.create_task(Cluster(client).entries())
            await asyncio.wait([reading])
            found = await (Cluster(client).entries() if then == "cancel" else reading)
        value, revision = ("1", 2) if then == "nothing" else ("2", 4)
        assert [entry.value for entry in found.entries] == [value * 20] * 2
        assert found.revision == revision
