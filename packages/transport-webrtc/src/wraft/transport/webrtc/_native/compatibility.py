"""Checks that aiortc and aioice still have the internals that `corrections` relies on.

Even a patch release may rename one. A correction would then fail in the middle of a connection, or
silently stop working if it overrides a method that is no longer called.
"""

from pkgutil import resolve_name
from typing import Final

_DOWNGRADE: Final = 'pip install "aiortc==1.18.2" "aioice==0.15.2"'
"""Installs the versions that we have tested."""

_INTERNALS: Final = {
    "aiortc.rtcdtlstransport": ["SSL"],
    "aiortc.rtcicetransport": ["parse_stun_turn_uri"],
    "aiortc.rtcicetransport:RTCIceTransport": ["_connection"],
    "aiortc.rtcsctptransport": ["SCTP_RTO_MAX", "Chunk", "SackChunk"],
    "aiortc.rtcsctptransport:RTCSctpTransport": [
        "_cwnd",
        "_data_channel_flush",
        "_data_channel_send",
        "_outbound_queue",
        "_receive_sack_chunk",
        "_rto",
        "_rttvar",
        "_send_chunk",
        "_srtt",
        "_t3_expired",
        "_transmit",
        "_update_rto",
    ],
    "aioice.ice:CandidatePair": ["State", "remote_addr", "remote_candidate", "state"],
    "aioice.ice:Connection": [
        "_check_list",
        "_check_list_done",
        "_early_checks",
        "_protocols",
        "_query_consent_task",
        "_queue",
        "_remote_candidates",
        "get_component_candidates",
    ],
    "aioice.ice:StunProtocol": ["send_stun", "transactions"],
    "aioice.stun": ["parse_message"],
    "aioice.stun:Transaction": ["_Transaction__addr", "_Transaction__request"],
    "aioice.turn:TurnClientMixin": ["channel_refresh_time"],
    "aioice.turn:TurnTransport": ["_TurnTransport__inner_protocol"],
}


def check_internals() -> None:
    """Raise an `ImportError` that names the versions to install if an internal name is missing."""
    for path, names in _INTERNALS.items():
        if missing := set(names) - _attributes_of(path):
            raise ImportError(
                f"WRaft does not support the installed version of {path.partition('.')[0]}, "
                f"because {path} has no {', '.join(sorted(missing))}. "
                f"Upgrade WRaft, or run: {_DOWNGRADE}"
            )


def _attributes_of(path: str) -> set[str]:
    try:
        owner = resolve_name(path)
    except AttributeError:
        return set()
    attributes = set(dir(owner))
    # Instances need sockets or an event loop, so look at the names that the constructor uses.
    if constructor := vars(owner).get("__init__"):
        attributes.update(constructor.__code__.co_names)
    return attributes
