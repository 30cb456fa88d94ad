"""What a program that uses `Node` directly is told: logs, causes, and waiting for a status."""

import asyncio
import gc
import logging
import weakref
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any

import pytest

from tests.keyvalue import KeyValue
from tests.unit.core.cluster import A, B, C, member, three
from wraft.core import InvalidConfig, NoLeader, Role, Stopped, TimedOut, Unavailable
from wraft.core.errors import InvalidUse
from wraft.core.memory import MemoryNetwork, MemoryStorage


def lines(caplog: pytest.LogCaptureFixture, level: int) -> list[str]:
    records = (record for record in caplog.records if record.name == "wraft.core")
    return [record.getMessage() for record in records if record.levelno == level]


# --- logging ------------------------------------------------------------------------------------


async def test_an_election_is_logged_once_by_each_member(caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level(logging.DEBUG, logger="wraft.core")
    async with three() as (a, _, c):
        await asyncio.sleep(1)
        assert f"member {C} has the voters {A}, {B}, {C}" in lines(caplog, logging.INFO)
        roles = [line for line in lines(caplog, logging.INFO) if f"{C} is a " in line]
        assert [line.split()[4] for line in roles[-2:]] == ["learner", "follower"]
        before = a.status()
        caplog.clear()
        await a.admin.transfer_leadership(B)
        await c.wait(lambda status: status.leader == B)
        term = before.term + 1
        assert sorted(lines(caplog, logging.INFO)) == [
            f"member {A} follows the leader {B} in term {term}",
            f"member {A} has no leader in term {term}",
            f"member {A} is a follower in term {term}",
            f"member {B} has no leader in term {term}",
            f"member {B} is a candidate in term {term}",
            f"member {B} is the leader in term {term}",
            f"member {C} follows the leader {B} in term {term}",
            f"member {C} has no leader in term {term}",
            f"member {C} is a follower in term {term}",
        ]
        log = f"(log at index {before.log.last_index}, term {before.term})"
        vote = f"member {C} {log} grants the request of {B} {log} for a vote in term {term}"
        assert vote in lines(caplog, logging.DEBUG)


async def test_writes_and_reads_log_nothing(caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level(logging.DEBUG, logger="wraft.core")
    async with three() as nodes:
        await asyncio.sleep(1)
        caplog.clear()
        for node in nodes:
            await node.propose(KeyValue.put("a", "1"))
            await node.read(lambda state: state.items)
        await asyncio.sleep(30)
        assert caplog.messages == []


async def test_a_volatile_member_says_once_why_it_does_not_vote(
    caplog: pytest.LogCaptureFixture,
) -> None:
    caplog.set_level(logging.INFO, logger="wraft.core")
    network, durable = MemoryNetwork(), MemoryStorage()
    durable.is_volatile = False
    async with (
        member(A, network=network, storage=durable, bootstrap=True),
        member(B, network=network),
    ):
        await asyncio.sleep(30)
    (line,) = (line for line in lines(caplog, logging.INFO) if "does not vote" in line)
    assert line.startswith(f"member {B} does not vote, because it stores nothing")


# --- the cause of a timeout ---------------------------------------------------------------------


@pytest.mark.parametrize("call", ["propose", "propose_many", "read", "change_members", "wait"])
async def test_a_timeout_names_the_missing_voters(call: str) -> None:
    network = MemoryNetwork()
    async with three(network=network) as (a, _, _):
        network.disconnect(A, B)
        network.disconnect(A, C)
        calls: dict[str, Callable[[], Awaitable[object]]] = {
            "propose": lambda: a.propose(KeyValue.put("a", "1")),
            "propose_many": lambda: a.propose_many([KeyValue.put("a", "1")]),
            "read": lambda: a.read(lambda state: state.items),
            "change_members": lambda: a.admin.change_members(target_size=5),
            "wait": lambda: a.wait(lambda status: status.term > 99, timeout=5),
        }
        cause = f"2 of the 3 voters are needed, but {B}, {C} are not connected"
        with pytest.raises((Unavailable, TimedOut), match=cause):
            await calls[call]()


async def test_a_timeout_names_the_leader_that_only_this_member_cannot_reach() -> None:
    network = MemoryNetwork()
    async with three(network=network) as (_, b, _):
        network.disconnect(A, B)
        with pytest.raises(NoLeader, match=f"hears from no leader, and {A} is not connected"):
            await b.read(lambda state: state.items)


async def test_a_timeout_names_the_only_voter() -> None:
    network = MemoryNetwork()
    async with member(B, network=network) as b:
        async with member(A, network=network, bootstrap=True):
            await b.propose(KeyValue.put("a", "1"))
        with pytest.raises(NoLeader, match=f"the only voter, {A}, is not connected") as raised:
            await b.read(lambda state: state.items)
    assert raised.value.leader == A


# --- waiting ------------------------------------------------------------------------------------


async def test_waiting_ends_with_the_change_of_the_status_or_the_state() -> None:
    async with three() as (a, b, _):
        assert (await a.wait(lambda status: status.role is Role.LEADER, timeout=0)).leader == A
        waiting = asyncio.create_task(b.wait(lambda _: "a" in b.state.items))
        await asyncio.sleep(60)
        assert not waiting.done()
        await a.propose(KeyValue.put("a", "1"))
        assert (await waiting).applied_index == a.status().applied_index


async def test_waiting_ends_when_the_node_stops() -> None:
    async with member(bootstrap=True) as node:
        waiting = asyncio.create_task(node.wait(lambda status: status.term > 99))
        await asyncio.sleep(1)
    with pytest.raises(Stopped, match="this node was stopped"):
        await waiting


async def test_a_condition_that_would_always_be_true_is_refused() -> None:
    async def condition(_: object) -> bool:
        return False

    async with member(bootstrap=True) as node:
        with pytest.raises(InvalidConfig, match="condition is async"):
            await node.wait(condition)


# --- start and stop -----------------------------------------------------------------------------


async def test_a_started_node_outlives_its_task_and_its_references() -> None:
    network = MemoryNetwork()
    node = member(A, network=network, bootstrap=True)
    await asyncio.create_task(node.start())
    reference = weakref.ref(node)
    del node
    gc.collect()
    async with member(B, network=network) as b:
        await b.propose(KeyValue.put("a", "1"))
    a = reference()
    assert a is not None
    await asyncio.gather(a.stop(), a.stop())
    assert (a.status().error, a.state.items) == ("this node was stopped", {"a": "1"})


async def test_stop_without_start_does_nothing_and_only_one_start_succeeds() -> None:
    node = member(bootstrap=True)
    await node.stop()
    first, second = await asyncio.gather(node.start(), node.start(), return_exceptions=True)
    await node.stop()
    assert (first, type(second)) == (None, Stopped)


def test_another_event_loop_than_asyncio_is_named() -> None:
    starting: Coroutine[Any, Any, object] = member().start()
    with pytest.raises(InvalidUse, match="needs asyncio, and does not run under trio"):
        starting.send(None)
