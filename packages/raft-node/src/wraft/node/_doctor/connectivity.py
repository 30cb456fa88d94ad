"""Checks each step of reaching an introducer or an MQTT broker, to find the one that fails.

A browser reports all of these failures alike. A site's /check page tests the steps that follow.
Each step raises `StepFailed` if it fails. Requires the `webrtc` extra.
"""

from __future__ import annotations

import asyncio
import secrets
import socket
import ssl
from collections.abc import Iterator
from contextlib import suppress
from typing import Final, NamedTuple
from urllib.parse import urlsplit

import msgspec
from websockets.asyncio.client import ClientConnection
from websockets.exceptions import ConnectionClosed, InvalidStatus, WebSocketException
from websockets.proxy import get_proxy
from websockets.uri import parse_uri

from wraft.node._doctor.finding import Finding
from wraft.node._member.network import explain_refusal
from wraft.transport.common import Durability, new_key, new_node_id
from wraft.transport.common.dialing import loopback_address
from wraft.transport.common.introducer_addresses import (
    address_for_room,
    is_broker_address,
    parse_broker_address,
)
from wraft.transport.common.native import connect_websocket
from wraft.transport.common.signalling import PROTOCOL, Rejection, decode
from wraft.transport.webrtc import IntroducerChanged, IntroducerState, TransportEvent
from wraft.transport.webrtc.native import NativeTransport


class StepFailed(Exception):
    """A connection step has failed. The arguments are those of `Finding`."""

    def __init__(self, step: str, text: str, advice: str) -> None:
        super().__init__(text)
        self.finding = Finding(step, text, advice)


def check_connectivity(url: str) -> Iterator[Finding]:
    """Check each step, stopping at the first failure."""
    try:
        if is_broker_address(url):
            yield from _reach_server(parse_broker_address(url).url)
            asyncio.run(enter_room_at_broker(url))
            yield Finding("broker", "It admits members.")
        else:
            yield from _reach_server(url)
            asyncio.run(enter_room(url))
            yield Finding("upgrade", "A WebSocket opens.")
            yield Finding("room", "The introducer answers.")
    except StepFailed as failed:
        yield failed.finding
    except ModuleNotFoundError as error:  # The message names the remedy.
        yield Finding("broker", "MQTT cannot be loaded.", str(error))


def _reach_server(url: str) -> Iterator[Finding]:
    server = parse_url(url)
    proxy = None if server.loopback else get_proxy(parse_uri(url))
    if proxy is not None:
        yield Finding("proxy", f"Connections go through the proxy {proxy}.")
        return
    yield Finding("name", f"{server.host} has the address {find_address(server)}.")
    with open_port(server) as connection:
        yield Finding("port", f"Port {server.port} is open.")
        if server.uses_tls:
            check_certificate(server, connection)
            yield Finding("certificate", "It is valid.")


# --- name, port and certificate -------------------------------------------------------------------

_CONNECT_TIMEOUT: Final = 5.0

_CERTIFICATE_ERRORS: Final = {
    9: ("is not valid yet", "Set the clock of this machine."),
    10: ("has expired", "Renew it, and reload the web server."),
    18: ("is self-signed, so it cannot be verified", ""),
    19: ("comes from an authority that this machine does not know", ""),
    20: (
        "comes from an authority that this machine does not know, or the chain is incomplete",
        "Configure the web server to send the full chain (`fullchain.pem`).",
    ),
    62: ("is for another name", "Get one for the name in the URL, or correct the URL."),
    64: ("is for another address", "Use the server's name in the URL, not its IP address."),
}
"""The error and the advice for each OpenSSL code (X509_V_ERR_...)."""
_GET_A_CERTIFICATE: Final = "Get a certificate that browsers accept: Caddy does this automatically."


class Server(NamedTuple):
    """The server part of an introducer's URL."""

    host: str
    port: int
    uses_tls: bool
    loopback: str | None
    """The loopback address for a local name, which not every resolver can look up."""


def parse_url(url: str) -> Server:
    """Return the server of a valid URL like wss://example.org/v1."""
    parts = urlsplit(url)
    uses_tls = parts.scheme == "wss"
    port = parts.port or (443 if uses_tls else 80)
    return Server(parts.hostname or "", port, uses_tls, loopback_address(url))


def find_address(server: Server) -> str:
    """Return the server's IP address."""
    if server.loopback is not None:
        return server.loopback
    try:
        found = socket.getaddrinfo(server.host, server.port, type=socket.SOCK_STREAM)
    except OSError, UnicodeError:
        raise StepFailed(
            "name",
            f"The name {server.host} is unknown.",
            "Correct the name in the URL, or add it to the DNS. If no name works here, this "
            "machine has no network.",
        ) from None
    return str(found[0][4][0])


def open_port(server: Server) -> socket.socket:
    """Open a TCP connection."""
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
        advice = "Make sure that the machine is running and that its firewall allows this TCP port."
    except OSError as error:
        text = f"{server.host} cannot be reached: {error.strerror or error}."
        advice = "Check the network of this machine."
    raise StepFailed("port", text, advice)


def check_certificate(server: Server, connection: socket.socket) -> None:
    """Check that TLS works and the certificate is valid. This closes `connection`."""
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
        text = f"Port {server.port} does not respond to a TLS handshake."
        advice = "Correct the port: wss:// normally uses 443."
    except OSError:
        text = f"Port {server.port} does not use TLS."
        advice = (
            "Correct the port, or use ws:// or mqtt:// if the server is not behind a TLS proxy."
        )
    raise StepFailed("certificate", text, advice)


# --- an introducer --------------------------------------------------------------------------------

_ROOM_TIMEOUT: Final = 10.0

_START: Final = "Start the introducer, and configure the web server to proxy to its port."
_BROKER: Final = "If it is an MQTT broker, use mqtt instead of ws in the URL."
_UPGRADE: Final = (
    "Configure the web server to proxy WebSockets to the introducer, using HTTP/1.1 and the "
    "Upgrade and Connection headers, as the files in deploy/ do."
)
_BY_STATUS: Final = {
    403: ("denies access to this machine", "Change the rules of the web server for this path."),
    404: (
        "has no introducer at this path",
        "Correct the path in the URL, or configure the web server to proxy it to the introducer.",
    ),
    429: (
        "accepts no more connections from this address",
        "Try again in a minute, or raise --address-attempts of the introducer.",
    ),
    502: ("cannot reach the introducer", _START),
    503: ("cannot reach the introducer", _START),
    504: ("gets no response from the introducer", _START),
}
"""The error and the advice for each HTTP status."""

_OTHER_REFUSAL: Final = "Update the older program, or raise the limits (`wraft introducer --help`)."


async def open_websocket(url: str) -> ClientConnection:
    """Open a WebSocket. The caller closes it."""
    try:
        return await connect_websocket(url, open_timeout=_ROOM_TIMEOUT)
    except InvalidStatus as error:
        status = error.response.status_code
        what, advice = _BY_STATUS.get(status, ("does not open a WebSocket", _UPGRADE))
        text = f"The web server {what} (status {status})."
        raise StepFailed("upgrade", text, advice) from None
    except OSError, WebSocketException:
        other = "wss" if url.startswith("ws:") else "ws"
        text = "The program listening there does not accept WebSockets."
        advice = f"Correct the port, or use {other}:// in the URL. {_UPGRADE}"
        raise StepFailed("upgrade", text, advice) from None


async def enter_room(url: str) -> None:
    """Enter a new room, as a member does."""
    room = secrets.token_hex(32)
    join = {"type": "join", "protocol": PROTOCOL, "room": room, "member": new_node_id()}
    websocket = await open_websocket(address_for_room(url, room))
    try:
        async with websocket, asyncio.timeout(_ROOM_TIMEOUT):
            with suppress(ConnectionClosed):  # after a rejection, which can still be read
                await websocket.send(msgspec.json.encode(join).decode())
            frame = decode(await websocket.recv())
    except TimeoutError, ConnectionClosed, msgspec.DecodeError, UnicodeError:
        text = "The server accepts WebSockets, but it is not an introducer."
        raise StepFailed("room", text, f"Correct the address. {_START} {_BROKER}") from None
    if isinstance(frame, Rejection):
        reason, advice = explain_refusal(frame.code, frame.message)
        text = f"The introducer rejects this machine. {reason}"
        raise StepFailed("room", text, advice or _OTHER_REFUSAL)


# --- an MQTT broker -------------------------------------------------------------------------------

_BROKER_TIMEOUT: Final = 9.0
"""Less than the transport's own 10 s timeout, which would be reported as a closed connection."""


async def enter_room_at_broker(address: str) -> None:
    """Enter a new room, as a member does."""
    changes: asyncio.Queue[IntroducerChanged] = asyncio.Queue()

    def on_event(event: TransportEvent) -> None:
        if isinstance(event, IntroducerChanged):
            changes.put_nowait(event)

    member = NativeTransport(address, new_key(Durability.DISK), on_event=on_event)
    try:
        await member.start(new_node_id(), lambda _peer, _message: None, lambda _peers: None)
        async with asyncio.timeout(_BROKER_TIMEOUT):
            status = await changes.get()
    except TimeoutError:
        text = "The MQTT broker accepts this machine, but delivers no messages to it."
        advice = (
            "Allow its user to subscribe and publish to all topics, or to those under `?prefix=`."
        )
        raise StepFailed("broker", text, advice) from None
    finally:
        await member.stop()
    if status.state is IntroducerState.REFUSED:
        advice = "Use an MQTT 5 broker, with any credentials as mqtts://USER:PASSWORD@HOST/mqtt."
        raise StepFailed("broker", str(status.error), advice)
    if status.state is not IntroducerState.JOINED:
        text = "The program listening there is not an MQTT broker with MQTT 5 and WebSockets."
        advice = (
            "Use the port and path of its WebSocket endpoint, often 8083, 8084 or 8884 and /mqtt."
        )
        raise StepFailed("broker", text, advice)
