"""A query that modifies the State fails, and gives nobody else a false answer."""

import asyncio
import time
from collections.abc import AsyncIterator
from dataclasses import dataclass, field
from math import inf
from typing import Any

import msgspec
import pytest

from tests.unit.coordination.client.members import member
from wraft.core import Overloaded, QueryFailed, Refused, command, query
from wraft.core._protection import Mirror
from wraft.node._service import messages as m
from wraft.node._service import queries
from wraft.node._service.queries import Queries

COMPARISON = 0.04
"""Virtual seconds, as for a large State."""


class Stock(msgspec.Struct):
    items: dict[str, int] = msgspec.field(default_factory=lambda: {"tea": 3})
    order: list[int] = msgspec.field(default_factory=lambda: [1, 2])

    @command
    def put(self, name: str, count: int) -> None:
        self.items[name] = count

    @query
    def find(self, method: str, name: str) -> int | None:
        return getattr(self.items, method)(name, None)

    @query
    def require(self, method: str, name: str) -> int:
        if (found := self.find(method, name)) is None:
            raise Refused("There is none.")
        return found

    @query
    def count(self, name: str) -> int:
        return getattr(self.items, "get")(name, 0)  # noqa: B009 - harmless, but doubted

    @query
    def last(self) -> int:
        collected = []
        collected.append(self.order)
        collected[0].reverse()
        return self.order[0]

    @query
    def everything(self) -> dict[str, int]:
        return self.items


@pytest.fixture
def comparisons(monkeypatch: pytest.MonkeyPatch) -> list[float]:
    """Make comparisons slow, and return when they began."""
    check, times = Mirror.check, []

    def slow_check(mirror: Mirror) -> bool:
        times.append(time.monotonic())
        time.sleep(COMPARISON)
        return check(mirror)

    monkeypatch.setattr(Mirror, "check", slow_check)
    return times


@pytest.fixture
async def served(comparisons: list[float]) -> AsyncIterator[Queries]:
    async with member(Stock()) as node:
        node._programs.own.mirror.due = inf  # as if the State were large
        served = Queries(node)
        await read(served, Stock.count("tea"))  # Now it knows what a comparison costs.
        comparisons.clear()
        yield served


async def read(served: Queries, call: Any, token: str = "") -> object:
    return msgspec.msgpack.decode(await served.read(call, None, token))


@pytest.mark.parametrize("lookup", [Stock.find, Stock.require])
@pytest.mark.parametrize("is_local", [False, True], ids=["client", "node"])
async def test_a_pop_among_concurrent_reads_misleads_nobody(
    served: Queries, lookup: Any, is_local: bool
) -> None:
    ask = served._node.read if is_local else lambda call: read(served, call)
    assert await ask(lookup("get", "tea")) == 3
    others = [Stock.count("tea"), Stock.everything()] * 50
    results = await asyncio.gather(
        *map(ask, [*others, lookup("pop", "tea"), *others]), return_exceptions=True
    )
    assert "modifies the State" in str(failure := results.pop(100))
    assert isinstance(failure, QueryFailed)
    assert results == [3, {"tea": 3}] * 100


async def test_two_calls_that_undo_each_other_are_noticed(served: Queries) -> None:
    calls = (read(served, Stock.last()) for _ in range(2))
    assert [*map(type, await asyncio.gather(*calls, return_exceptions=True))] == [QueryFailed] * 2


async def test_a_periodic_check_does_not_hide_which_query_pops(served: Queries) -> None:
    await read(served, Stock.find("get", "tea"))
    served._node._programs.own.mirror.due = -inf
    calls = read(served, Stock.find("pop", "tea")), read(served, Stock.count("tea"))
    failure, count = await asyncio.gather(*calls, return_exceptions=True)
    assert (type(failure), count) == (QueryFailed, 3)


async def test_a_query_is_not_blamed_for_an_earlier_change(served: Queries) -> None:
    served._node.state.items.clear()
    assert await read(served, Stock.count("tea")) == 3


async def test_a_query_that_evidently_only_reads_costs_no_comparison(
    served: Queries, comparisons: list[float]
) -> None:
    assert await read(served, Stock.everything()) == await served._node.read(Stock.everything)
    assert not comparisons


async def test_reads_and_watches_share_one_comparison(
    served: Queries, comparisons: list[float]
) -> None:
    seen = m.digest_of(m.encode(0))
    asks = (m.Ask(0, m.encode(Stock.count(str(n))), True, "count", seen) for n in range(50))
    watches = [asyncio.create_task(served.wait_for_change(ask, "ann")) for ask in asks]
    await asyncio.sleep(1)
    await read(served, Stock.count("tea"))  # The guard pauses after this.
    comparisons.clear()
    await served._node.propose_many([Stock.put(str(n), 1) for n in range(50)])
    assert await asyncio.gather(*(read(served, Stock.count("7")) for _ in range(50))) == [1] * 50
    assert await asyncio.gather(*watches) == [m.encode(1)] * 50
    assert len(comparisons) == 1


async def test_all_tokens_share_one_budget_for_comparisons(
    served: Queries, comparisons: list[float]
) -> None:
    async def keep_reading(token: int) -> None:
        await asyncio.sleep(token * 0.013)
        for _ in range(20):
            await read(served, Stock.count("tea"), str(token))

    await asyncio.gather(*map(keep_reading, range(10)))
    busy = (len(comparisons) - 1) * COMPARISON
    assert 0.2 < busy / (comparisons[-1] - comparisons[0]) < 0.3


async def test_a_token_with_slow_queries_takes_turns_with_the_others(served: Queries) -> None:
    guard, ran = served._node.host.query_guard, []
    for token in ["eve"] * 20 + ["ann"]:
        guard.submit("count", lambda: time.sleep(1), lambda _, who=token: ran.append(who), token)
    await asyncio.sleep(100)
    assert ran.index("ann") == 1


async def test_a_local_read_that_waits_too_long_times_out(served: Queries) -> None:
    with pytest.raises(Overloaded, match="waited too long"):
        await served._node.read(Stock.count("tea"), timeout=0.01)


async def test_results_that_wait_for_their_client_are_bounded(
    served: Queries, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(queries, "_MAX_UNCOLLECTED_BYTES", 2)
    calls = [read(served, Stock.count("tea"), token) for token in ("eve", "eve", "eve", "ann")]
    results = await asyncio.gather(*calls, return_exceptions=True)
    assert [*map(type, results)] == [int, int, Overloaded, int]
    assert await read(served, Stock.count("tea"), "eve") == 3


class Pile:
    """Its snapshots differ even if nothing has changed."""

    def __init__(self) -> None:
        self.cards = [1, 2, 3]

    @command
    def clear(self) -> None:
        self.cards.clear()

    @query
    def top(self) -> int:
        return next(map(list.pop, [self.cards]))

    def snapshot(self) -> bytes:
        return msgspec.msgpack.encode([id(self), self.cards])

    def restore(self, data: bytes) -> None:
        self.cards = msgspec.msgpack.decode(data)[1]


@pytest.mark.usefixtures("comparisons")
async def test_if_states_cannot_be_compared_each_query_gets_a_fresh_one() -> None:
    async with member(Pile()) as node:
        assert await asyncio.gather(*(node.read(Pile.top) for _ in range(5))) == [3] * 5


@dataclass
class Order:
    prices: list[int] = field(default_factory=list)

    def total(self) -> int:
        return vars(self).setdefault("_total", sum(self.prices))


class Orders(msgspec.Struct):
    orders: dict[str, Order] = {}

    @command
    def add(self, price: int) -> None:
        self.orders.setdefault("a", Order()).prices.append(price)

    @query
    def total(self) -> int:
        return self.orders["a"].total()


async def test_a_result_that_a_query_keeps_outside_the_fields_is_forgotten() -> None:
    async with member(Orders()) as node:
        for total in 10, 20, 30:
            await node.propose(Orders.add(10))
            assert await node.read(Orders.total) == total
