"""MQTT in a process without a browser: aiomqtt, and AES-GCM of `cryptography`."""

from __future__ import annotations

import asyncio
import logging
import socket
import time
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import asynccontextmanager, suppress
from functools import partial
from typing import Any

import aiomqtt
from aiomqtt.exceptions import MqttConnectError
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties, VariableByteIntegers
from paho.mqtt.subscribeoptions import SubscribeOptions

from wraft.transport.common.dialing import loopback_address
from wraft.transport.common.introducer_addresses import BrokerAddress
from wraft.transport.common.native import NativeCipher
from wraft.transport.common.time_share import LeakyBucket
from wraft.transport.webrtc._mqtt.broker_socket import (
    MAX_PACKET_BYTES,
    BrokerRejected,
    connection_refused,
)
from wraft.transport.webrtc._mqtt.room import Publish

_KEEP_ALIVE = 20
"""Seconds between two pings. After one and a half of them the broker publishes the last will."""
_TIMEOUT = 5.0
"""Seconds for each answer of the broker."""
_MAX_WAITING = 1000
"""Messages of the broker that are not read yet. The library drops others."""
_READS_PER_SECOND = 4096
"""A packet takes three or four."""
_READ_BURST = 2.0
_FAILED = 128
"""From this code on, a subscription was refused."""

# The library warns of each message that it drops, and a hostile broker can send any number.
_logger = logging.getLogger("wraft.transport.webrtc.aiomqtt")
_logger.setLevel(logging.ERROR)


class _BrokerConnection:
    def __init__(self, client: aiomqtt.Client) -> None:
        self._client = client

    async def subscribe(self, topics: Sequence[str]) -> None:
        options = SubscribeOptions(retainHandling=SubscribeOptions.RETAIN_DO_NOT_SEND)
        codes = await self._client.subscribe([(topic, options) for topic in topics])
        if any(getattr(code, "value", code) >= _FAILED for code in codes):
            raise BrokerRejected("The MQTT broker does not allow this user to subscribe to topics.")

    async def publish(self, message: Publish) -> None:
        await self._client.publish(message.topic, message.payload)


class NativePlatform:
    """The MQTT `Platform` for this environment."""

    def make_cipher(self, key: bytes) -> NativeCipher:
        return NativeCipher(key)

    @asynccontextmanager
    async def connect(
        self,
        address: BrokerAddress,
        last_will: Publish,
        receive: Callable[[Publish | None], None],
    ) -> AsyncIterator[_BrokerConnection]:
        # A certificate is for a name.
        loopback = None if address.uses_tls else loopback_address(address.url)
        properties = Properties(PacketTypes.CONNECT)  # type: ignore[no-untyped-call]  # paho has no types here
        properties.MaximumPacketSize = MAX_PACKET_BYTES
        client = aiomqtt.Client(
            loopback or address.host,
            address.port,
            protocol=aiomqtt.ProtocolVersion.V5,
            properties=properties,
            username=address.user,
            password=address.password,
            will=aiomqtt.Will(last_will.topic, last_will.payload),
            keepalive=_KEEP_ALIVE,
            max_queued_incoming_messages=_MAX_WAITING,
            logger=_logger,
            timeout=_TIMEOUT,
            transport="websockets",
            websocket_path=address.path,
            tls_params=aiomqtt.TLSParameters() if address.uses_tls else None,
        )
        paho: Any = client._client
        handshake = _Handshake(paho)
        paho._sock_recv = partial(_receive, paho, LeakyBucket())
        paho._packet_handle = partial(_handle_packet, paho)
        opening = asyncio.create_task(client.__aenter__())
        try:
            # A thread opens the connection, and cannot be cancelled.
            await asyncio.shield(opening)
            reader = asyncio.create_task(_read(client, receive))
            try:
                yield _BrokerConnection(client)
                await client.__aexit__(None, None, None)
            finally:
                reader.cancel()
                await asyncio.wait({reader})
        except MqttConnectError as error:
            raise connection_refused(f"Connection refused: {error.rc}") from error
        except aiomqtt.MqttError as error:
            raise ConnectionError(str(error)) from error
        finally:
            if not opening.done():
                handshake.abort()
                opening.add_done_callback(_ignore_error)
            # aiomqtt leaves the socket open if it was cancelled, or the broker is silent.
            opening.add_done_callback(lambda _: paho._sock_close())


class _Handshake:
    """Tracks the sockets that paho-mqtt opens in a thread of asyncio's default executor.

    paho leaves a socket on which TLS or the WebSocket fails to the garbage collector. Its timeout
    applies to each byte, so a slow broker could hold all threads, which name lookups need too.
    """

    def __init__(self, paho: Any) -> None:
        self._sockets: list[socket.socket] = []
        self._is_aborted = False
        paho._create_socket = partial(self._run, paho, paho._create_socket)
        paho._create_socket_connection = partial(self._note, paho._create_socket_connection)

    def abort(self) -> None:
        """Make the thread's current or next read fail."""
        self._is_aborted = True
        for opened in self._sockets:
            with suppress(OSError):  # `SSLSocket.shutdown` would take its state from the thread.
                socket.socket.shutdown(opened, socket.SHUT_RDWR)

    def _note(self, make: Callable[..., Any], *arguments: object, **options: object) -> object:
        made = make(*arguments, **options)
        self._sockets.append(made)
        if self._is_aborted:
            self.abort()
        return made

    def _run(self, paho: Any, create_socket: Callable[[], object]) -> object:
        if (context := paho._ssl_context) is not None:  # aiomqtt makes it only now.
            context.wrap_socket = partial(self._note, context.wrap_socket)
        try:
            return create_socket()
        except BaseException:
            for opened in self._sockets:
                opened.close()
            raise


def _receive(paho: Any, reads: LeakyBucket, size: int) -> Any:
    """For each read, even of one byte, paho-mqtt copies what it has of the WebSocket frame."""
    is_flooded = reads.add(time.monotonic(), 1 / _READS_PER_SECOND) > _READ_BURST
    if is_flooded or paho._sock._payload_head + size > 2 * MAX_PACKET_BYTES:
        raise ConnectionError("the broker sends too much")
    return type(paho)._sock_recv(paho, size)


def _handle_packet(paho: Any) -> Any:
    """paho-mqtt takes quadratic time for properties, which anyone can add to a message."""
    packet = paho._in_packet["packet"]
    if paho._in_packet["command"] in (0x30, 0x31):  # PUBLISH with QoS 0: topic, properties, payload
        start = 2 + int.from_bytes(packet[:2])
        sizes = VariableByteIntegers.decode(packet[start : start + 4])  # type: ignore[no-untyped-call]  # paho has no types here
        packet[start : start + sum(sizes)] = b"\0"
    elif len(packet) > 4096:
        raise ConnectionError("the broker has sent an oversized packet")
    return type(paho)._packet_handle(paho)


async def _read(client: aiomqtt.Client, receive: Callable[[Publish | None], None]) -> None:
    try:
        async for message in client.messages:
            receive(Publish(str(message.topic), bytes(message.payload)))
    except aiomqtt.MqttError:
        receive(None)


def _ignore_error(future: asyncio.Future[Any]) -> None:
    """Retrieve the exception of an abandoned future, so that asyncio does not log it."""
    if not future.cancelled():
        future.exception()
