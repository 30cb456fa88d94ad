"""ICE (RFC 8445): STUN and TURN servers, the path that was chosen, and why there is no relay."""

import enum
from collections.abc import Iterable, Iterator

import msgspec

from wraft.transport.common import JsonDecoder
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


# --------------------------------------------------------------------------------- the network path


class NetworkPath(enum.StrEnum):
    """The route that messages take to a peer."""

    DIRECT = "direct"
    RELAYED = "relayed"
    """Through a TURN server."""


class _Report(msgspec.Struct, rename="camel"):
    """The fields that matter here, of reports of all types."""

    type: str = ""
    selected_candidate_pair_id: str = ""
    selected: bool = False
    local_candidate_id: str = ""
    remote_candidate_id: str = ""
    candidate_type: str = ""


def path_of(reports: str) -> NetworkPath | None:
    """Return the path of a connection; None if the browser does not know it yet.

    `RTCPeerConnection.getStats` returns reports of many types ("Identifiers for WebRTC's Statistics
    API", W3C). The transport's report names the candidate pair in use. In Firefox the pair is
    marked as selected instead.

    :param reports: the connection's reports by their ids, as JSON
    """
    try:
        by_id = JsonDecoder(dict[str, _Report]).decode(reports)
    except msgspec.MsgspecError:
        return None  # an unusual browser; the path is for display only
    pair = _pair_in_use(by_id)
    if pair is None:
        return None
    ends = [by_id.get(pair.local_candidate_id), by_id.get(pair.remote_candidate_id)]
    kinds = {end.candidate_type for end in ends if end is not None}
    return NetworkPath.RELAYED if "relay" in kinds else NetworkPath.DIRECT if kinds else None


def _pair_in_use(by_id: dict[str, _Report]) -> _Report | None:
    for report in by_id.values():
        if report.type == "transport" and report.selected_candidate_pair_id in by_id:
            return by_id[report.selected_candidate_pair_id]
    pairs = (report for report in by_id.values() if report.type == "candidate-pair")
    return next((pair for pair in pairs if pair.selected), None)


# --------------------------------------------------------------------------- errors of TURN servers


TURN_ERRORS = {
    401: "Unauthorized",
    403: "Forbidden",
    438: "Stale Nonce",
    486: "Allocation Quota Reached",
    508: "Insufficient Capacity",
    701: "it cannot be reached",
}
"""The common error codes: RFC 8489, section 14.8, and RFC 8656, section 19. 701 is WebRTC's own.
Firefox reports the code without a text."""


def explain_turn_error(url: str, code: int, text: str) -> str:
    """Return a user-facing message for a TURN error.

    :param text: the browser's description; may be empty
    """
    reason = text.rstrip(". ") or TURN_ERRORS.get(code, "error")
    return f"The TURN server {url} provided no relay: {reason} ({code})."
