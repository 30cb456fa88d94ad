"""Leaves out STUN and TURN servers that a browser does not accept.

With one malformed URL, `new RTCPeerConnection` fails. So one wrong line in the settings of an
introducer, or one dishonest member, would disconnect everyone.
"""

import re
from collections.abc import Iterable, Iterator

import msgspec

from wraft.transport.webrtc.signalling.introducer_frames import IceServer

_URL = re.compile(
    r"(stun|turn)s?:(?:[\w.-]+|\[[\da-f:.]+\])(?::(\d{1,5}))?(\?transport=(?:udp|tcp))?",
    re.ASCII | re.IGNORECASE,
)
"""RFC 7064 and RFC 7065: the kind, the port and the transport."""
_MAX_PORT = 65_535


def usable_servers(servers: Iterable[IceServer]) -> Iterator[IceServer]:
    """Yield the servers with their valid URLs, if they have any."""
    for server in servers:
        urls = [server.urls] if isinstance(server.urls, str) else server.urls
        valid = [url for url in urls if _is_usable(url, server)]
        if len(valid) == len(urls):
            yield server
        elif valid:
            yield msgspec.structs.replace(server, urls=valid)


def _is_usable(url: str, server: IceServer) -> bool:
    match = _URL.fullmatch(url)
    if match is None or not 0 < int(match[2] or "1") <= _MAX_PORT:
        return False
    if match[1].lower() == "stun":
        return match[3] is None
    return None not in {server.username, server.credential}
