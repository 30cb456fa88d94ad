"""ICE (RFC 8445): STUN and TURN servers."""

from collections.abc import Iterable, Iterator

import msgspec

from wraft.transport.common.unstable import IceServer, ice_url_kind


def usable_servers(servers: Iterable[IceServer]) -> Iterator[IceServer]:
    """Yield each server that has a valid URL, with its invalid URLs removed.

    A single malformed URL makes `new RTCPeerConnection` fail, so without this filter one wrong line
    in an introducer's settings, or one dishonest member, would disconnect everyone.
    """
    for server in servers:
        urls = [server.urls] if isinstance(server.urls, str) else server.urls
        kinds = {"stun"} if None in {server.username, server.credential} else {"stun", "turn"}
        valid = [url for url in urls if ice_url_kind(url) in kinds]
        if len(valid) == len(urls):
            yield server
        elif valid:
            yield msgspec.structs.replace(server, urls=valid)
