"""A read-only token cannot turn the ordinary queries of a State against a member."""

import asyncio
import signal
import sys
import tracemalloc
from collections.abc import AsyncIterator, Iterator
from contextlib import suppress
from itertools import product
from pathlib import Path
from typing import Any
from unittest.mock import Mock
from uuid import UUID

import msgspec
import pytest

from tests.unit.coordination.client.members import member
from tests.unit.core.cluster import A, B, node_with
from tests.unit.core.releases import Code, builds_in
from tests.unit.node.service.serving import serve, slow_down
from tests.waiting import eventually
from wraft.core import Context, QueryFailed, command, query
from wraft.core._commands import codec
from wraft.core.memory import MemoryNetwork
from wraft.node import Rights
from wraft.node._member.requests import RunQuery
from wraft.node._service import messages as m
from wraft.node._service import queries
from wraft.node._service.client_server import ClientServer
from wraft.node._service.rights import Caller

TEXT = "x" * 100_000
LIMIT = 1_000_000
"""Replaces the limit on the size of a result."""


class Library(msgspec.Struct):
    books: list[str] = msgspec.field(default_factory=lambda: [TEXT])

    @command
    def add(self, context: Context) -> None:
        self.books.append("")

    @query
    def get(self, ids: list[int]) -> list[str]:
        return [self.books[book_id] for book_id in ids]

    @query
    def first(self, count: int) -> list[str]:
        return self.books[:count]

    @query
    def count(self, ids: set[UUID]) -> int:
        return len(ids)

    @query
    def cells(self, at: set[tuple[int, ...]]) -> int:
        return len(at)

    @query
    def grid(self, rows: int) -> list[list[list[int]]]:
        return [[[]] * 1000] * rows


class Reader:
    """A client with a read-only token, and the link to it."""

    def __init__(self, server: ClientServer, token: str = "eve") -> None:
        self.received: list[Any] = []
        self.is_full = False
        self.served = server.serve(self, Caller(token, "a test", Rights(read=True)))
        self.served.on_message(m.encode(m.Hello(token, "Library")))
        self.received.clear()
        self._numbers = iter(range(10_000))

    def send(self, message: bytes) -> bool:
        if not self.is_full:
            self.received.append(m.decode_from_member(message))
        return not self.is_full

    def close(self, reason: str) -> None:
        self.received.append(reason)

    def ask(self, how: str, method: str, seen: object = None, **arguments: object) -> None:
        number, data = next(self._numbers), m.encode({"type": method, **arguments})
        digest = m.digest_of(m.encode(seen))
        message: object = m.Ask(number, data, how == "watch", method, digest)
        if how == "request":
            message = m.Call(number, m.encode(RunQuery(method, msgspec.json.encode(arguments), 60)))
        self.served.on_message(m.encode(message))


@pytest.fixture
async def server(monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Any]:
    monkeypatch.setattr(queries, "MAX_RESULT_BYTES", LIMIT)
    async with member(Library()) as node:
        yield serve(node)


@pytest.fixture
def traced(server: Any) -> Iterator[None]:
    tracemalloc.start()
    yield
    tracemalloc.stop()


@pytest.mark.real_clock
@pytest.mark.usefixtures("traced")
@pytest.mark.parametrize("how", ["query", "watch", "request"])
async def test_an_oversized_result_is_never_encoded_in_full(server: Any, how: str) -> None:
    reader = Reader(server)
    reader.ask(how, "get", ids=[0] * 500)
    await eventually(lambda: reader.received)
    assert reader.received[0].error == "TooLarge"
    assert tracemalloc.get_traced_memory()[1] < 5 * LIMIT


@pytest.mark.real_clock
@pytest.mark.usefixtures("no_collection")
@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no timer for processor time")
@pytest.mark.parametrize("how", ["query", "watch", "request"])
@pytest.mark.parametrize("part", ["arguments", "result"])
async def test_the_time_limit_covers_arguments_and_results(
    server: Any, how: str, part: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert server.queries._limit
    server.queries._limit = 0.05
    monkeypatch.setattr(queries, "MAX_ARGUMENT_BYTES", m.PAGE_BYTES)
    reader = Reader(server)
    if part == "arguments":  # They all have the same hash.
        reader.ask(how, "count", ids=[UUID(int=n * sys.hash_info.modulus) for n in range(6000)])
    else:
        monkeypatch.setattr(codec, "is_plain", lambda *_: any(n < 0 for n in range(10**7)))
        reader.ask(how, "get", ids=[0])
    await eventually(lambda: reader.received)
    assert "was stopped after" in reader.received[0].message


@pytest.mark.real_clock
@pytest.mark.usefixtures("traced")
async def test_waiting_watches_do_not_hold_their_results(server: Any) -> None:
    reader = Reader(server)
    for count in range(1, 201):
        reader.ask("watch", "first", [TEXT], count=count)
    tokens = server.queries._watches._tokens
    await eventually(lambda: [len(t.current) for t in tokens.values()] == [200])
    assert tracemalloc.get_traced_memory()[0] < 5 * LIMIT
    reader.served.on_closed()


@pytest.mark.real_clock
@pytest.mark.usefixtures("traced")
@pytest.mark.parametrize("how", ["query", "request"])
async def test_unread_errors_do_not_hold_their_results(server: Any, how: str) -> None:
    reader = Reader(server)
    reader.is_full = True
    for _ in range(30):
        reader.ask(how, "get", ids=[0] * 11)
        await asyncio.sleep(0)  # Reads that arrive together are answered one at a time.
    await eventually(lambda: len(reader.served._sending._waiters or ()) == 29)
    assert tracemalloc.get_traced_memory()[0] < 5 * LIMIT
    reader.served.on_closed()


async def test_the_watches_of_a_token_do_not_delay_others_long_after_it_is_gone(
    server: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    slow_down(monkeypatch, queries.Queries, "_run")
    revoked, other = Reader(server), Reader(server, "ann")
    for count in range(1, 401):
        revoked.ask("watch", "first", [TEXT], count=count)
    await asyncio.sleep(60)
    revoked.served.dismiss("revoked")
    other.ask("watch", "first", count=0)
    await asyncio.sleep(30)
    assert other.received


@pytest.mark.real_clock
@pytest.mark.usefixtures("no_collection")
@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no timer for processor time")
async def test_a_query_that_overruns_in_c_leaves_no_timer_to_stop_the_member(server: Any) -> None:
    """Python handles a signal at its next call, which can be the one that cancels the timer."""
    assert server.queries._limit
    server.queries._limit = 0.005
    try:
        with suppress(QueryFailed):
            server.queries.limit("find", lambda: -1 in iter(range(3 * 10**6)))
    finally:
        timer = signal.setitimer(signal.ITIMER_VIRTUAL, 0)
    assert timer == (0, 0)


@pytest.mark.real_clock
@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no timer for processor time")
async def test_a_query_leaves_the_hosts_signal_handler_and_timer_in_place(server: Any) -> None:
    server.queries._limit = 0.005
    handler = Mock()
    original = signal.signal(signal.SIGVTALRM, handler)
    signal.setitimer(signal.ITIMER_VIRTUAL, 1000, 500)
    try:
        with pytest.raises(QueryFailed, match="was stopped after"):
            server.queries.limit("find", lambda: any(n < 0 for n in range(10**9)))
        assert signal.getsignal(signal.SIGVTALRM) is handler
        remaining, interval = signal.getitimer(signal.ITIMER_VIRTUAL)
        assert remaining > interval == 500
        handler.assert_not_called()
    finally:
        signal.setitimer(signal.ITIMER_VIRTUAL, 0)
        signal.signal(signal.SIGVTALRM, original)


@pytest.mark.slow
@pytest.mark.real_clock
@pytest.mark.usefixtures("no_collection")
async def test_a_migration_does_not_count_towards_a_querys_time(tmp_path: Path) -> None:
    network = MemoryNetwork()
    with builds_in(tmp_path) as builds:
        old = builds.build(Code())
        new = builds.build(Code(), Code(fields=1, fault="[None for _ in range(10**7)]"))
        async with node_with(old(), A, network, bootstrap=True), node_with(new(), B, network) as b:
            await b.propose(new.save("Tea"))
            served = queries.Queries(b)
            await b.propose(new.save("Milk"))
            served._limit = 0.1
            assert b"Milk" in await served.read(new.find(2))


@pytest.mark.parametrize("how", ["query", "watch", "request"])
async def test_large_arguments_are_never_decoded(server: Any, how: str) -> None:
    """Equal hashes make building a set quadratic, and no signal can interrupt that."""
    reader = Reader(server)
    reader.ask(how, "cells", at=list(product((-1, -2), repeat=12)))
    await eventually(lambda: reader.received)
    assert reader.received[0].error == "TooLarge"


@pytest.mark.parametrize("how", ["query", "watch", "request"])
async def test_a_result_with_too_many_values_is_never_decoded(
    server: Any, how: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Decoding 16 MiB of empty lists is a single call that takes many seconds."""
    monkeypatch.setattr(queries, "_MAX_VALUES", 2500)
    reader = Reader(server)
    for rows in 2, 3:
        reader.ask(how, "grid", rows=rows)
    await eventually(lambda: len(reader.received) == 2)
    small, large = sorted(reader.received, key=lambda book: book.number)
    assert isinstance(small, m.Answered)
    assert "too many values" in large.message
