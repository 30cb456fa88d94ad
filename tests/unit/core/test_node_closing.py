"""Whichever of node, storage, transport and event loop ends first, every call ends."""

import asyncio
import gc
import weakref
from collections.abc import Callable, Coroutine
from functools import partial
from typing import Any

import pytest
from anyio.to_thread import run_sync

from tests.unit.core.cluster import B, Member, leader_of, member, three
from tests.waiting import eventually
from wraft.core import Role
from wraft.core.errors import (
    NoLeader,
    OutcomeUnknown,
    RaftError,
    Stopped,
)
from wraft.core.keyvalue import KeyValue
from wraft.core.memory import MemoryStorage

PUT = KeyValue.put("k", "v")

CALLS: list[tuple[Callable[[Member], Coroutine[Any, Any, Any]], type[RaftError]]] = [
    (lambda node: node.propose(PUT, timeout=1000), OutcomeUnknown),
    (lambda node: run_sync(partial(node.blocking().propose, PUT, timeout=1000)), OutcomeUnknown),
    (lambda node: node.admin.change_members(add=[B], timeout=1000), OutcomeUnknown),
    (lambda node: node.admin.transfer_leadership(timeout=1000), OutcomeUnknown),
    (lambda node: node.read(repr, timeout=1000), Stopped),
    (lambda node: run_sync(partial(node.blocking().read, repr, timeout=1000)), Stopped),
]
"""Calls that wait for a leader, and how they end if the node is closed meanwhile."""


@pytest.mark.real_clock
async def test_a_closed_node_ends_its_pending_calls() -> None:
    async with member() as node:  # It has no leader.
        calls = [asyncio.ensure_future(call(node)) for call, _ in CALLS]
        driver = node._started()
        await eventually(
            lambda: (len(driver._proposals), len(driver._reads), len(driver.operations)) == (2,) * 3
        )
    errors = await asyncio.gather(*calls, return_exceptions=True)
    assert [type(error) for error in errors] == [expected for _, expected in CALLS]
    assert asyncio.all_tasks() == {asyncio.current_task()} | runner_tasks()


def runner_tasks() -> set[asyncio.Task[Any]]:
    return {task for task in asyncio.all_tasks() if "TestRunner" in repr(task)}


async def test_a_node_whose_storage_is_closed_first_halts_at_the_next_write() -> None:
    storage = MemoryStorage()
    async with member(storage=storage, bootstrap=True) as node:
        await node.propose(PUT)
        await storage.close()
        with pytest.raises(OutcomeUnknown, match="refused a write"):
            await node.propose(PUT)
    assert "refused a write" in str(node.status().error)


async def test_a_leader_whose_transport_is_stopped_first_ends_its_calls_in_time() -> None:
    async with three() as members:
        leader = leader_of(members)
        await leader._transport.stop()
        with pytest.raises(OutcomeUnknown):
            await leader.propose(PUT, timeout=0.05)
        with pytest.raises(NoLeader):
            await leader.read(repr, timeout=0.05)
        await leader.__aexit__(None, None, None)
        others = [one for one in members if one is not leader]
        await eventually(lambda: any(one.status().role is Role.LEADER for one in others))


def test_nothing_refers_to_a_node_whose_event_loop_has_ended() -> None:
    """So the storage is collected as well, which releases its file and its thread."""
    loop = asyncio.new_event_loop()
    loop.set_exception_handler(lambda *_: None)  # It reports the task that is lost.
    nodes: list[weakref.ref[Member]] = []

    async def main() -> None:
        node = member(bootstrap=True)
        nodes.append(weakref.ref(node))
        async with node:
            await node.propose(PUT)
            loop.stop()
            await asyncio.sleep(1000)

    task = loop.create_task(main())
    loop.run_forever()
    loop.close()
    del task
    gc.collect()
    assert nodes[0]() is None
