"""The SDP of a data channel, shrunk and written again."""

from wraft.transport.webrtc.connection_codes import expand, shrink

FINGERPRINT = ":".join(["0A"] * 32)
NAME = "b4beced4-9791-49c5-8a6f-d932213d14e2.local"
OFFER = f"""\
v=0
o=- 6487191931143912585 2 IN IP4 127.0.0.1
s=-
t=0 0
a=group:BUNDLE 0
m=application 9 UDP/DTLS/SCTP webrtc-datachannel
c=IN IP4 0.0.0.0
a=candidate:1392423763 1 udp 2113937151 {NAME} 36985 typ host generation 0 network-cost 999
a=candidate:2 1 TCP 2105458943 {NAME} 9 typ host tcptype active
a=candidate:3 1 udp 7 printer.local 9 typ host
a=ice-ufrag:ILLn
a=ice-pwd:a5Jgi1784TPlKxAH8+w59NEg
a=fingerprint:sha-256 {FINGERPRINT}
a=setup:actpass
a=mid:0
"""


def test_what_differs_between_connections_stays() -> None:
    later = "candidate:9 1 UDP 1677729535 2001:db8::7 51000 typ srflx raddr 0.0.0.0 rport 0"
    lines = expand(shrink(OFFER, [later, later]), is_offer=True).split("\r\n")
    assert {"a=ice-ufrag:ILLn", "a=ice-pwd:a5Jgi1784TPlKxAH8+w59NEg", "a=setup:actpass"} < {*lines}
    assert f"a=fingerprint:sha-256 {FINGERPRINT}" in lines
    assert [line for line in lines if line.startswith("a=candidate:")] == [
        f"a=candidate:1 1 udp 2130706431 {NAME} 36985 typ host",
        "a=candidate:2 1 udp 1694498559 2001:db8::7 51000 typ srflx raddr 0.0.0.0 rport 0",
    ]
