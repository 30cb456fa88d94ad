"""The address of an MQTT broker."""

import pytest

from wraft.transport.common.introducer_addresses import parse_broker_address
from wraft.transport.webrtc import IceServer


@pytest.mark.parametrize(
    "address,url",
    [
        ("mqtts://broker.example", "wss://broker.example:443/mqtt"),
        ("mqtts://broker.example:8084/mqtt", "wss://broker.example:8084/mqtt"),
        ("mqtt://localhost:9001/", "ws://localhost:9001/"),
        ("mqtt://[::1]/ws?room=1", "ws://[::1]:80/ws"),
        ("mqtts://user:secret@broker.example/mqtt", "wss://broker.example:443/mqtt"),
    ],
)
def test_it_stands_for_the_address_of_a_websocket(address: str, url: str) -> None:
    assert parse_broker_address(address).url == url


def test_it_can_have_a_user_and_a_prefix() -> None:
    address = "mqtts://me%40home:p%3Aw@broker.example/mqtt?prefix=me/"
    broker = parse_broker_address(address)
    assert (broker.user, broker.password) == ("me@home", "p:w")
    assert broker.prefix == "me/"


def test_it_can_name_stun_and_turn_servers() -> None:
    servers = "turn=me:p%26w@a.example:3478&stun=a.example&turns=me:w@b?transport=tcp&stun=stun:b"
    assert parse_broker_address(f"mqtts://broker.example?{servers}").ice_servers == (
        IceServer("stun:a.example"),
        IceServer("stun:b"),
        IceServer("turn:a.example:3478", "me", "p&w"),
        IceServer("turns:b?transport=tcp", "me", "w"),
    )


def test_a_turn_server_needs_a_user() -> None:
    with pytest.raises(ValueError, match="turn=USER:PASSWORD@HOST:PORT"):
        parse_broker_address("mqtts://broker.example?turn=a.example")


@pytest.mark.parametrize(
    "address",
    ["wss://broker.example", "mqtts://", "mqtts://broker:x/", "mqtts://broker?prefix=%23"],
)
def test_others_are_malformed(address: str) -> None:
    with pytest.raises(ValueError, match=r"not an address|Port|wildcard"):
        parse_broker_address(address)
