"""The MQTT client of processes, with a real broker."""

from __future__ import annotations

import asyncio
import gc
import os
import signal
from contextlib import closing, suppress
from pathlib import Path
from typing import Any

import aiomqtt
import pytest
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties
from websockets.asyncio.server import ServerConnection, serve
from websockets.exceptions import ConnectionClosed
from websockets.typing import Subprotocol

from tests.conformance.introducer_sockets import KEY, ONE, TIMEOUT, Client
from tests.waiting import eventually
from tools.harness.certificates import self_signed
from tools.harness.mosquitto import Mosquitto
from wraft.transport.common.cipher import seal, unseal
from wraft.transport.common.introducer_addresses import parse_broker_address
from wraft.transport.common.native import NativeCipher
from wraft.transport.webrtc._mqtt.broker_socket import BrokerSocket
from wraft.transport.webrtc._mqtt.room import Publish, RoomKeys
from wraft.transport.webrtc._native.mqtt import NativePlatform

pytestmark = pytest.mark.real_clock


class Member(Client):
    """A member that joins as soon as it can."""

    def __init__(self, url: str) -> None:
        super().__init__()
        self.closing: list[asyncio.Task[None]] = []
        self.socket = BrokerSocket(url, KEY, self, NativePlatform(), on_closing=self.closing.append)

    def on_opened(self) -> None:
        super().on_opened()
        self.send("join", member=ONE)

    async def close(self) -> None:
        self.socket.close()
        async with asyncio.timeout(TIMEOUT):
            await asyncio.gather(*self.closing)


async def test_a_broker_with_tls_and_users(
    broker: Mosquitto, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    files = self_signed(tmp_path, "localhost")
    monkeypatch.setenv("SSL_CERT_FILE", str(files.certificate))
    secure = Mosquitto(tmp_path, f"certfile {files.certificate}", f"keyfile {files.key}")
    secure.start()
    member = Member(f"mqtts://user:password@localhost:{secure.port}/mqtt")
    assert (await member.next("welcome", "refused"))["type"] == "welcome"
    await member.close()
    secure.kill()


async def test_a_broker_that_allows_only_some_topics(broker: Mosquitto, tmp_path: Path) -> None:
    (tmp_path / "topics").write_text("topic readwrite team/#\n")
    strict = Mosquitto(tmp_path, f"acl_file {tmp_path / 'topics'}")
    strict.start()
    member, other = Member(f"{strict.url}?prefix=team/"), Member(strict.url)
    await member.next("welcome")
    assert other.frames.empty()
    await member.close()
    await other.close()
    strict.kill()


@pytest.mark.parametrize("count, size", [(1, 600_000), (2000, 10)])
async def test_what_a_stranger_left_in_the_room_never_reaches_a_member(
    broker: Mosquitto, count: int, size: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Downloading it would delay every member that joins, long after the attack."""
    topics: set[str] = set()
    receive = BrokerSocket._receive

    def record(socket: BrokerSocket, message: Publish | None) -> None:
        if message is not None:
            topics.add(message.topic)
        receive(socket, message)

    monkeypatch.setattr(BrokerSocket, "_receive", record)
    keys = RoomKeys(KEY)
    async with aiomqtt.Client("127.0.0.1", broker.port, transport="websockets") as stranger:
        for left in reversed(range(count)):
            topic = keys.all_presences.replace("+", str(left))
            await stranger.publish(topic, bytes(size), qos=0 if left else 1, retain=True)
        member = Member(broker.url)
        try:
            await member.next("welcome")
            # The broker also withholds an oversized message that is published now.
            await stranger.publish(keys.presence("stranger"), bytes(300_000), qos=1)
            member.send("ping")
            await member.next("pong")
        finally:
            await member.close()
    assert topics == {keys.presence(ONE), keys.inbox(ONE)}


async def test_the_properties_of_a_strangers_message_are_never_parsed(
    broker: Mosquitto, monkeypatch: pytest.MonkeyPatch
) -> None:
    """paho-mqtt takes quadratic time for them, so one message would stall a member for seconds."""
    counts: list[int] = []
    payloads: list[bytes] = []
    unpack = Properties.unpack

    def record(properties: Any, buffer: bytes) -> object:
        result = unpack(properties, buffer)  # type: ignore[no-untyped-call]  # paho has no types here
        counts.append(len(getattr(properties, "UserProperty", ())))
        return result

    properties = Properties(PacketTypes.PUBLISH)  # type: ignore[no-untyped-call]  # paho has no types here
    properties.UserProperty = [("", "")] * 2000
    monkeypatch.setattr(Properties, "unpack", record)
    keys, version = RoomKeys(KEY), aiomqtt.ProtocolVersion.V5
    address, will = parse_broker_address(broker.url), Publish("will", b"")
    async with (
        NativePlatform().connect(
            address, will, lambda message: payloads.append(message.payload if message else b"")
        ) as member,
        aiomqtt.Client("127.0.0.1", broker.port, transport="websockets", protocol=version) as other,
    ):
        await member.subscribe([keys.all_presences])
        await other.publish(keys.presence("stranger"), b"junk", qos=1, properties=properties)
        await eventually(lambda: payloads)
        assert payloads == [b"junk"]
    assert not any(counts)


CONNACK = b"\x20\x03\0\0\0"
EXCESSIVE = {
    "properties": b"\x20\x84\x28\0\0\x80\x28" + b"\x26\0\0\0\0" * 1024,
    "a large packet": b"\x30\x80\x80\x40\0\1t" + bytes(2**20 - 3) + CONNACK,
    "a large frame": (b"\x30\x80\x80\x08\0\1t" + bytes(2**17 - 3)) * 8 + CONNACK,
    "tiny packets": b"\xd0\0" * 200_000 + CONNACK,
}
"""Each accepts the connection, if the member reads all of it."""


@pytest.mark.parametrize("kind", EXCESSIVE)
async def test_a_frame_that_would_stall_the_process_ends_the_connection(kind: str) -> None:
    async def accept(connection: ServerConnection) -> None:
        await connection.recv()
        with suppress(ConnectionClosed):
            await connection.send(EXCESSIVE[kind])
            received.append(await connection.recv())

    received: list[object] = []
    async with serve(accept, "127.0.0.1", 0, subprotocols=[Subprotocol("mqtt")]) as server:
        member = Member(f"mqtt://127.0.0.1:{next(iter(server.sockets)).getsockname()[1]}")
        try:
            await eventually(lambda: member.closed.is_set() or received)
        finally:
            await member.close()
    assert not received


async def test_an_abandoned_handshake_with_a_slow_broker_does_not_hold_its_thread() -> None:
    began, ended = asyncio.Event(), asyncio.Event()

    async def drip(_: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        began.set()
        with closing(writer), suppress(ConnectionError):
            while True:
                writer.write(b"x")
                await writer.drain()
                await asyncio.sleep(0.05)
        ended.set()

    async with await asyncio.start_server(drip, "127.0.0.1", 0) as server:
        member = Member(f"mqtt://127.0.0.1:{server.sockets[0].getsockname()[1]}")
        await eventually(began.is_set)
        await member.close()
        await eventually(ended.is_set)


async def test_a_broker_without_mqtt_5_is_refused() -> None:
    async def refuse(connection: ServerConnection) -> None:
        await connection.recv()
        await connection.send(b"\x20\x02\x00\x01")  # CONNACK of 3.1.1: unacceptable version

    async with serve(refuse, "127.0.0.1", 0, subprotocols=[Subprotocol("mqtt")]) as server:
        member = Member(f"mqtt://127.0.0.1:{next(iter(server.sockets)).getsockname()[1]}")
        try:
            assert "MQTT 5 is required" in (await member.next("refused"))["message"]
        finally:
            await member.close()


async def test_a_broker_that_is_killed_is_reported(broker: Mosquitto) -> None:
    member = Member(broker.url)
    await member.next("welcome")
    broker.kill()
    async with asyncio.timeout(TIMEOUT):
        await member.closed.wait()
    await member.close()


async def test_close_does_not_wait_for_a_silent_broker(broker: Mosquitto) -> None:
    member = Member(broker.url)
    await member.next("welcome")
    os.kill(broker.pid, signal.SIGSTOP)
    await member.close()
    # A socket or task that is left behind fails the test as a warning.


@pytest.mark.parametrize("scheme", ["mqtt", "mqtts"])
async def test_a_failed_handshake_leaves_no_socket_open(scheme: str) -> None:
    async with await asyncio.start_server(lambda _, it: it.close(), "127.0.0.1", 0) as server:
        member = Member(f"{scheme}://127.0.0.1:{server.sockets[0].getsockname()[1]}")
        async with asyncio.timeout(TIMEOUT):
            await member.closed.wait()
        await member.close()
    gc.collect()  # An open socket fails the test as a warning.


async def test_a_member_can_be_closed_while_it_connects(broker: Mosquitto) -> None:
    os.kill(broker.pid, signal.SIGSTOP)
    member = Member(broker.url)
    await member.opened.wait()
    await member.close()
    assert member.frames.empty()


async def test_only_what_was_encrypted_for_this_context_is_decrypted() -> None:
    cipher = NativeCipher(bytes(32))
    [sealed] = await seal(cipher, [(b"text", b"topic")])
    assert await unseal(cipher, [(sealed, b"topic")]) == [b"text"]
    assert await unseal(cipher, [(sealed, b"other")]) is None
    assert await unseal(NativeCipher(bytes(31) + b"1"), [(sealed, b"topic")]) is None
    for wrong in b"", b"short", bytes(len(sealed)), sealed[:-1]:
        assert await unseal(cipher, [(wrong, b"topic")]) is None
