"""A node fetches a copy of a peer's state: without a majority, and without any effect."""

import asyncio

import anyio
import pytest
from msgspec.structs import replace

from tests.keyvalue import KeyValue
from tests.unit.core.cluster import QUICK, A, B, C, items, member, three
from tests.waiting import eventually
from wraft.core.errors import OperationRefused, RaftError
from wraft.core.memory import MemoryNetwork, MemoryStorage

pytestmark = pytest.mark.anyio

NEW = "d" * 16


async def test_a_newcomer_gets_what_is_committed_from_a_member_without_a_majority() -> None:
    network, storage = MemoryNetwork(), MemoryStorage()
    async with three([storage, MemoryStorage(), MemoryStorage()], network) as members:
        await members[0].admin.transfer_leadership(A)
        await members[0].propose(KeyValue.put("x", "committed"))
        network.disconnect(A, B)
        network.disconnect(A, C)
        members[0].host.submit(KeyValue.put("x", "only in its log"), lambda _: None)
        await eventually(lambda: members[0].status().leader is None)
    network = MemoryNetwork()
    async with (
        member(A, storage=storage, network=network) as one,
        member(NEW, network=network) as new,
    ):
        await eventually(lambda: new.status().peers.in_cluster == (A,))
        before, copy = new.status(), KeyValue()
        index, _ = await new.admin.fetch_state(A, copy)
        assert copy.items == {"x": "committed"}
        assert index == one.status().commit_index < one.status().log.last_index
        assert (new.status(), items(new)) == (before, {})


async def test_a_state_is_sent_in_chunks_of_one_copy() -> None:
    network, config = MemoryNetwork(), replace(QUICK, snapshot_chunk_bytes=16, retry_interval=0.05)
    network.disconnect(A, B)
    async with (
        member(A, network=network, config=config) as one,
        member(B, network=network, bootstrap=True, config=config) as other,
    ):
        await other.propose(KeyValue.put("x", "other" * 200))
        network.connect(A, B)
        await eventually(lambda: B in one.status().connected)
        copy, copies = KeyValue(), other._started().peers.transfers
        transmit, copies._transmit = copies._transmit, lambda *_: None  # Chunks get lost at first.
        async with anyio.create_task_group() as tasks:
            tasks.start_soon(one.admin.fetch_state, B, copy)
            await eventually(lambda: bool(copies._sending))
            await other.propose(KeyValue.put("x", "later" * 200))
            copies._transmit = transmit
        assert copy.items == {"x": "other" * 200}


async def test_a_peer_without_a_newer_state_sends_none() -> None:
    async with three() as (one, other, _):
        await other.propose(KeyValue.put("x", "1"))
        copy = KeyValue()
        assert (await one.admin.fetch_state(B, copy, newer_than=1000))[0] == 0
        assert copy.items == {}


async def test_a_peer_that_does_not_answer_is_named() -> None:
    async with member(A, bootstrap=True) as one:
        with pytest.raises(OperationRefused, match=f"{B} has not sent its state"):
            await one.admin.fetch_state(B, KeyValue(), timeout=0.01)


async def test_a_fetch_ends_when_its_member_stops() -> None:
    async with member(A, bootstrap=True) as one:
        fetch = asyncio.create_task(one.admin.fetch_state(B, KeyValue(), timeout=1000))
        await asyncio.sleep(1)
    with pytest.raises(RaftError):
        await asyncio.wait_for(fetch, 1)
