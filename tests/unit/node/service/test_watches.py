"""Watches share their work, and a pause delays only the watches that have caused it."""

import asyncio
import time
from collections.abc import AsyncIterator
from itertools import pairwise
from typing import Any
from unittest.mock import Mock

import msgspec
import pytest

from tests.unit.coordination.client.members import member
from tests.unit.node.service.serving import SLOW
from wraft.core import Context, QueryFailed, Refused, command, query
from wraft.node._service import messages as m
from wraft.node._service import queries, watches
from wraft.node._service.queries import Queries

SLOW_RUNS: list[float] = []


class Board(msgspec.Struct):
    notes: dict[str, str] = {}
    inbox: list[str] = []

    @command
    def put(self, context: Context, key: str, value: str) -> None:
        self.notes[key] = value

    @command
    def post(self, context: Context) -> None:
        self.inbox.append("mail")

    @query
    def get(self, key: str) -> str:
        if self.notes.get(key) == "secret":
            raise Refused("it is secret")
        return self.notes.get(key, "")

    @query
    def slow(self, number: int) -> str:
        SLOW_RUNS.append(time.monotonic())
        time.sleep(SLOW)
        return ""

    @query
    def take(self) -> str:
        return "".join(map(list.pop, filter(None, [self.inbox])))  # No static check finds this.


class Watchers:
    """Watches that have seen an empty result, and keep asking for the next one."""

    def __init__(self, node: Any) -> None:
        self.node = node
        self.queries = Queries(node)
        self.tasks: list[asyncio.Task[None]] = []

    def add(self, call: object, token: str = "ann") -> list[Any]:
        results: list[Any] = []

        async def watch() -> None:
            data = m.encode("")
            while True:
                ask = m.Ask(0, m.encode(call), True, type(call).__name__, m.digest_of(data))
                try:
                    data = await self.queries.wait_for_change(ask, token)
                except (QueryFailed, Refused) as error:
                    results.append(error)
                    return
                results.append(msgspec.msgpack.decode(data, type=str))

        self.tasks.append(asyncio.create_task(watch()))
        return results

    async def put(self, key: str, value: str, seconds: float = 0.002) -> None:
        await self.node.propose(Board.put(key, value))
        await asyncio.sleep(seconds)

    async def stop(self) -> None:
        for task in self.tasks:
            task.cancel()
        await asyncio.wait(self.tasks)


@pytest.fixture
async def watchers() -> AsyncIterator[Watchers]:
    SLOW_RUNS.clear()
    async with member(Board()) as node:
        watchers = Watchers(node)
        # `slow` stands for a read-only query, although it counts its runs.
        watchers.queries.is_guarded = lambda name: name == "take"
        yield watchers
        await watchers.stop()


def spy(patch: pytest.MonkeyPatch, owner: object, name: str) -> Mock:
    patch.setattr(owner, name, mock := Mock(wraps=getattr(owner, name)))
    return mock


@pytest.mark.parametrize("value", ["small", "large" * 1000], ids=["small", "large"])
async def test_identical_watches_share_one_evaluation_and_digest(
    watchers: Watchers, value: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    results = [watchers.add(Board.get("a"), f"token {number % 4}") for number in range(200)]
    await asyncio.sleep(1)
    answer = spy(monkeypatch, watchers.queries, "evaluate")
    digest = spy(monkeypatch, watches, "digest_of")
    await watchers.put("a", value, 0.0001)
    assert results == [[value]] * 200
    assert answer.call_count == digest.call_count == 1


async def test_unchanged_watches_share_one_time_limit(
    watchers: Watchers, monkeypatch: pytest.MonkeyPatch
) -> None:
    results = [watchers.add(Board.get(str(number))) for number in range(300)]
    await asyncio.sleep(1)
    limit = spy(monkeypatch, queries, "call_with_time_limit")
    await watchers.put("100", "new")
    assert {number: seen for number, seen in enumerate(results) if seen} == {100: ["new"]}
    assert limit.call_count < 10


async def test_watches_that_keep_up_with_the_writes_get_every_result(watchers: Watchers) -> None:
    results = [watchers.add(Board.get("a")) for _ in range(200)]
    await asyncio.sleep(1)
    for number in range(20):
        await watchers.put("a", str(number))
    assert results == [[str(number) for number in range(20)]] * 200


@pytest.mark.parametrize("keys", [1, 200])
async def test_watches_of_busy_keys_skip_results_without_delaying_a_quiet_one(
    watchers: Watchers, keys: int
) -> None:
    busy = [watchers.add(Board.get(str(number % keys))) for number in range(200)]
    quiet = watchers.add(Board.get("quiet"))
    for number in range(50):
        await watchers.node.propose_many([Board.put(str(key), str(number)) for key in range(keys)])
        await asyncio.sleep(0.0001)
    await watchers.put("quiet", "now", 0.0001)
    assert quiet == ["now"]
    await asyncio.sleep(1)
    assert all(len(results) < 6 and results[-1] == "49" for results in busy)


async def test_the_slow_watches_of_a_token_take_turns_with_other_tokens(watchers: Watchers) -> None:
    for number in range(100):
        watchers.add(Board.slow(number), "eve")
    results = watchers.add(Board.get("a"))
    await watchers.put("a", "new", 4 * SLOW)
    assert results == ["new"]
    await asyncio.sleep(100 * SLOW)
    assert 15 < len(SLOW_RUNS) < 25


async def test_the_watches_of_many_tokens_leave_half_of_the_time(watchers: Watchers) -> None:
    for number in range(20):
        watchers.add(Board.slow(number), str(number))
    await asyncio.sleep(50 * SLOW)
    await watchers.put("a", "new", 50 * SLOW)
    assert len(SLOW_RUNS) >= 40
    gaps = [later - earlier for earlier, later in pairwise(SLOW_RUNS[:20])]
    assert sum(gaps) > 1.8 * SLOW * len(gaps)


async def test_a_query_that_starts_to_fail_ends_its_watches(watchers: Watchers) -> None:
    results = [watchers.add(Board.get(key)) for key in "aabcd"]
    await asyncio.sleep(1)
    await watchers.put("a", "secret")
    assert [[*map(type, seen)] for seen in results] == [[Refused], [Refused], [], [], []]


@pytest.mark.parametrize("writes", range(4))
async def test_a_watch_that_starts_to_modify_the_state_is_refused(
    watchers: Watchers, writes: int
) -> None:
    results = watchers.add(Board.take())
    for _ in range(writes):
        await watchers.put("a", "")
    await watchers.node.propose(Board.post())
    await asyncio.sleep(1)
    assert ["modifies the State" in str(result) for result in results] == [True]
    assert watchers.node.state.inbox == ["mail"]


async def test_a_large_result_that_was_dropped_is_computed_again(
    watchers: Watchers, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(watches, "_MAX_SHARED_BYTES", 0)
    results = [watchers.add(Board.get(key)) for key in "ab"]
    await watchers.node.propose_many([Board.put(key, key * 5000) for key in "ab"])
    await asyncio.sleep(1)
    assert results == [["a" * 5000], ["b" * 5000]]


async def test_ended_watches_leave_nothing_behind(watchers: Watchers) -> None:
    for key in "ab":
        watchers.add(Board.get(key))
    await watchers.put("a", "large" * 1000, 0.0001)
    await watchers.stop()
    await asyncio.sleep(1)
    pending = watchers.queries._watches
    assert not pending._large
    assert not any(token.groups or token.due or token.current for token in pending._tokens.values())
