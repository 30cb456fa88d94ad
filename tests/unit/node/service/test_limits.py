"""One token cannot take a member's time or memory, however many connections it uses."""

from __future__ import annotations

import asyncio
import time
from itertools import pairwise
from typing import Any

import pytest

from tests.unit.coordination.client.members import member
from tests.unit.node.client.members import cluster
from tests.waiting import eventually
from wraft.coordination import Cluster, Put
from wraft.coordination._state import queries as q
from wraft.core import Admin, TooLarge
from wraft.node import Rights
from wraft.node._member import requests as r
from wraft.node._service import budget
from wraft.node._service import messages as m
from wraft.node._service.client_server import ClientServer
from wraft.node._service.rights import Caller

SLOW = 0.05
"""Virtual seconds that an expensive query takes."""


class Connection:
    """A client with a read-only token that never asks for a next page, and the link to it."""

    def __init__(self, server: ClientServer, token: str) -> None:
        self.received: list[Any] = []
        self.served = server.serve(self, Caller(token, "a test", Rights(read=("",))))
        self.served.on_message(m.encode(m.Hello(str(id(self)), "Coordination")))
        self.received.clear()

    def send(self, message: bytes) -> bool:
        self.received.append(m.decode_from_member(message))
        return True

    def close(self, reason: str) -> None:
        self.received.append(reason)

    def ask(self, query: object, count: int = 1, *, wait: bool = False) -> None:
        for number in range(count):
            self.served.on_message(m.encode(m.Ask(number, m.encode(query), wait)))


def serve(node: Any) -> ClientServer:
    owner: Any = type("Owner", (), {"node": node})
    server = owner.client_server = ClientServer(
        lambda data, guard: r.handle_request(owner, data, guard)
    )
    server.start(node, ())
    return server


def slow_down(patch: pytest.MonkeyPatch, owner: object, name: str) -> list[float]:
    """Make a function expensive, unless it returns None. Return the times of such calls."""
    function, calls = getattr(owner, name), []

    def slow(*arguments: object) -> object:
        if (result := function(*arguments)) is not None:
            calls.append(time.monotonic())
            time.sleep(SLOW)
        return result

    patch.setattr(owner, name, slow)
    return calls


@pytest.mark.parametrize("kind", ["query", "watch", "request"])
async def test_the_work_of_a_token_leaves_half_of_the_time_to_the_member(
    kind: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with member() as node:
        server = serve(node)
        owner, name = {
            "query": (q.GetEntries, "answer"),
            "watch": (q.GetChanges, "answer"),
            "request": (Admin, "export_json"),
        }[kind]
        calls = slow_down(monkeypatch, owner, name)
        connections = [Connection(server, "eve") for _ in range(20)]
        for each in connections:
            if kind == "request":
                each.served.on_message(m.encode(m.Call(0, m.encode(r.GetState(60)))))
            elif kind == "query":
                each.ask(q.GetEntries())
            else:
                each.ask(q.GetChanges("", 0), wait=True)
        await asyncio.sleep(0.001)
        await Cluster(node).put("colour", "red")
        await eventually(lambda: all(each.received for each in connections))
        assert {type(each.received[0]) for each in connections} == {m.Answered}
        assert min(later - earlier for earlier, later in pairwise(calls)) > 1.5 * SLOW


@pytest.mark.parametrize("token", ["eve", "ann"])
async def test_the_backlog_of_one_connection_does_not_hold_up_another(
    token: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with member() as node:
        server = serve(node)
        slow_down(monkeypatch, q.GetEntries, "answer")
        busy, other = Connection(server, "eve"), Connection(server, token)
        busy.ask(q.GetEntries(), 100)
        await eventually(lambda: bool(busy.received))
        other.ask(q.GetRevision())
        await eventually(lambda: bool(other.received))
        assert len(busy.received) < 10
        busy.served.on_closed()


async def test_the_connections_of_a_token_share_the_memory_for_pending_requests() -> None:
    async with member() as node:
        server = serve(node)
        first, second, other = (Connection(server, token) for token in ("eve", "eve", "ann"))
        for each in first, second, other:
            each.ask(q.GetChanges("x" * 250_000, 0), 30, wait=True)
        assert not first.received
        assert [refused.error for refused in second.received] == ["Overloaded"] * 26
        assert not other.received
        first.served.on_closed()
        await asyncio.sleep(1)
        second.ask(q.GetRevision())
        await eventually(lambda: isinstance(second.received[-1], m.Answered))


async def test_no_more_answers_are_computed_while_too_many_are_unread(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(budget, "_MAX_UNSENT_BYTES", 1_000_000)
    async with member() as node:
        for key in "ab":
            await Cluster(node).put(key, "x" * 200_000)
        server = serve(node)
        calls = slow_down(monkeypatch, q.GetEntries, "answer")
        stuck, waiting, other = (Connection(server, token) for token in ("eve", "eve", "ann"))
        stuck.ask(q.GetEntries(), 100)
        await asyncio.sleep(60)
        assert len(calls) == 3
        for each in waiting, other:
            each.ask(q.GetRevision())
        await asyncio.sleep(1)
        assert (len(waiting.received), len(other.received)) == (0, 1)
        stuck.served.on_closed()
        await eventually(lambda: bool(waiting.received))


async def test_an_oversized_message_is_not_decoded() -> None:
    async with member() as node:
        eve = Connection(serve(node), "eve")
        eve.ask(q.GetEntry("x" * 300_000))
        assert "but the limit is" in eve.received[0]


@pytest.mark.real_clock
async def test_a_query_for_too_many_keys_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(q, "MAX_ENTRIES", 2)
    async with cluster() as members, members.client() as client:
        await Cluster(client).transaction(*(Put(key, "") for key in ("a1", "a2", "b")))
        assert len((await Cluster(client).entries("a")).entries) == 2
        with pytest.raises(TooLarge, match="more than 2 keys have this prefix"):
            await Cluster(client).entries()
