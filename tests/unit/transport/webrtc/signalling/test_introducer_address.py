"""The address at which a member opens its WebSocket."""

import re

import pytest

from wraft.transport.common.introducer_addresses import (
    is_introducer_address,
    public_address,
    room_hash,
)

ROOM = "0123456789abcdef" * 4


@pytest.mark.parametrize(
    "address",
    [
        *("http://a", "a:8765", "ws://", "ws://:8765", "ws://a b", "ws://a/v1#b", "mqtt://a:b@"),
        *("ws://a:0", "ws://a:99999/v1", "ws://[::1:8765/v1", "ws://::1:8765/v1", "mqtts://a:x"),
        None,
    ],
)
def test_others_are_malformed(address: object) -> None:
    assert not is_introducer_address(address)


def test_a_shown_address_has_no_secrets() -> None:
    address = "mqtts://user:secret@broker.example:8084/mqtt?prefix=secret"
    assert public_address(address) == "mqtts://broker.example:8084/mqtt"


def test_the_hash_does_not_reveal_the_room() -> None:
    assert re.fullmatch("[0-9a-f]{16}", room_hash(ROOM))
    assert room_hash(ROOM) not in ROOM
    assert room_hash(ROOM) != room_hash(ROOM[::-1])
