"""Only the thread of a node's event loop calls it directly."""

import asyncio
from collections.abc import Callable
from typing import Any

import pytest
from anyio.from_thread import start_blocking_portal
from anyio.to_thread import run_sync

from tests.unit.core.cluster import A, Member
from wraft.core.errors import Stopped
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.core.node import Node
from wraft.core.state_machine.keyvalue import KeyValue, Put

pytestmark = pytest.mark.real_clock


def alone() -> Member:
    transport = MemoryNetwork().transport()
    return Node(KeyValue(), node_id=A, storage=MemoryStorage(), transport=transport, bootstrap=True)


@pytest.mark.parametrize(
    "call",
    [
        lambda node: node.submit(Put("k", "v"), print),
        lambda node: node.submit_read(print),
        lambda node: node.status(),
        lambda node: node.admin.step_down(),
        lambda node: asyncio.run(node.propose(Put("k", "v"))),
        lambda node: asyncio.run(node.read(print)),
        lambda node: asyncio.run(node.admin.transfer_leadership()),
    ],
    ids=["submit", "submit_read", "status", "step_down", "propose", "read", "transfer_leadership"],
)
async def test_a_direct_call_from_another_thread_is_refused(call: Callable[[Member], Any]) -> None:
    node = alone()
    async with node:
        with pytest.raises(RuntimeError, match=r"node\.blocking\(\)"):
            await run_sync(call, node)


def test_any_thread_can_look_at_a_node_that_has_ended() -> None:
    node = alone()
    with start_blocking_portal() as portal, portal.wrap_async_context_manager(node):
        pass
    assert node.status().problem == "this node was stopped"


async def test_calls_for_another_thread_need_a_started_node() -> None:
    node = alone()
    with pytest.raises(Stopped, match="not started"):
        node.blocking()
    async with node:
        await run_sync(node.blocking().propose, Put("k", "v"))
        assert await node.read(lambda state: state.items) == {"k": "v"}
