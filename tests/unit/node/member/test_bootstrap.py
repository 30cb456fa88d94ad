"""A member that founds a cluster with others acknowledges no write that only it has."""

import asyncio
from contextlib import AsyncExitStack

import pytest

from tests.keyvalue import KeyValue
from tests.unit.core.cluster import A, B, C
from tests.unit.node.member.members import make_member
from tests.waiting import eventually
from wraft.core import NoLeader, Role
from wraft.core.memory import MemoryNetwork, MemoryStorage


@pytest.fixture(autouse=True)
def listen_briefly(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("wraft.node._member.bootstrap.LISTEN_SECONDS", (0.0, 0.0))


@pytest.mark.slow
async def test_a_write_that_waits_for_init_survives_the_loss_of_the_founder() -> None:
    network = MemoryNetwork()
    async with AsyncExitStack() as stack:
        a, b, _ = [
            await stack.enter_async_context(
                make_member(node_id=name, transport=network.transport())
            )
            for name in (A, B, C)
        ]

        def cut_off(*_: object) -> None:
            network.disconnect(A, B)
            network.disconnect(A, C)

        def write(*_: object) -> None:
            writes.append(asyncio.create_task(a.node.propose(KeyValue.put("colour", "red"))))

        writes: list[asyncio.Task[object]] = []
        a.node.observe_applied(cut_off)
        stop_writing = a.node.observe_status(write)  # One write at each step of init.
        init = asyncio.create_task(a.init())
        await eventually(lambda: any(write.done() for write in writes))
        stop_writing()
        for task in init, *writes:
            task.cancel()
        status = a.node.status()  # An outgoing voter would still be needed for an election.
        assert (status.voters, status.configuration.outgoing) == ((A, B, C), ())
        assert await b.node.read(lambda state: state.items) == {"colour": "red"}


async def test_the_founder_takes_no_write_after_a_restart_until_it_is_told_to_stay_alone() -> None:
    network, storage = MemoryNetwork(), MemoryStorage()
    async with (
        make_member(node_id=A, storage=storage, transport=network.transport()) as a,
        make_member(node_id=B, transport=network.transport()),
        make_member(node_id=C, transport=network.transport()),
    ):
        a.node.observe_status(lambda status: network.disconnect(A, C) if status.voters else None)
        init = asyncio.create_task(a.init())
        await eventually(lambda: bool(a.node.status().voters))
        init.cancel()
    async with make_member(node_id=A, storage=storage) as a:
        await eventually(lambda: a.node.status().role is Role.LEADER)
        with pytest.raises(NoLeader, match="until more members vote"):
            await a.node.propose(KeyValue.put("k", "refused"), timeout=0.1)
        await a.node.admin.change_members(target_size=1)
        assert await a.node.propose(KeyValue.put("k", "v")) is None
        await a.node.admin.change_members(target_size=3)
        assert await a.node.propose(KeyValue.put("k", "w")) == "v"
