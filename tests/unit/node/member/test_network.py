"""The options of a member decide over which transports it reaches the others."""

from __future__ import annotations

from typing import Any

import pytest

from wraft.core import InvalidConfig
from wraft.node._member.network import Network, parts_of
from wraft.transport.tcp import TcpTransport
from wraft.transport.webrtc.native import NativeTransport

KEY = "0" * 32
URL = "ws://127.0.0.1/v1"


@pytest.mark.parametrize(
    "options, kinds",
    [
        ({"join": ("db1:7400",)}, [TcpTransport]),
        ({"listen": "127.0.0.1:0"}, [TcpTransport]),
        ({"introducer": URL}, [NativeTransport]),
        ({"introducer": (URL, "wss://b.example/v1")}, [NativeTransport]),
        ({"join": ("db1:7400",), "introducer": URL}, [TcpTransport, NativeTransport]),
    ],
)
def test_tcp_comes_first(options: dict[str, Any], kinds: list[type]) -> None:
    transport = Network(**options).make_transport(KEY)
    assert [type(part) for part in parts_of(transport)] == kinds


@pytest.mark.parametrize(
    "options, message",
    [
        ({}, "pass listen, join, introducer, keeper or transport"),
        ({"introducer": URL, "advertise": ("db1:1",)}, "requires listen or join"),
        ({"join": ("db1",)}, "'db1' is not an address like"),
    ],
)
def test_incomplete_options_are_refused(options: dict[str, Any], message: str) -> None:
    with pytest.raises(InvalidConfig, match=message):
        Network(**options).make_transport(KEY)


def test_a_keeper_relays_for_each_of_two_keys() -> None:
    transport = Network(keeper="ws://127.0.0.1/keeper/v1").make_transport(KEY, "1" * 32)
    assert len(parts_of(transport)) == 2
