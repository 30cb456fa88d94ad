"""The steps to an introducer or an MQTT broker: from its name to a room."""

from __future__ import annotations

import asyncio
import socket
import ssl
from contextlib import suppress
from typing import Any, Final, NamedTuple
from urllib.parse import urlsplit

import msgspec
from websockets.asyncio.client import ClientConnection, connect
from websockets.exceptions import ConnectionClosed, InvalidStatus, WebSocketException

from wraft.node.doctor.finding import StepFailed
from wraft.node.member.network import explain_refusal
from wraft.transport.common import new_member_id
from wraft.transport.common.cluster_key import Durability, new_key
from wraft.transport.common.dialing import loopback_address
from wraft.transport.webrtc import IceServer
from wraft.transport.webrtc.native.transport import open_broker_socket
from wraft.transport.webrtc.signalling import (
    PROTOCOL,
    Refusal,
    ServerFrame,
    Socket,
    Welcome,
    decode,
)

# --- name, port and certificate -------------------------------------------------------------------

_CONNECT_TIMEOUT: Final = 5.0
"""Seconds for one step."""

_CERTIFICATE_ERRORS: Final = {
    9: ("is not valid yet", "Set the clock of this machine."),
    10: ("has expired", "Renew it, and let the web server load the new one."),
    18: ("is self-signed, so nothing proves whose it is", ""),
    19: ("comes from an authority that this machine does not know", ""),
    20: (
        "comes from an authority that this machine does not know, or the chain is incomplete",
        "Let the web server send the whole chain (`fullchain.pem`).",
    ),
    62: ("is for another name", "Get one for the name in the URL, or correct the URL."),
    64: ("is for another address", "Write the server's name in the URL, not its IP address."),
}
"""By the codes of OpenSSL (X509_V_ERR_...): what is wrong, and what to do."""
_GET_A_CERTIFICATE: Final = (
    "Get a certificate that browsers accept: Caddy does it by itself, certbot for nginx."
)


class Server(NamedTuple):
    """The server in a URL of an introducer."""

    host: str
    port: int
    uses_tls: bool
    loopback: str | None
    """Its address if it is this machine, whose names not every resolver knows."""


def parse_url(url: str) -> Server:
    """Return the server of a URL like wss://example.org/v1.

    :raises StepFailed: it is malformed
    """
    malformed = StepFailed("URL", f"{url} is no address of an introducer.", "Write wss://HOST/v1.")
    try:
        parts = urlsplit(url)
        uses_tls = parts.scheme == "wss"
        port = parts.port or (443 if uses_tls else 80)
    except ValueError:
        raise malformed from None
    if not parts.hostname:
        raise malformed
    return Server(parts.hostname, port, uses_tls, loopback_address(url))


def find_address(server: Server) -> str:
    """Return the server's IP address.

    :raises StepFailed: its name is unknown
    """
    if server.loopback is not None:
        return server.loopback
    try:
        found = socket.getaddrinfo(server.host, server.port, type=socket.SOCK_STREAM)
    except (OSError, UnicodeError):
        raise StepFailed(
            "name",
            f"The name {server.host} is unknown.",
            "Correct the name in the URL, or add it to the DNS. If no name works here, this "
            "machine has no network.",
        ) from None
    return str(found[0][4][0])


def open_port(server: Server) -> socket.socket:
    """Open a TCP connection.

    :raises StepFailed: the port is closed
    """
    try:
        return socket.create_connection(
            (server.loopback or server.host, server.port), _CONNECT_TIMEOUT
        )
    except ConnectionRefusedError:
        text = f"No program listens on port {server.port} of {server.host}."
        advice = (
            "Correct the port in the URL, or start the introducer, web server or MQTT broker there."
        )
    except TimeoutError:
        text = f"Port {server.port} of {server.host} does not answer."
        advice = "Start the machine, and let this TCP port through its firewall."
    except OSError as error:
        text = f"{server.host} cannot be reached: {error.strerror or error}."
        advice = "Check the network of this machine."
    raise StepFailed("port", text, advice)


def check_certificate(server: Server, connection: socket.socket) -> None:
    """Check that TLS works, and that the certificate is valid.

    :param connection: to the server; it is closed
    :raises StepFailed: it is not
    """
    context = ssl.create_default_context()
    try:
        with connection, context.wrap_socket(connection, server_hostname=server.host):
            return
    except ssl.SSLCertVerificationError as error:
        what, advice = _CERTIFICATE_ERRORS.get(
            error.verify_code, (f"is not valid: {error.verify_message}", "")
        )
        text, advice = f"The certificate {what}.", advice or _GET_A_CERTIFICATE
    except TimeoutError:
        text = f"Port {server.port} does not answer to TLS."
        advice = "Correct the port: wss:// normally uses 443."
    except OSError:
        text = f"Port {server.port} does not use TLS."
        advice = (
            "Correct the port, or write ws:// or mqtt:// if no web server with TLS is in front."
        )
    raise StepFailed("certificate", text, advice)


# --- an introducer --------------------------------------------------------------------------------

_ROOM_TIMEOUT: Final = 10.0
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
        return await connect(url, **options, compression=None, open_timeout=_ROOM_TIMEOUT)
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
        async with asyncio.timeout(_ROOM_TIMEOUT):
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


# --- an MQTT broker -------------------------------------------------------------------------------

_BROKER_TIMEOUT: Final = 15.0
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
        async with asyncio.timeout(_BROKER_TIMEOUT):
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
