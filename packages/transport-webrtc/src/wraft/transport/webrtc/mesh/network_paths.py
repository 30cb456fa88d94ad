"""Reads the network path to a peer from WebRTC's statistics.

`RTCPeerConnection.getStats` returns reports of many types ("Identifiers for WebRTC's Statistics
API", W3C). The transport's report names the candidate pair in use. In Firefox the pair is marked
as selected instead.
"""

import enum

import msgspec


class NetworkPath(enum.StrEnum):
    """How messages get to a peer."""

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

    :param reports: the connection's reports by their ids, as JSON
    """
    try:
        by_id = msgspec.json.decode(reports, type=dict[str, _Report])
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
