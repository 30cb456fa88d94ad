"""Whichever of node, storage, transport and event loop ends first, every call ends."""

import asyncio
import gc
import weakref
from collections.abc import Callable, Coroutine
from functools import partial
from typing import Any

import pytest
from anyio.to_thread import run_sync

from tests.keyvalue import KeyValue
from tests.unit.core.cluster import B, Member, member
from tests.waiting import eventually
from wraft.core.errors import (
    OutcomeUnknown,
    RaftError,
    Stopped,
)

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
            lambda: (
                (
                    len(driver.requests.proposals),
                    len(driver.requests.reads),
                    len(driver.requests.operations),
                )
                == (2,) * 3
            )
        )
    errors = await asyncio.gather(*calls, return_exceptions=True)
    assert [type(error) for error in errors] == [expected for _, expected in CALLS]
    assert asyncio.all_tasks() == {asyncio.current_task()} | runner_tasks()


def runner_tasks() -> set[asyncio.Task[Any]]:
    return {task for task in asyncio.all_tasks() if "TestRunner" in repr(task)}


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


async def test_a_node_keeps_running_in_a_task_that_nothing_else_refers_to() -> None:
    """Pyodide's `runPythonAsync` runs a page's code in such a task."""
    node = member(bootstrap=True)
    started = asyncio.Event()

    async def main() -> None:
        async with node:
            started.set()
            await asyncio.Future()

    reference = weakref.ref(asyncio.create_task(main()))
    await started.wait()
    gc.collect()
    task = reference()
    assert task is not None
    await node.propose(PUT)
    task.cancel()
    await asyncio.wait([task])
