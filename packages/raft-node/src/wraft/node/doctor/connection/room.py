"""Steps to the introducer: a WebSocket opens, and a room can be entered."""

from __future__ import annotations

import asyncio
from contextlib import suppress
from typing import Any, Final

import msgspec
from websockets.asyncio.client import ClientConnection, connect
from websockets.exceptions import ConnectionClosed, InvalidStatus, WebSocketException

from wraft.node.doctor.connection.failure import StepFailed
from wraft.node.member.introducer_problems import explain_refusal
from wraft.transport.common import new_member_id
from wraft.transport.webrtc import IceServer
from wraft.transport.webrtc.signalling import PROTOCOL, Refusal, Welcome, decode, loopback_address

TIMEOUT: Final = 10.0
"""Seconds for each step."""

_START: Final = "Start the introducer, and let the web server pass on to its port."
_BROKER: Final = "If it is an MQTT broker, write mqtt in place of ws in the URL."
_UPGRADE: Final = (
    "Let the web server pass WebSockets on to the introducer, over HTTP/1.1 and with the headers "
    "Upgrade and Connection, as the files in deploy/ do."
)
_BY_STATUS: Final = {
    403: ("does not admit this machine", "Change the rules of the web server for this path."),
    404: (
        "has no introducer at this path",
        "Correct the path in the URL, or let the web server pass it on to the introducer.",
    ),
    429: (
        "admits no more connections from this address",
        "Try again in a minute, or raise --address-attempts of the introducer.",
    ),
    502: ("does not reach the introducer", _START),
    503: ("does not reach the introducer", _START),
    504: ("gets no response from the introducer", _START),
}
"""What the web server does, and what to do, by the status of its response."""

_OTHER_REFUSAL: Final = "Update the older program, or raise the limits (`wraft introducer --help`)."


async def open_websocket(url: str) -> ClientConnection:
    """Open a WebSocket. The caller closes it.

    :raises StepFailed: the server does not open one
    """
    host = loopback_address(url)
    options: dict[str, Any] = {} if host is None else {"host": host, "proxy": None}
    try:
        return await connect(url, **options, compression=None, open_timeout=TIMEOUT)
    except InvalidStatus as error:
        status = error.response.status_code
        what, advice = _BY_STATUS.get(status, ("does not open a WebSocket", _UPGRADE))
        text = f"The web server {what} (status {status})."
        raise StepFailed("upgrade", text, advice) from None
    except (OSError, WebSocketException):
        other = "wss" if url.startswith("ws:") else "ws"
        text = "The program that listens there opens no WebSocket."
        advice = f"Correct the port, or write {other}:// in the URL. {_UPGRADE}"
        raise StepFailed("upgrade", text, advice) from None


async def enter_room(websocket: ClientConnection, room: str) -> list[IceServer]:
    """Enter a room; return the STUN and TURN servers that the introducer names.

    :raises StepFailed: the introducer refuses, or the program there is another one
    """
    join = {
        "type": "join",
        "protocol": PROTOCOL,
        "room": room,
        "member": new_member_id(),
    }
    try:
        async with asyncio.timeout(TIMEOUT):
            with suppress(ConnectionClosed):  # after a refusal, which can still be read
                await websocket.send(msgspec.json.encode(join).decode())
            frame = decode(await websocket.recv())
    except (TimeoutError, ConnectionClosed, msgspec.DecodeError, UnicodeError):
        text = "A program opens WebSockets there, but it is no introducer."
        raise StepFailed("room", text, f"Correct the address. {_START} {_BROKER}") from None
    if isinstance(frame, Refusal):
        reason, advice = explain_refusal(frame.code, frame.message)
        text = f"The introducer refuses this machine. {reason}"
        raise StepFailed("room", text, advice or _OTHER_REFUSAL)
    return frame.ice_servers if isinstance(frame, Welcome) else []
