"""The introducer opens a WebSocket only for a request that the library `websockets` accepts."""

import random
from unittest.mock import Mock

import pytest
from websockets.http11 import Request
from websockets.server import ServerProtocol

from wraft import introducer

pytestmark = pytest.mark.real_clock

FIREFOX = (
    b"GET /v1?room=0123456789abcdef HTTP/1.1\r\n"
    b"Host: example.org\r\n"
    b"Sec-WebSocket-Version: 13\r\n"
    b"Origin: https://example.org\r\n"
    b"Sec-WebSocket-Protocol: chat\r\n"
    b"Sec-WebSocket-Extensions: permessage-deflate\r\n"
    b"Sec-WebSocket-Key: MDEyMzQ1Njc4OWFiY2RlZg==\r\n"
    b"Connection: keep-alive, Upgrade\r\n"
    b"Upgrade: websocket\r\n\r\n"
)


def damaged(chance: random.Random) -> bytes:
    """Return the request with up to three bytes changed, added or removed."""
    data = bytearray(FIREFOX)
    for _ in range(chance.randint(1, 3)):
        place = chance.randrange(len(data))
        data[place : place + chance.randint(0, 1)] = chance.randbytes(chance.randint(0, 1))
    return bytes(data)


def is_accepted_by_library(data: bytes) -> bool:
    library = ServerProtocol()
    library.receive_data(data)
    requests = [event for event in library.events_received() if isinstance(event, Request)]
    return bool(requests) and library.accept(requests[0]).status_code == 101


async def test_a_damaged_handshake_is_accepted_only_if_the_library_accepts_it() -> None:
    chance, accepted = random.Random(28), []
    transport = Mock(is_closing=lambda: False, get_extra_info=lambda _: ("127.0.0.1", 1))
    transport.write = transport.write_eof = lambda *_: None
    async with introducer.serve() as server:
        for _ in range(4000):
            data = damaged(chance)
            websocket = server._clients.make_websocket()
            websocket.connection_made(transport)
            websocket.get_buffer(-1)[: len(data)] = data
            websocket.buffer_updated(len(data))
            if websocket.is_opened:
                accepted.append(data)
            websocket.connection_lost(None)
    assert 400 < len(accepted) < 3600
    assert [data for data in accepted if not is_accepted_by_library(data)] == []
