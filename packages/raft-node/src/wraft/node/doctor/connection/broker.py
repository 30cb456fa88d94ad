"""The step to an MQTT broker: it admits a member to a room."""

from __future__ import annotations

import asyncio
from typing import Final

import msgspec

from wraft.node.doctor.connection.failure import StepFailed
from wraft.transport.common import new_member_id
from wraft.transport.common.cluster_key import Durability, new_key
from wraft.transport.webrtc import IceServer
from wraft.transport.webrtc.native.transport import open_broker_socket
from wraft.transport.webrtc.signalling import Refusal, ServerFrame, Socket, Welcome, decode

TIMEOUT: Final = 15.0
"""Seconds for the whole step."""


async def enter_room_at_broker(address: str) -> list[IceServer]:
    """Enter a new room; return the STUN servers in the address.

    :raises StepFailed: the broker does not admit a member
    """
    visitor = _Visitor()
    closing: list[asyncio.Task[None]] = []
    key = new_key(Durability.DISK)
    visitor.socket = open_broker_socket(address, key, visitor, on_closing=closing.append)
    try:
        async with asyncio.timeout(TIMEOUT):
            frame = await visitor.answer
    except TimeoutError:
        text = "The MQTT broker admits this machine, but brings it no messages."
        advice = "Let its user subscribe and publish to all topics, or to those of `?prefix=`."
        raise StepFailed("broker", text, advice) from None
    finally:
        visitor.socket.close()
        await asyncio.gather(*closing)
    if isinstance(frame, Refusal):
        advice = "Write the user into the address: mqtts://USER:PASSWORD@HOST/mqtt."
        raise StepFailed("broker", frame.message, advice)
    if not isinstance(frame, Welcome):
        text = "The program that listens there is no MQTT broker that accepts WebSockets."
        advice = "Write the port and path of its WebSocket, often 8083, 8084 or 8884 and /mqtt."
        raise StepFailed("broker", text, advice)
    return frame.ice_servers


class _Visitor:
    """The owner of the socket. `answer` is its first frame, or None if it closed."""

    def __init__(self) -> None:
        self.socket: Socket
        self.answer: asyncio.Future[ServerFrame | None] = asyncio.Future()

    def on_opened(self) -> None:
        join = {"type": "join", "member": new_member_id()}
        self.socket.send(msgspec.json.encode(join).decode())

    def on_received(self, text: str) -> None:
        self._take(decode(text))

    def on_closed(self) -> None:
        self._take(None)

    def _take(self, frame: ServerFrame | None) -> None:
        if not self.answer.done():
            self.answer.set_result(frame)
