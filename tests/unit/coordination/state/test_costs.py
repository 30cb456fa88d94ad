"""A command or a query costs what it does, however large the state is.

The cost is the number of lines of Python that run, which does not depend on the machine.
"""

from __future__ import annotations

import asyncio
import gc
import sys
from collections.abc import Callable
from random import Random
from types import FrameType
from typing import Any

import pytest

from tests.unit.coordination.client.members import member
from tests.unit.coordination.state.rules import State
from wraft.coordination import Delete, Put
from wraft.coordination._client.connection import NodeConnection
from wraft.coordination._state.commands import (
    Acquire,
    Add,
    DeletePrefix,
    Finish,
    Holds,
    Push,
    Release,
    Revoke,
    Take,
    Transaction,
)
from wraft.coordination._state.queries import GetChanges, GetEntries, GetHolders, GetItem, GetToken

FIRST, MANY, LAST = 1, 2, 10_000
"""Two leases, and a claim that comes after all others."""


def lines_run(work: Callable[[], object]) -> int:
    count = 0

    def trace(_frame: FrameType, _event: str, _argument: object) -> Any:
        nonlocal count
        count += 1
        return trace

    before = sys.gettrace()
    gc.disable()  # It would run the finalizers of what other tests have left.
    sys.settrace(trace)
    try:
        work()
    finally:
        sys.settrace(before)
        gc.enable()
    return count


def filled(count: int) -> State:
    """Return a state with so many of each thing, and ten keys with the prefix "few/"."""
    state = State()
    first, many = state.lease(), state.lease()
    assert (first, many) == (FIRST, MANY)
    state.do(Acquire("lock", first, 0), Push("idle", "v"), Take("idle", first, 0))
    state.do(*(Put(f"few/{number}", "v") for number in range(10)))
    for number in range(count):
        state.do(Put(f"a/{number}", "v"), Put(f"z/{number}", "v", ttl=5.0))
        state.do(
            Acquire("lock", many, number),
            Take("idle", many, number),
            Release("", many, -1 - number),
        )
        state.do(Push("busy", "v"), Push("busy", "v"), Take("busy", many, number))
    state.changed_timers()
    return state


WORK: dict[str, Callable[[State], object]] = {
    "read a prefix": lambda state: GetEntries("few/").answer(state),
    "put and delete": lambda state: state.do(Put("b", "v"), Delete("b")),
    "delete a prefix": lambda state: state.do(DeletePrefix("few/")),
    "find changed timers": lambda state: (state.lease(), state.changed_timers()),
    "end a lease": lambda state: state.do(Revoke(FIRST)),
    "wait for a lock": lambda state: (
        state.do(Acquire("lock", MANY, LAST)),
        GetToken("lock", MANY, LAST, 0).answer(state),
        GetHolders("lock").answer(state),
        state.do(Release("lock", MANY, LAST)),
    ),
    "wait for an item": lambda state: (
        state.do(Take("idle", MANY, LAST), Push("idle", "v")),
        GetItem("idle", MANY, LAST, 0).answer(state),
    ),
    "return an item": lambda state: state.do(
        Take("busy", MANY, LAST), Finish("busy", MANY, LAST, done=False)
    ),
}


@pytest.mark.parametrize("name", WORK)
def test_the_cost_does_not_follow_the_size_of_the_state(name: str) -> None:
    small, large = filled(10), filled(1000)
    assert lines_run(lambda: WORK[name](large)) < 2 * lines_run(lambda: WORK[name](small))


async def test_a_write_costs_nothing_for_the_watches_of_other_keys() -> None:
    async with member() as node:
        revision = await node.propose(Put("a", "v"))
        costs, watches = [], []
        for count in (10, 1000):
            for number in range(count):
                query = GetChanges(f"{count}/{number}/", revision)
                watches.append(asyncio.create_task(NodeConnection(node).wait(query)))
            await asyncio.sleep(0)
            costs.append(lines_run(lambda: node.submit(Put("a", "v"), lambda _: None)))
        assert node.state.revision == revision + 2, "the writes were counted"
        assert costs[1] < 2 * costs[0]
        await node.propose(Put("10/3/key", "v"))
        assert [event.key for event in (await watches[3]).events] == ["10/3/key"]
        assert sum(watch.cancel() for watch in watches) == len(watches) - 1
        await asyncio.wait(watches)


async def test_watches_of_many_lengths_do_not_multiply_the_cost_of_a_write() -> None:
    """This work is outside of every token's time limit, so it could cause an election."""

    async def cost(count: int) -> int:
        async with member() as node:
            queries = [GetChanges("r" * length, 0) for length in range(1, count)]
            waits = map(NodeConnection(node).wait, [GetChanges("7", 0), *queries])
            watch, *idle = map(asyncio.create_task, waits)
            await asyncio.sleep(0)
            write = Transaction((Put("x" * 500, ""), *(Put(str(n), "") for n in range(500))))
            lines = lines_run(lambda: node.submit(write, lambda _: None))
            assert len((await watch).events) == 11
            assert all(one.cancel() for one in idle)
            await asyncio.wait(idle)
            return lines

    assert await cost(500) < 2 * await cost(2)


def test_a_condition_costs_the_same_however_many_hold_the_semaphore() -> None:
    def cost(count: int) -> int:
        state, restored = State(), State()
        lease = state.lease()
        state.do(*(Acquire("lock", lease, number, count) for number in range(count)))
        restored.restore(state.snapshot())
        condition = Transaction((Holds("lock", state.revision),))
        lines = lines_run(lambda: restored.transact(condition))
        assert restored.transact(condition)
        restored.release(Release("lock", lease, count - 1))
        assert not restored.transact(condition)
        return lines

    assert cost(1000) < 2 * cost(10)


def test_add_does_not_scan_a_long_value() -> None:
    """One batch could otherwise make every member scan it thousands of times."""
    state = State()
    state.do(Put("short", " 1\n"), Put("long", " " * 1000 + "1"))
    assert state.add(Add("short")) == 2
    with pytest.raises(ValueError, match="not an integer"):
        state.add(Add("long"))


def test_a_watch_costs_its_own_changes_when_many_watches_have_some() -> None:
    def cost(count: int) -> int:
        state = State()
        state.do(Transaction(tuple(Put(f"{number}/", "v") for number in range(count))))
        watches = [GetChanges(f"{number}/", 0) for number in range(count)]
        return lines_run(lambda: [watch.answer(state) for watch in watches]) // count

    assert cost(1000) < 2 * cost(200)


def test_the_index_of_the_history_follows_its_changes(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("wraft.coordination._state.store.MAX_EVENTS", 400)
    state, rng = State(), Random(1)
    for _ in range(1000):
        state.do(Put("".join(rng.choices("a\0\U0010ffff", k=rng.randrange(5))), "v"))
        prefix = "".join(rng.choices("a\0\U0010ffff", k=rng.randrange(4)))
        after = state.revision - rng.randrange(400)
        assert list(state.store.events(prefix, after)) == [
            entry
            for entry in state.store.history
            if entry.revision > after and entry.key.startswith(prefix)
        ]


def test_the_index_of_keys_follows_changes_and_snapshots() -> None:
    state, restored = State(), State()
    state.do(*(Put(key, "v") for key in ("b/2", "a", "b/1", "b", "b/3", "b/1", "c")), Delete("b/2"))
    restored.restore(state.snapshot())
    for store in (state.store, restored.store):
        assert [entry.key for entry in store.scan("b/")] == ["b/1", "b/3"]
