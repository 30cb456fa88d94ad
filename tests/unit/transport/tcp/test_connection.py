"""Strangers have little time and few bytes, and a peer that breaks the protocol is lost."""

import asyncio

import pytest

from tests.unit.transport.tcp.conftest import StartMember
from tests.unit.transport.tcp.members import connected
from tests.waiting import eventually
from wraft.transport.common import AddressFailed
from wraft.transport.common.framing import MAX_FRAME

pytestmark = [pytest.mark.slow, pytest.mark.real_clock]


async def test_a_silent_stranger_is_disconnected(
    start: StartMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("wraft.transport.tcp._mesh.CONNECT_TIMEOUT", 0.1)
    member = await start(1)
    reader, writer = await asyncio.open_connection("127.0.0.1", member.transport.port)
    assert await reader.read() == b""
    writer.close()


async def test_who_sends_much_before_the_proof_is_disconnected(
    start: StartMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Here the limit is so low that not even a member can keep it."""
    monkeypatch.setattr("wraft.transport.tcp._connection._MAX_UNPROVED", 1000)
    member = await start(1)
    other = await start(2, join=member.address)
    await eventually(lambda: other.events, "it is refused")
    assert isinstance(other.events[0], AddressFailed)
    assert member.changes == []


async def test_a_peer_with_a_malformed_frame_is_lost_and_connects_again(start: StartMember) -> None:
    one = await start(1)
    two = await start(2, join=one.address)
    await connected(one, two)
    mesh = two.transport._mesh
    assert mesh is not None
    mesh.table.current[one.node_id].connection.transmit(b"", MAX_FRAME + 1)
    await eventually(lambda: one.lost, "the connection ends")
    assert f"a frame of {MAX_FRAME + 1} bytes" in str(one.events)
    await connected(one, two)
