"""Removes from a peer's SDP and candidates what aiortc cannot use.

A browser hides its addresses behind mDNS names that end in `.local`. aiortc would look each of them
up for a second, mostly in vain, while everything else waits. They are not needed: the browser knows
the addresses of this process, and its first packet shows its own (a peer-reflexive candidate, RFC
8445, section 7.3.1.3).
"""

from aiortc.rtcicetransport import RTCIceCandidate
from aiortc.sdp import candidate_from_sdp

from wraft.transport.webrtc.signalling.signal_bodies import Candidate

_ADDRESS_FIELD = 4
"""The place of the address in a candidate line."""


def clean_description(sdp: str) -> str:
    """Return a peer's SDP without the candidates that have mDNS names.

    :raises ValueError: it describes anything but one data channel.
    """
    lines = sdp.splitlines()
    media = [line for line in lines if line.startswith("m=")]
    if len(media) != 1 or not media[0].startswith("m=application "):
        raise ValueError("the SDP must describe one data channel and nothing else")
    cleaned = [line for line in lines if not (line.startswith("a=candidate:") and _is_mdns(line))]
    if len(cleaned) < len(lines):
        # If no candidate is left, aiortc would give up before the peer's first packet arrives.
        cleaned = [line for line in cleaned if line != "a=end-of-candidates"]
    return "\r\n".join(cleaned) + "\r\n"


def read_candidate(candidate: Candidate) -> RTCIceCandidate | None:
    """Convert a candidate for aiortc; None if it has an mDNS name.

    :raises ValueError: it is malformed.
    """
    line = candidate.candidate.removeprefix("a=")
    if _is_mdns(line):
        return None
    try:
        read = candidate_from_sdp(line.removeprefix("candidate:"))
    except AssertionError as error:
        raise ValueError("the candidate is too short") from error
    read.sdpMid = candidate.sdp_mid
    # The SDP has one section only, and not every peer sends its index.
    read.sdpMLineIndex = 0 if candidate.sdp_m_line_index is None else candidate.sdp_m_line_index
    return read


def _is_mdns(line: str) -> bool:
    fields = line.split()
    return len(fields) > _ADDRESS_FIELD and fields[_ADDRESS_FIELD].lower().endswith(".local")
