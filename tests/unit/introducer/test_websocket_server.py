"""One connection of the server over a real socket: frames, errors, pings and the log."""

import gc
import logging
import time
import tracemalloc
from typing import Any

import anyio
import pytest
from websockets.frames import Frame, Opcode

from tests.unit.introducer.clients import TIMEOUT, Client, can_signal, event_of, join_both
from tests.unit.introducer.simulated_server import ANN, BOB, CLEO, LEAVE, join, left, signal
from wraft import introducer
from wraft.introducer import Limits
from wraft.introducer._clients import WebSocket
from wraft.introducer._connection import ClientSocket
from wraft.introducer._room_rules import Introducer

pytestmark = pytest.mark.real_clock

SHORT = 5.0
"""Seconds that a test waits out. The handshake and the pongs of others have the same limit, so it
must be longer than a pause of this process."""


async def test_two_members_join_signal_and_leave() -> None:
    async with introducer.serve() as server, Client(server) as ann, Client(server) as bob:
        await join_both(ann, bob)
        body = {"kind": "offer", "sdp": "v=0\r\né"}
        await bob.send(signal(ANN, body))
        assert await ann.receive() == {"type": "signal", "sender": BOB, "body": body}
        await bob.send(LEAVE)
        assert await ann.receive() == left(BOB, "left")
        assert await bob.wait_closed() == ([], 1000, "left")


# ------------------------------------------------------------------------------------------- errors


async def send_invalid_utf8(client: Client) -> None:
    await client.websocket.send(b'{"type":"\xff"}', text=True)


async def send_no_websocket_frame(client: Client) -> None:
    client.websocket.transport.write(b"\xff" * 100)


async def send_far_too_much(client: Client) -> None:
    await client.send(signal(ANN, {"x": "x" * 4 * 65_536}))


async def close(client: Client) -> None:
    await client.websocket.close(1001)


async def abort(client: Client) -> None:
    client.websocket.transport.abort()


@pytest.mark.parametrize(
    "end, code",
    [
        (send_invalid_utf8, 1007),
        (send_no_websocket_frame, 1002),
        (send_far_too_much, 1009),
        (close, 1001),
        (abort, 1006),
    ],
)
async def test_a_broken_websocket_is_lost(end: Any, code: int) -> None:
    async with introducer.serve() as server, Client(server) as ann, Client(server) as bob:
        await join_both(ann, bob)
        await end(bob)
        assert await ann.receive() == left(BOB, "lost")
        assert (await bob.wait_closed())[:2] == ([], code)


LARGE = 200_000
NO_FRAME = b"\xff" * 4


@pytest.mark.parametrize(
    "frame, rest",
    [
        (Frame(Opcode.TEXT, bytes(LARGE) + b"\xff"), b""),
        (Frame(Opcode.TEXT, bytes(LARGE)), NO_FRAME),
        (Frame(Opcode.TEXT, bytes(LARGE), fin=False), NO_FRAME),
    ],
    ids=["invalid text", "garbage after a message", "garbage after a fragment"],
)
async def test_a_broken_message_is_freed_without_a_garbage_collection(
    frame: Frame, rest: bytes
) -> None:
    """No limit counts it, so many such clients could exhaust the memory between collections."""
    data = frame.serialize(mask=True) + rest
    async with introducer.serve() as server:
        gc.disable()
        tracemalloc.start()
        try:
            for _ in range(10):
                async with Client(server) as client:
                    client.websocket.transport.write(data)
                    await client.websocket.wait_closed()
            held = tracemalloc.take_snapshot().traces
        finally:
            tracemalloc.stop()
            gc.enable()
    assert sum(trace.size for trace in held if trace.size >= LARGE) < 5 * LARGE


@pytest.mark.slow
async def test_a_client_that_does_not_join_in_time_is_refused() -> None:
    async with (
        introducer.serve(limits=Limits(join_seconds=SHORT)) as server,
        Client(server) as silent,
    ):
        assert await silent.wait_closed() == (["not_joined"], 4004, "not_joined")


async def test_an_internal_error_ends_only_one_connection(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    original = Introducer.on_frame

    def on_frame(self: Introducer, connection: ClientSocket, data: str | bytes, now: float) -> Any:
        if "bug" in str(data):
            raise RuntimeError("a bug")
        return original(self, connection, data, now)

    monkeypatch.setattr(Introducer, "on_frame", on_frame)
    async with introducer.serve() as server, Client(server) as ann, Client(server) as bob:
        await join_both(ann, bob)
        async with Client(server) as cleo:
            await cleo.join(CLEO)
            await ann.receive(), await bob.receive()
            await cleo.send(signal(ANN, {"bug": True}))
            assert (await cleo.wait_closed())[1] == 1011
        assert await ann.receive() == await bob.receive() == left(CLEO, "lost")
        assert await can_signal(ann, bob, BOB)
        assert server.counts().connections == 2
    (record,) = (record for record in caplog.records if record.levelno >= logging.WARNING)
    assert record.getMessage().startswith("failed client=3")


# -------------------------------------------------------------------------------------------- pings


@pytest.mark.slow
async def test_a_member_that_answers_no_ping_is_lost() -> None:
    limits = Limits(ping_seconds=0.05, pong_seconds=SHORT, close_seconds=0.05)
    async with (
        introducer.serve(limits=limits) as server,
        Client(server) as ann,
        Client(server) as bob,
    ):
        await join_both(ann, bob)
        bob.websocket.transport.pause_reading()
        assert await ann.receive() == left(BOB, "lost")


async def test_a_member_that_answers_pings_stays(monkeypatch: pytest.MonkeyPatch) -> None:
    pinged = event_of(monkeypatch, WebSocket, "ping", calls=20)
    async with (
        introducer.serve(limits=Limits(ping_seconds=0.01, pong_seconds=30)) as server,
        Client(server) as ann,
        Client(server) as bob,
    ):
        await join_both(ann, bob)
        with anyio.fail_after(TIMEOUT):
            await pinged.wait()
        assert await can_signal(ann, bob, BOB)


# ----------------------------------------------------------------------------- the log, ICE servers


async def test_the_log_does_not_say_who_connects(caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level(logging.DEBUG)
    headers = {"X-Forwarded-For": "192.0.2.1"}
    async with (
        introducer.serve() as server,
        Client(server, "?token=a.b.c", additional_headers=headers) as ann,
        Client(server) as bob,
    ):
        await join_both(ann, bob)
        await ann.send(signal(BOB, {"secret": "sesame"}))
        await bob.receive()
        await bob.websocket.send('{"sesame"}')
        await bob.wait_closed()
    servers = [record for record in caplog.records if record.name != "websockets.client"]
    text = "\n".join(record.getMessage() for record in servers)
    assert "joined client=1" in text
    assert "closed client=2 by=introducer code=4000 frames=2" in text
    for private in "sesame", "a" * 8, ANN, BOB, "192.0.2.1", "a.b.c":
        assert private not in text


async def test_the_log_has_more_about_clients_if_the_operator_wants_it(
    caplog: pytest.LogCaptureFixture,
) -> None:
    caplog.set_level(logging.INFO, "wraft.introducer")
    headers = {"X-Forwarded-For": "192.0.2.1"}
    async with (
        introducer.serve(log_clients=True) as server,
        Client(server, additional_headers=headers) as ann,
    ):
        await ann.join(ANN)
    assert f"joined client=1 address=192.0.2.1 room=aaaaaaaa member={ANN}" in caplog.messages
    assert "a" * 64 not in caplog.text


class ShortLived(introducer.IceServers, frozen=True, kw_only=True):
    @property
    def renew_every(self) -> float | None:
        return 0.01


async def test_members_get_turn_credentials_again_and_again() -> None:
    servers = ShortLived(turn_urls=("turn:turn.example.org",), turn_secret="north")
    async with introducer.serve(ice_servers=servers) as server, Client(server) as ann:
        await ann.send(join(ANN))
        for kind in "welcome", "ice_servers", "ice_servers":
            frame = await ann.receive()
            assert frame["type"] == kind
            expiry, _, member = frame["ice_servers"][0]["username"].partition(":")
            assert member == ANN
            assert int(expiry) > time.time()
