"""Messages between members with aiortc."""

import asyncio
import itertools

import pytest

from tests.headless.transport.conftest import MakeMember, connect
from tests.headless.transport.members import check_messages, connected, digest, payload_of
from tests.waiting import eventually
from wraft.transport.common import ConnectionSettings
from wraft.transport.webrtc._native.corrections import MAX_IN_FLIGHT

SIZES = [0, 1, 100, 65_534, 65_535, 65_536, 200_000, 262_144, 7, 1_000_000, 0, 3]
IN_ORDER = ConnectionSettings(overtake_after=3600)
"""Even on a busy machine no small message overtakes a large one."""


async def test_three_members_connect_and_exchange_messages(make_member: MakeMember) -> None:
    members = await connect(make_member, 3)
    await check_messages(*members)
    await eventually(
        lambda: all(
            peer.round_trip is not None
            for member in members
            for peer in member.transport.stats().values()
        ),
        "all round trips are measured",
    )
    for member in members:
        stats = member.transport.stats()
        assert stats.keys() == member.peers
        assert member.lost == []
        assert member.transport.introducer_state == "joined"
        assert member.transport.error is None


async def test_messages_of_all_sizes_arrive_in_order(make_member: MakeMember) -> None:
    one, two = await connect(make_member, 2, IN_ORDER)
    await asyncio.gather(one.send_all(two, SIZES), two.send_all(one, SIZES))
    expected = [digest(payload_of(size)) for size in SIZES]
    await eventually(lambda: two.received[one.node_id] == expected, "all messages of the first")
    await eventually(lambda: one.received[two.node_id] == expected, "all messages of the second")


async def test_the_bytes_that_wait_have_a_limit(make_member: MakeMember) -> None:
    one, two = await connect(make_member, 2, IN_ORDER)
    sizes = [16_384, 100, 70_000, 1000] * 50
    association = one.connection(two)._association
    buffered = in_flight = 0

    async def watch() -> None:
        nonlocal buffered, in_flight
        while True:
            buffered = max(buffered, one.transport.stats()[two.node_id].buffered)
            in_flight = max(in_flight, association._flight_size)
            await asyncio.sleep(0)

    watcher = asyncio.create_task(watch())
    try:
        rejected = await one.send_all(two, sizes)
        received = two.received[one.node_id]
        await eventually(lambda: len(received) == len(sizes), "all messages")
    finally:
        watcher.cancel()
    assert [size for size, _ in received] == sizes
    assert rejected > 0
    limit = ConnectionSettings().send_limit
    assert limit < buffered <= limit + max(sizes)
    assert 0 < in_flight <= MAX_IN_FLIGHT + 16_384, "a burst can exceed it a little"
    await eventually(lambda: one.transport.stats()[two.node_id].buffered == 0, "an empty buffer")


async def test_lost_packets_lose_no_message(make_member: MakeMember) -> None:
    one, two = await connect(make_member, 2, IN_ORDER)
    restore = one.filter_packets(two, lambda _packet: False)
    sizes = [1000, 10, 3000] * 10
    await one.send_all(two, sizes)
    await asyncio.sleep(0.05)
    association = one.connection(two)._association
    chunks = [*association._sent_queue, *association._outbound_queue]
    unacknowledged = sum(len(chunk.user_data) for chunk in chunks)
    assert one.transport.stats()[two.node_id].buffered + unacknowledged >= sum(sizes)
    assert two.received[one.node_id] == []
    restore()
    every_second = itertools.cycle((True, False))
    restore = one.filter_packets(two, lambda _packet: next(every_second))
    received = two.received[one.node_id]
    await eventually(lambda: len(received) == len(sizes), "all messages")
    restore()
    assert received == [digest(payload_of(size)) for size in sizes]


async def test_small_messages_overtake_a_large_one(make_member: MakeMember) -> None:
    one, two = await connect(make_member, 2, ConnectionSettings(overtake_after=0))
    assert one.transport.send(two.node_id, payload_of(3_000_000))
    assert not one.transport.send(two.node_id, b"too much waits")
    await one.send_all(two, [5])
    received = two.received[one.node_id]
    await eventually(lambda: len(received) == 2, "both messages")
    assert [size for size, _ in received] == [5, 3_000_000]


@pytest.mark.parametrize("message", ["a text", "", b"", b"\xff" * 1000], ids=repr)
async def test_an_invalid_frame_ends_the_link_which_is_made_again(
    make_member: MakeMember, message: str | bytes
) -> None:
    one, two = await connect(make_member, 2)
    one.connection(two)._channel.send(message)
    await eventually(lambda: two.lost == [(one.node_id, "protocol_error")], "the end of the link")
    await connected(one, two)
    await check_messages(one, two)


async def test_a_second_channel_ends_the_link(make_member: MakeMember) -> None:
    one, two = await connect(make_member, 2)
    one.connection(two)._connection.createDataChannel("another")
    await eventually(lambda: two.lost == [(one.node_id, "protocol_error")], "the end of the link")
