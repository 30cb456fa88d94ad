"""ICE (RFC 8445): STUN and TURN servers, and the errors of TURN."""

from collections.abc import Iterable, Iterator

import msgspec

from wraft.transport.common.unstable import IceServer, ice_url_kind

# ----------------------------------------------------------------------------------- usable servers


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


# --------------------------------------------------------------------------- errors of TURN servers


TURN_ERRORS = {
    401: "Unauthorized",
    403: "Forbidden",
    438: "Stale Nonce",
    486: "Allocation Quota Reached",
    508: "Insufficient Capacity",
    701: "it cannot be reached",
}
"""The common error codes: RFC 8489, section 14.8, and RFC 8656, section 19. 701 is WebRTC's own."""
