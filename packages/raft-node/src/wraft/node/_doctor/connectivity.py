"""Checks each step of connecting to other members over WebRTC, to find the one that fails.

Each step raises `StepFailed` if it fails. Requires the `webrtc` extra.
"""

from __future__ import annotations

import asyncio
import secrets
import socket
import ssl
from collections.abc import AsyncIterator, Iterator, Sequence
from contextlib import asynccontextmanager, suppress
from typing import Any, Final, Literal, NamedTuple
from urllib.parse import urlsplit

import msgspec
from aioice import stun
from aioice.turn import TurnTransport, create_turn_endpoint
from aiortc.rtcicetransport import parse_stun_turn_uri
from websockets.asyncio.client import ClientConnection
from websockets.exceptions import ConnectionClosed, InvalidStatus, WebSocketException
from websockets.proxy import get_proxy
from websockets.uri import parse_uri

from wraft.node._doctor.finding import Finding
from wraft.node._member.network import explain_refusal
from wraft.transport.common import Durability, new_key, new_member_id
from wraft.transport.common.unstable.dialing import loopback_address
from wraft.transport.common.unstable.native import connect_websocket
from wraft.transport.common.unstable.signalling import PROTOCOL, Rejection, Welcome
from wraft.transport.webrtc import IceServer, IntroducerChanged, IntroducerState, TransportEvent
from wraft.transport.webrtc.native import NativeTransport
from wraft.transport.webrtc.unstable import (
    TURN_ERRORS,
    address_for_room,
    decode,
    is_broker_address,
    parse_broker_address,
)


class StepFailed(Exception):
    """A connection step has failed. The arguments are those of `Finding`."""

    def __init__(self, step: str, text: str, advice: str) -> None:
        super().__init__(text)
        self.finding = Finding(step, text, advice)


def check_connectivity(url: str) -> Iterator[Finding]:
    """Check each step, stopping at the first failure that the later steps depend on."""
    try:
        if is_broker_address(url):
            broker = parse_broker_address(url)
            yield from _reach_server(broker.url)
            asyncio.run(enter_room_at_broker(url))
            named = list(broker.ice_servers)
            yield Finding("broker", "It admits members.")
        else:
            yield from _reach_server(url)
            named = asyncio.run(_reach_introducer(url))
            yield Finding("upgrade", "A WebSocket opens.")
            yield Finding("room", "The introducer answers.")
        yield from _use_ice_servers(parse_ice_servers(named))
        asyncio.run(connect_two_members(url))
        yield Finding("data channel", "Two members on this machine connect to each other.")
    except StepFailed as failed:
        yield failed.finding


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


async def _reach_introducer(url: str) -> list[IceServer]:
    room = secrets.token_hex(32)
    websocket = await open_websocket(address_for_room(url, room))
    try:
        return await enter_room(websocket, room)
    finally:
        await websocket.close()


def _use_ice_servers(servers: Sequence[IceUrl]) -> Iterator[Finding]:
    for server in servers:
        try:
            if server.is_relay:
                asyncio.run(use_relay(server))
                yield Finding(server.step, f"{server.url} relays packets.")
            elif server.transport == "udp":
                yield Finding(server.step, f"{server.url} sees this machine as {ask_stun(server)}.")
        except StepFailed as failed:
            yield failed.finding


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
_GET_A_CERTIFICATE: Final = (
    "Get a certificate that browsers accept: Caddy does this automatically; with nginx, use "
    "certbot."
)


class Server(NamedTuple):
    """The server part of an introducer's URL."""

    host: str
    port: int
    uses_tls: bool
    loopback: str | None
    """The loopback address for a local name, which not every resolver can look up."""


def parse_url(url: str) -> Server:
    """Return the server of a URL like wss://example.org/v1."""
    malformed = StepFailed("URL", f"{url} is not an introducer address.", "Use wss://HOST/v1.")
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
    """Return the server's IP address."""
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
    except (OSError, WebSocketException):
        other = "wss" if url.startswith("ws:") else "ws"
        text = "The program listening there does not accept WebSockets."
        advice = f"Correct the port, or use {other}:// in the URL. {_UPGRADE}"
        raise StepFailed("upgrade", text, advice) from None


async def enter_room(websocket: ClientConnection, room: str) -> list[IceServer]:
    """Enter a room, and return the STUN and TURN servers that the introducer advertises."""
    join = {"type": "join", "protocol": PROTOCOL, "room": room, "member": new_member_id()}
    try:
        async with asyncio.timeout(_ROOM_TIMEOUT):
            with suppress(ConnectionClosed):  # after a rejection, which can still be read
                await websocket.send(msgspec.json.encode(join).decode())
            frame = decode(await websocket.recv())
    except (TimeoutError, ConnectionClosed, msgspec.DecodeError, UnicodeError):
        text = "The server accepts WebSockets, but it is not an introducer."
        raise StepFailed("room", text, f"Correct the address. {_START} {_BROKER}") from None
    if isinstance(frame, Rejection):
        reason, advice = explain_refusal(frame.code, frame.message)
        text = f"The introducer rejects this machine. {reason}"
        raise StepFailed("room", text, advice or _OTHER_REFUSAL)
    return frame.ice_servers if isinstance(frame, Welcome) else []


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
        await member.start(new_member_id(), lambda _peer, _message: None, lambda _peers: None)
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
        advice = "Put the credentials in the address: mqtts://USER:PASSWORD@HOST/mqtt."
        raise StepFailed("broker", str(status.error), advice)
    if status.state is not IntroducerState.JOINED:
        text = "The program listening there is not an MQTT broker that accepts WebSockets."
        advice = (
            "Use the port and path of its WebSocket endpoint, often 8083, 8084 or 8884 and /mqtt."
        )
        raise StepFailed("broker", text, advice)


# --- the addresses of STUN and TURN servers -------------------------------------------------------

Transport = Literal["udp", "tcp", "tls"]


class IceUrl(NamedTuple):
    """A URL of a STUN or TURN server, with the credentials."""

    url: str
    is_relay: bool
    host: str
    port: int
    transport: Transport
    username: str | None
    credential: str | None

    @property
    def step(self) -> str:
        """The name of the step that checks this server."""
        return "TURN" if self.is_relay else "STUN"

    def resolve(self) -> tuple[socket.AddressFamily, Any]:
        """Return the address for a socket."""
        try:
            found = socket.getaddrinfo(self.host, self.port, type=socket.SOCK_DGRAM)
        except (OSError, UnicodeError):
            advice = "Correct the options of the introducer, or add the name to the DNS."
            text = f"The name in {self.url} is unknown."
            raise StepFailed(self.step, text, advice) from None
        return found[0][0], found[0][4]

    def no_response(self) -> StepFailed:
        """Return the failure of a server that does not respond."""
        port = f"port {self.port} ({'UDP' if self.transport == 'udp' else 'TCP'})"
        advice = f"Make sure that it is running and that its firewall allows {port}."
        if self.transport == "udp":
            advice += (
                " If it responds from other networks, this network blocks UDP, and members here "
                "need a TURN server that also uses TLS, like turns:HOST:443?transport=tcp."
            )
        return StepFailed(self.step, f"{self.url} does not respond.", advice)


def parse_ice_servers(servers: Sequence[IceServer]) -> list[IceUrl]:
    """Parse the URLs of all servers."""
    return [
        _parse(server, url)
        for server in servers
        for url in ([server.urls] if isinstance(server.urls, str) else server.urls)
    ]


def _parse(server: IceServer, url: str) -> IceUrl:
    try:
        parts = parse_stun_turn_uri(url)
    except ValueError:
        advice = "Correct it in the options of the introducer: stun:HOST:PORT or turn:HOST:PORT."
        raise StepFailed("STUN and TURN", f"{url} is malformed.", advice) from None
    transport: Transport = parts.get("transport", "udp")
    if parts["scheme"].endswith("s"):
        transport = "tls"
    is_relay = parts["scheme"].startswith("turn")
    return IceUrl(
        url, is_relay, parts["host"], parts["port"], transport, server.username, server.credential
    )


# --- STUN tells members their public address ------------------------------------------------------

_ATTEMPTS: Final = 6
_PAUSE: Final = 1.0


def ask_stun(server: IceUrl) -> str:
    """Return the public address of this machine."""
    family, address = server.resolve()
    request = bytes(stun.Message(stun.Method.BINDING, stun.Class.REQUEST))
    with socket.socket(family, socket.SOCK_DGRAM) as client:
        client.settimeout(_PAUSE)
        for _ in range(_ATTEMPTS):
            with suppress(OSError, ValueError, KeyError):
                client.connect(address)
                client.send(request)
                response = stun.parse_message(client.recv(2048))
                return str(response.attributes["XOR-MAPPED-ADDRESS"][0])
    raise server.no_response()


# --- TURN relays between members that cannot connect directly -------------------------------------

_RELAY_TIMEOUT: Final = 6.0
"""Seconds to wait for a relayed address, and again for a packet to arrive."""
_INTERVAL: Final = 0.2

_UNAUTHORIZED: Final = 401


class _End(asyncio.DatagramProtocol):
    """One of two relayed addresses that send packets to each other."""

    def __init__(self) -> None:
        self.received = asyncio.Event()
        self.closed = asyncio.Event()

    def datagram_received(self, data: bytes, addr: Any) -> None:  # noqa: ARG002  (the base class's)
        self.received.set()

    def connection_lost(self, exc: Exception | None) -> None:  # noqa: ARG002  (the base class's)
        self.closed.set()


async def use_relay(server: IceUrl) -> None:
    """Send packets between two relayed addresses."""
    async with _relayed_address(server) as (one, first), _relayed_address(server) as (two, second):
        with suppress(TimeoutError):
            async with asyncio.timeout(_RELAY_TIMEOUT):
                while not (first.received.is_set() and second.received.is_set()):
                    # Each end receives only from addresses to which it has sent.
                    one.sendto(b"test", two.get_extra_info("sockname"))
                    two.sendto(b"test", one.get_extra_info("sockname"))
                    await asyncio.sleep(_INTERVAL)
                return
    raise StepFailed(
        "TURN",
        f"{server.url} accepts members, but relays no packets.",
        "Open its relay ports in its firewall (for coturn: UDP, 49152 to 65535). Behind a router, "
        "set its public address (external-ip). It must also relay to its own address "
        "(allowed-peer-ip).",
    )


@asynccontextmanager
async def _relayed_address(server: IceUrl) -> AsyncIterator[tuple[TurnTransport, _End]]:
    server.resolve()  # an unknown name has its own error
    try:
        async with asyncio.timeout(_RELAY_TIMEOUT):
            transport, end = await create_turn_endpoint(
                _End,
                (server.host, server.port),
                server.username,
                server.credential,
                ssl=server.transport == "tls" or None,
                transport="udp" if server.transport == "udp" else "tcp",
            )
    except stun.TransactionFailed as error:
        raise _explain(server, error.response.error_code or 0) from None
    except (OSError, stun.TransactionError):  # with TimeoutError
        raise server.no_response() from None
    try:
        yield transport, end
    finally:
        transport.close()
        with suppress(TimeoutError):
            await asyncio.wait_for(end.closed.wait(), 1)


def _explain(server: IceUrl, code: int) -> StepFailed:
    reason = TURN_ERRORS.get(code, "error")
    if code == _UNAUTHORIZED:
        advice = (
            "Give the TURN server and the introducer the same secret, and synchronize their clocks."
        )
    else:
        advice = "Check the TURN server's log and limits."
    return StepFailed("TURN", f"{server.url} refuses to relay: {reason} ({code}).", advice)


# --- a data channel -------------------------------------------------------------------------------

_CHANNEL_TIMEOUT: Final = 40.0
"""Unresponsive servers delay each member by 5 s or more, and an attempt restarts after 15 s."""


async def connect_two_members(url: str) -> None:
    """Open a data channel between two members in this process, using a throwaway key."""
    key = new_key(Durability.BROWSER)
    members = [NativeTransport(url, key) for _ in range(2)]
    connected = asyncio.Event()

    def on_peers(peers: frozenset[str]) -> None:
        if peers:
            connected.set()

    try:
        async with asyncio.timeout(_CHANNEL_TIMEOUT):
            for member in members:
                await member.start(new_member_id(), lambda _peer, _message: None, on_peers)
            await connected.wait()
    except TimeoutError:
        raise StepFailed(
            "data channel",
            "Two members on this machine cannot connect to each other.",
            "Allow UDP between all local ports in this machine's firewall. The machine also needs "
            "a network interface other than loopback.",
        ) from None
    finally:
        for member in members:
            await member.stop()
