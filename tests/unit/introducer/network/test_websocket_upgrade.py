"""What is accepted here, the library `websockets` accepts, too, and with the same answer."""

import pytest
from hypothesis import given
from websockets.http11 import Request
from websockets.server import ServerProtocol

from tests.unit.introducer.test_random_requests import requests
from wraft.introducer.network.websocket_upgrade import parse_upgrade

FIREFOX = (
    b"GET /v1?room=0123456789abcdef HTTP/1.1\r\n"
    b"Host: example.org\r\n"
    b"User-Agent: Mozilla/5.0 (X11; Linux x86_64; rv:140.0)\r\n"
    b"Accept-Language: en-US,en;q=0.5\r\n"
    b"Sec-WebSocket-Version: 13\r\n"
    b"Origin: https://example.org\r\n"
    b"Sec-WebSocket-Extensions: permessage-deflate\r\n"
    b"Sec-WebSocket-Key: MDEyMzQ1Njc4OWFiY2RlZg==\r\n"
    b"Connection: keep-alive, Upgrade\r\n"
    b"Cookie: name=v\xe9lo\r\n"
    b"Upgrade: websocket\r\n\r\n"
)
CHROMIUM = FIREFOX.replace(b"keep-alive, ", b"")


def check_like_the_library(data: bytes) -> bool:
    """Whether the request is accepted. Fails if the library thinks otherwise."""
    upgrade = parse_upgrade(data)
    if upgrade is None:
        return False
    library = ServerProtocol()
    library.receive_data(data)
    (request,) = library.events_received()
    assert isinstance(request, Request)
    assert upgrade.path == request.path
    assert {name: request.headers.get_all(name) for name in request.headers} == upgrade.headers
    accepted = library.accept(request)
    assert accepted.status_code == 101
    assert f"Accept: {accepted.headers['Sec-WebSocket-Accept']}\r\n".encode() in upgrade.response
    return True


@pytest.mark.parametrize("data", [FIREFOX, CHROMIUM], ids=["Firefox", "Chromium"])
def test_requests_of_browsers_are_accepted(data: bytes) -> None:
    assert check_like_the_library(data)


@given(requests())
def test_any_request_is_parsed_as_by_the_library(data: bytes) -> None:
    check_like_the_library(data)


@pytest.mark.parametrize(
    "old, new",
    [
        (b"GET", b"POST"),
        (b"HTTP/1.1", b"HTTP/1.0"),
        (b"Version: 13", b"Version: 12"),
        (b"Zg==", b"Z==="),
        (b"Zg==", b"Zh=="),
        (b"Upgrade: websocket\r\n", b""),
        (b"Upgrade: websocket", b"Upgrade: h2c"),
        (b"Origin", b"Content-Length"),
        (b"Host: example.org", b"Host example.org"),
        (b"Host: example.org\r\n", b"Host: example.org\n"),
        (b"Host: example.org\r\n", b"Host: example.org\r\n folded\r\n"),
        (b"\r\n\r\n", b"\r\n"),
        (b"\r\n\r\n", b"\r\n\r\nmore"),
        (b"name=", b"name=" + b"x" * 8192),
    ],
)
def test_all_others_are_left_to_the_library(old: bytes, new: bytes) -> None:
    assert parse_upgrade(CHROMIUM.replace(old, new)) is None
