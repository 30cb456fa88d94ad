"""Other threads call a node through `Node.blocking`, and in no other way."""

import asyncio
import os
from collections.abc import AsyncIterator, Callable, Iterator
from functools import partial
from threading import Event, Thread
from typing import Any

import anyio
import pytest
from anyio.from_thread import start_blocking_portal
from anyio.to_thread import run_sync
from msgspec import Struct

from tests.keyvalue import KeyValue
from tests.unit.core.cluster import A, Member, member
from tests.waiting import eventually
from wraft.core import BlockingNode, Context, Node
from wraft.core._concurrency import threads as clients
from wraft.core._concurrency.threads import NodeThread
from wraft.core.errors import (
    CommandFailed,
    NoLeader,
    OutcomeUnknown,
    RaftError,
    Stopped,
)
from wraft.core.memory import MemoryNetwork, MemoryStorage

pytestmark = pytest.mark.real_clock

THREADS = 16


class Sum(Struct):
    total: int = 0

    def apply(self, number: int, context: Context) -> int:
        if number < 0:
            raise ValueError("negative")
        self.total += number
        return self.total


def total(state: Sum) -> int:
    return state.total


def fail(_: Sum) -> None:
    raise TimeoutError("of the query")


def summing(*, bootstrap: bool = True) -> Node[Sum]:
    transport = MemoryNetwork().transport()
    return Node(Sum(), node_id=A, storage=MemoryStorage(), transport=transport, bootstrap=bootstrap)


@pytest.fixture
async def node() -> AsyncIterator[Node[Sum]]:
    async with summing() as node:
        yield node


@pytest.fixture
def loop() -> Iterator[asyncio.AbstractEventLoop]:
    """An event loop that a test can stop without a word to its tasks."""
    loop = asyncio.new_event_loop()
    yield loop
    for task in asyncio.all_tasks(loop):
        task.cancel()
    loop.run_until_complete(asyncio.sleep(0.01))
    loop.close()


async def test_many_threads_can_propose_and_read_at_the_same_time(node: Node[Sum]) -> None:
    blocking = node.blocking()
    results: list[int] = []

    def add_and_read() -> None:
        for _ in range(10):
            result = blocking.propose(1)
            assert blocking.read(total) >= result
            results.append(result)

    async with anyio.create_task_group() as threads:
        for _ in range(THREADS):
            threads.start_soon(partial(run_sync, add_and_read, limiter=anyio.CapacityLimiter(1)))
    assert sorted(results) == list(range(1, THREADS * 10 + 1))


async def test_errors_are_raised_in_the_calling_thread(node: Node[Sum]) -> None:
    with pytest.raises(CommandFailed, match="negative"):
        await run_sync(node.blocking().propose, -1)
    with pytest.raises(ZeroDivisionError):
        await run_sync(node.blocking().read, lambda _: 1 // 0)
    with pytest.raises(TimeoutError, match="of the query"):
        await run_sync(node.blocking().read, fail)


async def test_all_other_methods_can_be_called_as_well(node: Node[Sum]) -> None:
    index = await run_sync(
        node.blocking().call, lambda: node.admin.change_members(target_size=5, timeout=60)
    )
    assert index == node.status().configuration.index


async def test_a_timeout_ends_the_call(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(clients, "_SECONDS_BETWEEN_CHECKS", 0.001)
    async with summing(bootstrap=False) as node:
        with pytest.raises(NoLeader):
            await run_sync(partial(node.blocking().propose, 1, timeout=0.01))


async def test_the_thread_of_the_node_cannot_wait_for_itself(node: Node[Sum]) -> None:
    with pytest.raises(RuntimeError, match="await"):
        node.blocking().propose(1)


async def test_a_node_that_has_stopped_says_so() -> None:
    async with summing() as node:
        blocking = node.blocking()
    with pytest.raises(Stopped):
        await run_sync(blocking.propose, 1)


def test_the_end_of_the_event_loop_ends_every_call(loop: asyncio.AbstractEventLoop) -> None:
    errors: list[RaftError] = []

    def propose(blocking: BlockingNode[Sum]) -> None:
        try:
            blocking.propose(1, timeout=1000)
        except RaftError as error:
            errors.append(error)

    async def main() -> tuple[BlockingNode[Sum], Thread]:
        node = summing(bootstrap=False)
        await node.__aenter__()  # It is never stopped.
        thread = Thread(target=propose, args=(node.blocking(),))
        thread.start()
        await eventually(lambda: len(node._started().requests.proposals) == 1)
        return node.blocking(), thread

    blocking, thread = loop.run_until_complete(main())
    thread.join()
    assert [type(error) for error in errors] == [OutcomeUnknown]
    with pytest.raises(Stopped, match="event loop"):
        blocking.status()


def test_the_end_of_the_event_loop_cancels_a_call() -> None:
    errors: list[RaftError] = []
    started = Event()

    async def wait() -> None:
        started.set()
        await asyncio.sleep(1000)

    def call(blocking: BlockingNode[Sum]) -> None:
        with pytest.raises(OutcomeUnknown) as caught:
            blocking.call(wait)
        errors.append(caught.value)

    async def main() -> Thread:
        async with summing() as node:
            thread = Thread(target=call, args=(node.blocking(),))
            thread.start()
            await run_sync(started.wait)
        return thread

    asyncio.run(main()).join()
    assert len(errors) == 1


async def test_an_event_loop_that_closes_at_this_moment_takes_no_call(
    node: Node[Sum], monkeypatch: pytest.MonkeyPatch
) -> None:
    thread = NodeThread()
    thread.loop = asyncio.new_event_loop()
    thread.loop.close()
    thread.ident = 0
    monkeypatch.setattr(thread.loop, "is_running", lambda: True)
    with pytest.raises(Stopped, match="event loop"):
        BlockingNode[Sum](node, thread).propose(1)


async def test_a_forked_process_cannot_call_the_node(
    node: Node[Sum], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(os, "getpid", lambda: -1)
    with pytest.raises(Stopped, match="forked"):
        await run_sync(node.blocking().propose, 1)


# --- Only the thread of a node's event loop calls it directly ------------------------------------


@pytest.mark.parametrize(
    "call",
    [
        lambda node: node.host.submit(KeyValue.put("k", "v"), print),
        lambda node: node.host.submit_read(print),
        lambda node: node.status(),
        lambda node: node.admin.step_down(),
        lambda node: asyncio.run(node.propose(KeyValue.put("k", "v"))),
        lambda node: asyncio.run(node.read(print)),
        lambda node: asyncio.run(node.admin.transfer_leadership()),
    ],
    ids=["submit", "submit_read", "status", "step_down", "propose", "read", "transfer_leadership"],
)
async def test_a_direct_call_from_another_thread_is_refused(call: Callable[[Member], Any]) -> None:
    node = member(bootstrap=True)
    async with node:
        with pytest.raises(RuntimeError, match=r"node\.blocking\(\)"):
            await run_sync(call, node)


def test_any_thread_can_look_at_a_node_that_has_ended() -> None:
    node = member(bootstrap=True)
    with start_blocking_portal() as portal, portal.wrap_async_context_manager(node):
        pass
    assert node.status().error == "this node was stopped"


async def test_calls_for_another_thread_need_a_started_node() -> None:
    node = member(bootstrap=True)
    with pytest.raises(Stopped, match="not started"):
        node.blocking()
    async with node:
        await run_sync(node.blocking().propose, KeyValue.put("k", "v"))
        assert await node.read(lambda state: state.items) == {"k": "v"}
