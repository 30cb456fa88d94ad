"""Selects the STUN and TURN server for aiortc, which uses one of each and not every kind."""

from collections.abc import Iterable, Iterator, Sequence

from aiortc import RTCIceServer
from aiortc.rtcicetransport import parse_stun_turn_uri

from wraft.transport.webrtc.signalling.introducer_frames import IceServer

_PREFERENCE = {"stun": 0, "turn:udp": 0, "turn:tcp": 1, "turns:tcp": 2}
"""The kinds that aiortc can use, best first: over TCP a lost packet delays all that follow. aiortc
accepts STUN over TLS, too, but does not implement it."""

_MAX_PORT = 65_535
"""aiortc accepts higher ports, and then makes no offer."""


def select_ice_servers(servers: Sequence[IceServer]) -> list[RTCIceServer]:
    """Select at most one STUN and one TURN server.

    Of equally good ones the first wins, so the servers of this member come before those that the
    introducer names. An invalid address is skipped: one wrong line in the introducer's
    configuration must not disconnect everyone.

    Pass the result to aiortc even if it is empty. Otherwise aiortc uses a public STUN server.
    """
    found = list(_usable(servers))
    selected = []
    for scheme in "stun", "turn":
        candidates = [entry for entry in found if entry[1].startswith(scheme)]
        if candidates:
            _, uri, server = min(candidates, key=lambda entry: entry[0])
            selected.append(RTCIceServer(uri, server.username, server.credential))
    return selected


def _usable(servers: Iterable[IceServer]) -> Iterator[tuple[int, str, IceServer]]:
    for server in servers:
        for uri in [server.urls] if isinstance(server.urls, str) else server.urls:
            try:
                parsed = parse_stun_turn_uri(uri)
            except ValueError:
                continue
            kind = ":".join(filter(None, (parsed["scheme"], parsed.get("transport"))))
            if kind in _PREFERENCE and parsed["port"] <= _MAX_PORT:
                yield _PREFERENCE[kind], uri, server
