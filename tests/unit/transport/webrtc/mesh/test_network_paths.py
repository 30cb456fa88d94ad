"""The network path in a browser's statistics, of which only the relevant fields are here."""

import json
from typing import Any

import pytest

from wraft.transport.webrtc import NetworkPath
from wraft.transport.webrtc._ice import path_of

CHROMIUM = {
    "T01": {"id": "T01", "type": "transport", "selectedCandidatePairId": "CPx", "bytesSent": 9},
    "CPx": {
        "id": "CPx",
        "type": "candidate-pair",
        "localCandidateId": "L",
        "remoteCandidateId": "R",
        "nominated": True,
    },
    "CPy": {"type": "candidate-pair", "localCandidateId": "T", "remoteCandidateId": "R"},
    "L": {"type": "local-candidate", "candidateType": "host"},
    "T": {"type": "local-candidate", "candidateType": "relay"},
    "R": {"type": "remote-candidate", "candidateType": "prflx"},
}
FIREFOX = {
    "a": {
        "type": "candidate-pair",
        "selected": False,
        "localCandidateId": "h",
        "remoteCandidateId": "t",
    },
    "b": {
        "type": "candidate-pair",
        "selected": True,
        "localCandidateId": "h",
        "remoteCandidateId": "h",
    },
    "h": {"type": "local-candidate", "candidateType": "host"},
    "t": {"type": "remote-candidate", "candidateType": "relay"},
}


def path(reports: dict[str, Any], name: str = "L", **fields: Any) -> NetworkPath | None:
    """Return the path after some fields of a report have changed."""
    return path_of(json.dumps({**reports, name: {**reports.get(name, {}), **fields}}))


def test_the_selected_pair_of_the_transport_decides_in_chromium() -> None:
    assert path(CHROMIUM) is NetworkPath.DIRECT
    assert path(CHROMIUM, "T01", selectedCandidatePairId="CPy") is NetworkPath.RELAYED


def test_the_pair_that_is_marked_as_selected_decides_in_firefox() -> None:
    assert path(FIREFOX) is NetworkPath.DIRECT
    assert path(FIREFOX, "b", remoteCandidateId="t") is NetworkPath.RELAYED


@pytest.mark.parametrize(
    "reports",
    ["", "{}", "[]", '{"a": {"type": 3}}', json.dumps({it: CHROMIUM[it] for it in ("T01", "CPx")})],
)
def test_the_path_is_unknown_without_the_pair_and_its_ends(reports: str) -> None:
    assert path_of(reports) is None
