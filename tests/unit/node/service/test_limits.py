"""One token cannot take a member's time or memory, however many connections it uses."""

from __future__ import annotations

import asyncio
from itertools import pairwise
from typing import Any

import pytest

from tests.unit.coordination.client.members import member
from tests.unit.node.service.serving import NOTHING, SLOW, serve, slow_down
from tests.unit.node.store import Store
from tests.waiting import eventually
from wraft.core import Admin
from wraft.node import Rights
from wraft.node._member import requests as r
from wraft.node._service import budget
from wraft.node._service import messages as m
from wraft.node._service.client_server import ClientServer
from wraft.node._service.queries import Queries
from wraft.node._service.rights import Caller


class Connection:
    """A client with a read-only token that never asks for a next page, and the link to it."""

    def __init__(self, server: ClientServer, token: str) -> None:
        self.received: list[Any] = []
        self.served = server.serve(self, Caller(token, "a test", Rights(read=True)))
        self.served.on_message(m.encode(m.Hello(str(id(self)), "Store")))
        self.received.clear()

    def send(self, message: bytes) -> bool:
        self.received.append(m.decode_from_member(message))
        return True

    def close(self, reason: str) -> None:
        self.received.append(reason)

    def ask(self, query: object, count: int = 1, *, wait: bool = False) -> None:
        for number in range(count):
            ask = m.Ask(number, m.encode(query), wait, type(query).__name__, NOTHING)
            self.served.on_message(m.encode(ask))


@pytest.mark.parametrize("kind", ["query", "watch", "request"])
async def test_the_work_of_a_token_leaves_half_of_the_time_to_the_member(
    kind: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with member(Store()) as node:
        server = serve(node)
        owner, name = (Admin, "export_json") if kind == "request" else (Queries, "_run")
        calls = slow_down(monkeypatch, owner, name)
        connections = [Connection(server, "eve") for _ in range(20)]
        for number, connection in enumerate(connections):
            if kind == "request":
                connection.served.on_message(m.encode(m.Call(0, m.encode(r.GetState(60)))))
            elif kind == "query":
                connection.ask(Store.entries())
            else:
                connection.ask(Store.get(str(number)), wait=True)
        await asyncio.sleep(0.001)
        await node.propose_many([Store.put(str(number), "") for number in range(20)])
        await eventually(lambda: all(connection.received for connection in connections))
        assert {type(connection.received[0]) for connection in connections} == {m.Answered}
        assert min(later - earlier for earlier, later in pairwise(calls)) > 1.5 * SLOW


@pytest.mark.parametrize("token", ["eve", "ann"])
async def test_the_backlog_of_one_connection_does_not_hold_up_another(
    token: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with member(Store()) as node:
        server = serve(node)
        slow_down(monkeypatch, Queries, "_run")
        busy, other = Connection(server, "eve"), Connection(server, token)
        busy.ask(Store.entries(), 100)
        await eventually(lambda: bool(busy.received))
        other.ask(Store.get(""))
        await eventually(lambda: bool(other.received))
        assert len(busy.received) < 10
        busy.served.on_closed()


async def test_the_connections_of_a_token_share_the_memory_for_pending_requests() -> None:
    async with member(Store()) as node:
        server = serve(node)
        first, second, other = (Connection(server, token) for token in ("eve", "eve", "ann"))
        for client in first, second, other:
            client.ask(Store.get("x" * 30_000), 250, wait=True)
        assert not first.received
        assert [refused.error for refused in second.received] == ["Overloaded"] * 230
        assert not other.received
        first.served.on_closed()
        await asyncio.sleep(1)
        second.ask(Store.get(""))
        await eventually(lambda: isinstance(second.received[-1], m.Answered))


async def test_no_more_answers_are_computed_while_too_many_are_unread(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(budget, "_MAX_UNSENT_BYTES", 1_000_000)
    async with member(Store()) as node:
        for key in "ab":
            await node.propose(Store.put(key, "x" * 200_000))
        server = serve(node)
        calls = slow_down(monkeypatch, Queries, "_run")
        stuck, waiting, other = (Connection(server, token) for token in ("eve", "eve", "ann"))
        for _ in range(100):
            stuck.ask(Store.entries())
            await asyncio.sleep(0.01)  # Reads that arrive together are answered one at a time.
        await asyncio.sleep(60)
        assert len(calls) == 3
        for client in waiting, other:
            client.ask(Store.get(""))
        await asyncio.sleep(1)
        assert (len(waiting.received), len(other.received)) == (0, 1)
        stuck.served.on_closed()
        await eventually(lambda: bool(waiting.received))


async def test_an_oversized_message_is_not_decoded() -> None:
    async with member(Store()) as node:
        eve = Connection(serve(node), "eve")
        eve.ask(Store.get("x" * 300_000))
        assert "but the limit is" in eve.received[0]


@pytest.mark.parametrize(
    "interval, results", [(0.005, range(200, 201)), (0.0001, range(1, 100))], ids=["all", "few"]
)
async def test_a_cheap_watch_skips_results_only_in_a_flood_of_writes(
    interval: float, results: range
) -> None:
    async with member(Store()) as node:
        queries, query, seen = Queries(node), Store.get("n"), [m.encode(None)]

        async def watch() -> None:
            while seen[-1] != m.encode("200"):
                digest = m.digest_of(seen[-1])
                seen.append(
                    await queries.wait_for_change(
                        m.Ask(0, m.encode(query), True, type(query).__name__, digest)
                    )
                )

        watching = asyncio.create_task(watch())
        for _ in range(200):
            await node.propose(Store.add("n"))
            await asyncio.sleep(interval)
        await watching
        assert len(seen) - 1 in results
