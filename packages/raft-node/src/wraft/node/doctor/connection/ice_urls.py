"""The addresses of STUN and TURN servers."""

from __future__ import annotations

import socket
from collections.abc import Sequence
from typing import Any, Literal, NamedTuple

from aiortc.rtcicetransport import parse_stun_turn_uri

from wraft.node.doctor.connection.failure import StepFailed
from wraft.transport.webrtc import IceServer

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
