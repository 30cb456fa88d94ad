"""Which STUN and TURN servers a browser accepts."""

import pytest

from wraft.transport.webrtc import IceServer
from wraft.transport.webrtc._ice import usable_servers


@pytest.mark.parametrize(
    "url",
    [
        *("stun:a.example", "stuns:a_b.example:3478", "stun:[::1]:65535", "STUN:192.0.2.1"),
        *("turn:a.example?transport=tcp", "turns:a.example:5349?transport=udp"),
    ],
)
def test_valid_servers(url: str) -> None:
    servers = [IceServer(url, "user", "password"), IceServer([url], "user", "password")]
    assert usable_servers(servers) == servers


@pytest.mark.parametrize(
    "url",
    [
        *("a.example", "http://a.example", "stun:", "stun://a.example", "stun:a b", "stun:::1"),
        *("stun:a.example:x", "stun:a.example:0", "stun:a.example:99999", "stun:a.example:3478/"),
        *("stun:a?transport=udp", "turn:a?transport=x", "turn:user@a.example"),
    ],
)
def test_a_malformed_url_is_left_out(url: str) -> None:
    valid = IceServer("stun:a.example")
    servers = [IceServer(url, "user", "password"), valid, IceServer([url, "stun:b.example"])]
    assert usable_servers(servers) == [valid, IceServer(["stun:b.example"])]


def test_a_turn_server_needs_a_user_and_a_password() -> None:
    servers = [IceServer("turn:a.example"), IceServer("turn:a.example", "user")]
    assert usable_servers(servers) == []
