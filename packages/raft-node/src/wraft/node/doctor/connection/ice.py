"""The steps to STUN and TURN servers."""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Sequence
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from typing import TYPE_CHECKING, Any, Final, Literal, NamedTuple

from aioice import stun
from aioice.turn import TurnTransport, create_turn_endpoint
from aiortc.rtcicetransport import parse_stun_turn_uri

from wraft.node.doctor.finding import StepFailed
from wraft.transport.webrtc import TURN_ERRORS, IceServer

if TYPE_CHECKING:
    from collections.abc import AsyncIterator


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
        """The name of the step to this server."""
        return "TURN" if self.is_relay else "STUN"

    def resolve(self) -> tuple[socket.AddressFamily, Any]:
        """Return the address for a socket.

        :raises StepFailed: the name is unknown
        """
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
        advice = f"Start it, and let {port} through its firewall."
        if self.transport == "udp":
            advice += (
                " If it responds in other networks, this one blocks UDP. Then members here need a "
                "TURN server that also uses TLS, like turns:HOST:443?transport=tcp."
            )
        return StepFailed(self.step, f"{self.url} does not respond.", advice)


def parse_ice_servers(servers: Sequence[IceServer]) -> list[IceUrl]:
    """Return all URLs.

    :raises StepFailed: one is malformed
    """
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
"""Seconds between two attempts."""


def ask_stun(server: IceUrl) -> str:
    """Return the public address of this machine.

    :raises StepFailed: the server does not respond
    """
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

_TIMEOUT: Final = 6.0
"""Seconds until the server gives a relayed address, and again until a packet arrives."""
_INTERVAL: Final = 0.2
"""Seconds between two packets."""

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
    """Send packets between two relayed addresses.

    :raises StepFailed: the server gives no relayed address, or no packet arrives
    """
    async with AsyncExitStack() as stack:
        one, first = await stack.enter_async_context(_relayed_address(server))
        two, second = await stack.enter_async_context(_relayed_address(server))
        with suppress(TimeoutError):
            async with asyncio.timeout(_TIMEOUT):
                while not (first.received.is_set() and second.received.is_set()):
                    # Each end receives only from addresses to which it has sent.
                    one.sendto(b"test", two.get_extra_info("sockname"))
                    two.sendto(b"test", one.get_extra_info("sockname"))
                    await asyncio.sleep(_INTERVAL)
                return
    raise StepFailed(
        "TURN",
        f"{server.url} accepts members, but relays no packets.",
        "Let its relay ports through its firewall (for coturn: UDP, 49152 to 65535). Behind a "
        "router, set its public address (external-ip). It must also relay to its own address "
        "(allowed-peer-ip).",
    )


@asynccontextmanager
async def _relayed_address(server: IceUrl) -> AsyncIterator[tuple[TurnTransport, _End]]:
    server.resolve()  # an unknown name has its own error
    try:
        async with asyncio.timeout(_TIMEOUT):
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
            "Give the TURN server and the introducer the same secret, and set the clocks of both."
        )
    else:
        advice = "See the log of the TURN server, and its limits."
    return StepFailed("TURN", f"{server.url} refuses to relay: {reason} ({code}).", advice)
