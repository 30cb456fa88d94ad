"""Clients that read too slowly, over real sockets."""

import asyncio
import json

import anyio
import pytest
from websockets.asyncio.server import broadcast

from tests.unit.introducer.clients import TIMEOUT, Client, event_of, join_both
from tests.unit.introducer.simulated_server import BOB, CLEO, joined, left, signal
from wraft import introducer
from wraft.introducer import Limits
from wraft.introducer._room_rules import Introducer

pytestmark = [pytest.mark.slow, pytest.mark.real_clock]

PONG = b"\x8a\x80\0\0\0\0"


def limits(close_seconds: float) -> Limits:
    """Return limits for large frames: the sockets buffer some megabytes before a queue fills."""
    return Limits(
        message_bytes=2**20,
        burst=1_000_000,
        queue_frames=16,
        queue_bytes=2**21,
        ping_seconds=600.0,
        close_seconds=close_seconds,
    )


async def send_until_closed(sender: Client, slow: str, witness: Client) -> None:
    """Send to a member that does not read, until the witness receives that it is lost."""
    number = 0
    while True:
        await sender.send(signal(slow, {"x": "x" * 1_000_000}))
        await sender.send(signal(CLEO, {"number": number}))
        frame = await witness.receive()
        if frame["type"] == "left":
            assert frame == left(slow, "lost")
            assert (await witness.receive())["body"] == {"number": number}
            return
        assert frame["body"] == {"number": number}
        number += 1


@pytest.mark.parametrize("continues", [True, False], ids=["reads again", "never reads"])
async def test_a_slow_reader_is_refused_and_others_lose_nothing(
    monkeypatch: pytest.MonkeyPatch, continues: bool
) -> None:
    closed = event_of(monkeypatch, Introducer, "on_closed", calls=1)
    async with (
        introducer.serve(limits=limits(600.0 if continues else 0.05)) as server,
        Client(server) as ann,
        Client(server) as bob,
        Client(server) as cleo,
    ):
        await join_both(ann, bob)
        await cleo.join(CLEO)
        bob.websocket.transport.pause_reading()
        await send_until_closed(ann, BOB, witness=cleo)
        assert [await ann.receive(), await ann.receive()] == [joined(CLEO), left(BOB, "lost")]
        if continues:
            bob.websocket.transport.resume_reading()
            assert await bob.wait_closed() == (["slow_reader"], 4011, "slow_reader")
        with anyio.fail_after(TIMEOUT):
            await closed.wait()
        assert server.counts().connections == 2


async def test_frames_that_arrive_together_do_not_overflow_the_queue_of_their_receiver() -> None:
    async with (
        introducer.serve(limits=Limits(queue_frames=16)) as server,
        Client(server) as ann,
        Client(server) as bob,
    ):
        await join_both(ann, bob)
        for number in range(300):
            broadcast([ann.websocket], json.dumps(signal(BOB, {"number": number})))
        assert [(await bob.receive())["body"]["number"] for _ in range(300)] == list(range(300))


async def test_a_member_that_sends_pongs_but_never_reads_is_lost() -> None:
    limits = Limits(
        message_bytes=2**20, burst=1_000_000, queue_bytes=2**27, ping_seconds=1.0, pong_seconds=3.0
    )
    async with (
        introducer.serve(limits=limits) as server,
        Client(server) as ann,
        Client(server) as bob,
    ):
        await join_both(ann, bob)
        bob.websocket.transport.pause_reading()
        lost, sent = asyncio.create_task(ann.receive()), 0
        while not lost.done():
            bob.websocket.transport.write(PONG)
            if sent < 200:  # more than the sockets buffer
                sent += 1
                await ann.send(signal(BOB, {"x": "x" * 100_000}))
                await (await ann.websocket.ping())  # Her own pongs must not wait behind megabytes.
            await asyncio.sleep(0.01)
        assert lost.result() == left(BOB, "lost")
