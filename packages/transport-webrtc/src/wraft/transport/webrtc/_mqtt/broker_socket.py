"""The connection to an MQTT broker, which its owner uses like the WebSocket to an introducer."""

from __future__ import annotations

import asyncio
import logging
import secrets
import time
from collections.abc import Callable, Iterable, Sequence
from contextlib import AbstractAsyncContextManager
from typing import Protocol

import msgspec

from wraft.transport.common.cipher import Cipher, seal, unseal
from wraft.transport.common.introducer_addresses import BrokerAddress, parse_broker_address
from wraft.transport.common.signalling import Rejection
from wraft.transport.webrtc._mqtt.room import Action, BrokerRoom, Publish, RoomKeys
from wraft.transport.webrtc._signalling.frames import SocketOwner

_CLOSE_TIMEOUT = 1.0
"""Seconds for the last messages."""

_MAX_WAITING = 1000
"""Messages of the broker. Others are dropped, so that a hostile one cannot fill the memory."""
MAX_PACKET_BYTES = 262_144
"""The broker is asked not to send larger packets. Signals are smaller."""

_logger = logging.getLogger("wraft.transport.webrtc.mqtt")


class BrokerSocket:
    """A `Socket` over an MQTT connection, which opens in a background task.

    One task does everything, so messages keep their order although encryption is asynchronous.

    :param address: see `wraft/transport/common/introducer_addresses.py`
    :param on_closing: called with a task that ends when the connection is closed, after `close`
    """

    def __init__(
        self,
        address: str,
        cluster_key: str,
        owner: SocketOwner,
        platform: Platform,
        *,
        on_closing: Callable[[asyncio.Task[None]], None],
    ) -> None:
        self._address = parse_broker_address(address)
        self._keys = RoomKeys(cluster_key, self._address.prefix)
        self._owner = owner
        self._platform = platform
        self._on_closing = on_closing
        self._is_closing = False
        self._events: asyncio.Queue[str | Publish | None] = asyncio.Queue()
        """Frames of the owner, and messages of the broker. None ends the connection."""
        self._task = asyncio.get_running_loop().create_task(self._run())

    def send(self, text: str) -> None:
        self._events.put_nowait(text)

    def close(self) -> None:
        if not self._is_closing:
            self._is_closing = True
            self._events.put_nowait(None)
            self._on_closing(asyncio.get_running_loop().create_task(self._finish()))

    async def _finish(self) -> None:
        await asyncio.wait({self._task}, timeout=_CLOSE_TIMEOUT)
        self._task.cancel()
        await asyncio.wait({self._task})

    async def _run(self) -> None:
        # The broker needs the last will when we connect, and it depends on the first frame.
        self._owner.on_opened()
        try:
            join = await self._events.get()
            if isinstance(join, str):
                await self._use_broker(join)
        except BrokerRejected as error:
            self._report(msgspec.json.encode(Rejection("broker", str(error), fatal=True)).decode())
        except OSError:
            pass  # it closed, or could not be opened
        except Exception:
            # Report the end in any case: the mesh tries again only then.
            _logger.exception("the connection to the MQTT broker failed")
        if not self._is_closing:
            self._owner.on_closed()

    async def _use_broker(self, join: str) -> None:
        cipher = self._platform.make_cipher(self._keys.message_key)
        connection_name = secrets.token_hex(8)
        servers = self._address.ice_servers
        room = BrokerRoom(join, self._keys, connection_name, ice_servers=servers)
        last_will = room.last_will
        async with self._platform.connect(self._address, last_will, self._receive) as connection:
            await connection.subscribe(room.subscriptions)
            await self._execute(room.on_subscribed(time.monotonic()), connection, cipher)
            while True:
                try:
                    event = await self._next_event(room.deadline)
                except TimeoutError:
                    actions = room.tick(time.monotonic())
                else:
                    if event is None:
                        break
                    actions = await self._handle(event, room, cipher)
                    if room.deadline is not None and room.deadline <= time.monotonic():
                        actions += room.tick(time.monotonic())  # there may be no pause
                await self._execute(actions, connection, cipher)
            if self._is_closing:
                await self._execute(room.on_leaving(), connection, cipher)

    def _receive(self, message: Publish | None) -> None:
        if message is None or (
            self._events.qsize() < _MAX_WAITING and len(message.payload) <= MAX_PACKET_BYTES
        ):
            self._events.put_nowait(message)

    async def _next_event(self, deadline: float | None) -> str | Publish | None:
        delay = None if deadline is None else max(0.0, deadline - time.monotonic())
        async with asyncio.timeout(delay):
            return await self._events.get()

    async def _handle(self, event: str | Publish, room: BrokerRoom, cipher: Cipher) -> list[Action]:
        if isinstance(event, str):
            return room.on_frame(time.monotonic(), event)
        data = event.payload
        opened = await unseal(cipher, [(data, event.topic.encode())]) if data else [data]
        return [] if opened is None else room.on_message(time.monotonic(), event.topic, opened[0])

    async def _execute(
        self, actions: Iterable[Action], connection: BrokerConnection, cipher: Cipher
    ) -> None:
        for action in actions:
            if not isinstance(action, Publish):
                self._report(action.text)
            elif action.payload:
                [sealed] = await seal(cipher, [(action.payload, action.topic.encode())])
                await connection.publish(msgspec.structs.replace(action, payload=sealed))
            else:
                await connection.publish(action)

    def _report(self, frame: str) -> None:
        if not self._is_closing:
            self._owner.on_received(frame)


# ------------------------------------------------------------------------- what a platform provides


class BrokerRejected(Exception):
    """The broker cannot be used. The message is suitable for users."""


def connection_refused(reason: str) -> BrokerRejected:
    """Explain the reason that a broker gave for refusing a connection."""
    if "protocol version" in reason.lower():
        return BrokerRejected("MQTT 5 is required, but the MQTT broker does not support it.")
    return BrokerRejected(f"The MQTT broker does not admit this member. {reason}")


class BrokerConnection(Protocol):
    """An open connection to a broker."""

    async def subscribe(self, topics: Sequence[str]) -> None:
        """Subscribe to these topics, without their retained messages.

        :raises BrokerRejected: the broker does not allow it
        """

    async def publish(self, message: Publish) -> None:
        """Publish a message, after those before it."""


class Platform(Protocol):
    """A browser, or a process. Its methods raise `OSError` if the connection fails."""

    def make_cipher(self, key: bytes) -> Cipher:
        """Make a cipher.

        :raises BrokerRejected: this platform has none
        """

    def connect(
        self,
        address: BrokerAddress,
        last_will: Publish,
        receive: Callable[[Publish | None], None],
    ) -> AbstractAsyncContextManager[BrokerConnection]:
        """Connect to a broker.

        :param receive: called with each message, and with None when the connection has ended
        :raises BrokerRejected: the broker does not admit this client
        """
