"""A member that stops at any moment leaves no task and no socket behind."""

import asyncio
from random import Random

import pytest

from tests.headless.transport.conftest import MakeMember, connect
from tests.headless.transport.members import TIMEOUT, Member, payload_of
from tests.unit.transport.common.leftovers import Leftovers
from tests.waiting import eventually
from wraft.introducer import Server
from wraft.transport.webrtc import IceServer
from wraft.transport.webrtc._native import corrections
from wraft.transport.webrtc.native import NativeTransport

ROUNDS = 12


async def run_briefly(member: Member, rng: Random) -> None:
    """Start a member, send to all peers, and stop soon."""
    member.on_message = lambda peer, _payload: member.transport.send(peer, b"hello")
    try:
        await member.start()
        for _ in range(rng.randrange(4)):
            for peer in member.peers:
                member.transport.send(peer, payload_of(rng.choice([10, 70_000])))
            await asyncio.sleep(rng.choice([0, rng.uniform(0, 0.02), rng.uniform(0, 0.1)]))
        if rng.random() < 0.3:
            member.transport.leave()
    finally:
        await member.transport.stop()


@pytest.mark.nightly
@pytest.mark.parametrize("seed", [1, 2])
async def test_members_can_be_stopped_or_cancelled_at_any_moment(server: Server, seed: int) -> None:
    leftovers = Leftovers()
    rng = Random(seed)
    for round_number in range(ROUNDS):
        key = f"{round_number:032x}"
        members = [Member(str(number) * 16, server.url, key) for number in (1, 2, 3)]
        tasks = [asyncio.create_task(run_briefly(member, rng)) for member in members]
        if rng.random() < 0.6:
            await asyncio.sleep(rng.uniform(0, 0.15))
            for task in tasks:
                if rng.random() < 0.7:
                    task.cancel()
        await asyncio.wait(tasks)
        callbacks = [member.callbacks for member in members]
        for member in members:
            await member.transport.stop()  # a cancelled stop continues; this waits for it
        await asyncio.sleep(0)
        assert [member.callbacks for member in members] == callbacks
        await eventually(lambda: not server.counts().connections, "the introducer has closed all")
        await leftovers.check()


async def test_stop_does_not_wait_for_packets_that_cannot_leave(make_member: MakeMember) -> None:
    one, two = await connect(make_member, 2)
    ice = one.connection(two)._association.transport.transport._connection
    for protocol in ice._protocols:
        # A socket with unsent packets closes only when they have left.
        protocol.transport.close = lambda: None  # type: ignore[method-assign]
    await one.transport.stop()


async def test_a_member_that_stops_says_bye_behind_a_full_congestion_window(
    make_member: MakeMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(corrections, "_FLUSH_TIMEOUT", TIMEOUT)
    one, two = await connect(make_member, 2)
    await one.send_all(two, [60_000])
    await one.transport.stop()
    await eventually(lambda: two.lost, "the end of the connection")
    assert two.lost == [(one.node_id, "bye")]


async def test_stop_does_not_wait_for_a_peer_that_acknowledges_nothing(
    make_member: MakeMember,
) -> None:
    one, two = await connect(make_member, 2)
    one.filter_packets(two, lambda _packet: False)
    await one.send_all(two, [60_000])
    connection = one.connection(two)._connection
    async with asyncio.timeout(TIMEOUT):
        await one.transport.stop()
    assert connection.connectionState == "closed"


async def test_stop_waits_for_a_stun_server_that_does_not_answer(
    server: Server, make_member: MakeMember, key: str
) -> None:
    """aiortc waits for five seconds, and would leave sockets behind if it were cancelled."""
    silent, _ = await asyncio.get_running_loop().create_datagram_endpoint(
        asyncio.DatagramProtocol, local_addr=("127.0.0.1", 0)
    )
    try:
        port = silent.get_extra_info("sockname")[1]
        transport = NativeTransport(
            server.url, key, ice_servers=[IceServer(f"stun:127.0.0.1:{port}")]
        )
        await make_member(2).start()
        await transport.start("1" * 16, lambda *_: None, lambda *_: None)
        await eventually(transport.stats, "an attempt to connect")
        await asyncio.sleep(0.05)
        await transport.stop()
    finally:
        silent.close()
