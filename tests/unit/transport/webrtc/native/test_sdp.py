"""SDP and candidates without mDNS names."""

import pytest

from wraft.transport.webrtc._native.connection import clean_description, read_candidate
from wraft.transport.webrtc._signalling.signals import Candidate

HEAD = ["v=0", "o=- 1 2 IN IP4 127.0.0.1", "s=-", "t=0 0"]
SECTION = ["m=application 9 UDP/DTLS/SCTP webrtc-datachannel", "a=mid:0"]
ADDRESS = "candidate:1 1 udp 2113937151 192.0.2.7 50000 typ host"
MDNS = "candidate:2 1 udp 2113937151 5e0f42e1-8b2f-4c5e.LOCAL 50001 typ host"
END = "a=end-of-candidates"


def sdp(*lines: str) -> str:
    return "\r\n".join([*HEAD, *SECTION, *lines, ""])


@pytest.mark.parametrize(
    "lines,cleaned",
    [
        ([f"a={ADDRESS}", END], [f"a={ADDRESS}", END]),
        ([f"a={MDNS}", f"a={ADDRESS}", END], [f"a={ADDRESS}"]),
        ([f"a={MDNS}", END], []),
    ],
)
def test_candidates_with_mdns_names_are_removed(lines: list[str], cleaned: list[str]) -> None:
    assert clean_description(sdp(*lines)) == sdp(*cleaned)


@pytest.mark.parametrize(
    "text", ["", "\r\n".join(HEAD), "m=audio 9 UDP/TLS/RTP/SAVPF 111", sdp(*SECTION)]
)
def test_an_sdp_of_anything_but_one_data_channel_is_rejected(text: str) -> None:
    with pytest.raises(ValueError, match="must describe one data channel"):
        clean_description(text)


@pytest.mark.parametrize("line", [ADDRESS, f"a={ADDRESS}", ADDRESS.removeprefix("candidate:")])
@pytest.mark.parametrize("mid,index", [("0", 0), (None, None)])
def test_a_candidate_is_read(line: str, mid: str | None, index: int | None) -> None:
    read = read_candidate(Candidate("x-1", line, mid, index))
    assert read is not None
    assert (read.ip, read.port, read.protocol, read.type) == ("192.0.2.7", 50000, "udp", "host")
    assert (read.sdpMid, read.sdpMLineIndex) == (mid, 0)


def test_a_candidate_with_an_mdns_name_is_skipped() -> None:
    assert read_candidate(Candidate("x-1", MDNS, "0", 0)) is None


@pytest.mark.parametrize("line", ["?", "candidate:", "candidate:1 one udp 1 192.0.2.7 50000 typ x"])
def test_a_malformed_candidate_is_rejected(line: str) -> None:
    with pytest.raises(ValueError, match=r"."):
        read_candidate(Candidate("x-1", line, "0", 0))
