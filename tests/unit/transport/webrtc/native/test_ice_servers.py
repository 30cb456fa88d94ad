"""The selection of STUN and TURN servers for aiortc."""

import pytest
from aiortc import RTCIceServer

from wraft.transport.webrtc import IceServer
from wraft.transport.webrtc._native.connection import select_ice_servers


def test_one_server_of_each_kind_is_selected_with_its_credentials() -> None:
    assert select_ice_servers([]) == []
    servers = [IceServer("turn:a.test", "user", "secret"), IceServer("stun:b.test:19302")]
    assert select_ice_servers(servers) == [
        RTCIceServer("stun:b.test:19302"),
        RTCIceServer("turn:a.test", "user", "secret"),
    ]


@pytest.mark.parametrize(
    "urls,selected",
    [
        (["stun:a.test", "stun:b.test"], "stun:a.test"),
        (["turns:a.test", "turn:b.test?transport=tcp", "turn:c.test?transport=udp"], "turn:c.test"),
        (["turns:a.test", "turn:b.test?transport=tcp"], "turn:b.test"),
        (["", "stun:", "turn", "https://a.test", "stun:b.test"], "stun:b.test"),
        (["stuns:a.test", "stun:a.test:65536", "stun:b.test"], "stun:b.test"),
        (["turn:a.test?transport=sctp", "turns:b.test"], "turns:b.test"),
    ],
    ids=["first", "UDP", "TCP", "malformed", "unusable STUN", "unusable TURN"],
)
def test_the_best_usable_server_is_selected(urls: list[str], selected: str) -> None:
    (server,) = select_ice_servers([IceServer(urls[:1]), IceServer(urls[1:])])
    assert str(server.urls).partition("?")[0] == selected
