import asyncio
import json
import time
from pathlib import Path

import jwt
import pytest
from websockets.datastructures import Headers
from websockets.http11 import Request, Response

from tests.unit.introducer.clients import TIMEOUT, Client, join_both, request
from tests.unit.web.http_requests import UPGRADE as UPGRADE_HEADERS
from tests.unit.web.http_requests import ask
from wraft import introducer
from wraft.introducer import Limits
from wraft.introducer._handshake import Handshake, Visitor
from wraft.introducer._room_rules import Introducer
from wraft.introducer._settings import Download, Settings

pytestmark = pytest.mark.real_clock

UPGRADE = (
    "Connection: Upgrade",
    "Upgrade: websocket",
    "Sec-WebSocket-Key: MDEyMzQ1Njc4OWFiY2RlZg==",
    "Sec-WebSocket-Version: 13",
)


async def test_the_health_check_has_counts() -> None:
    async with (
        introducer.serve() as server,
        Client(server) as ann,
        Client(server) as bob,
        Client(server),
    ):
        await join_both(ann, bob)
        status, headers, body = await request(server, "/healthz?from=a-probe")
        assert status == 200
        assert headers["content-type"] == "application/json"
        assert headers["access-control-allow-origin"] == "*"
        assert json.loads(body) == {"status": "ok", "rooms": 1, "members": 2, "connections": 3}


async def test_no_page_can_read_the_health_of_a_local_server() -> None:
    async with introducer.serve(is_local=True) as server:
        status, headers, _ = await request(server, "/healthz")
        assert status == 200
        assert "access-control-allow-origin" not in headers


@pytest.mark.parametrize(
    "begun",
    [b"GET /v1 HTTP/1.1\r\n" + (b"X: " + b"x" * 8000 + b"\r\n") * lines for lines in (3, 120)],
    ids=["24 KB", "1 MB"],
)
async def test_a_long_request_is_refused_before_it_ends(begun: bytes) -> None:
    limits = Limits(join_seconds=3600)
    async with introducer.serve(limits=limits) as server, asyncio.timeout(TIMEOUT):
        reader, writer = await asyncio.open_connection("127.0.0.1", server.port)
        writer.write(begun)
        assert (await reader.readline()).split()[1] == b"431"
        writer.transport.abort()


async def test_a_request_with_large_cookies_is_served() -> None:
    async with introducer.serve() as server:
        status, _, _ = await request(server, "/v1", *UPGRADE, *["Cookie: " + "x" * 7000] * 2)
        assert status == 101


async def test_a_malformed_header_does_not_lift_the_limits() -> None:
    async with introducer.serve(limits=Limits(address_attempts=2)) as server:
        answers = [await request(server, "/healthz", f"X-Forwarded-For: x{n}") for n in range(3)]
        assert [status for status, _, _ in answers] == [200, 200, 429]


ONE, TWO = "https://one.example", "https://two.example"


@pytest.mark.parametrize(
    "allowed, sent, status",
    [
        (None, [ONE], 101),
        ([ONE, TWO], [TWO], 101),
        (["HTTPS://One.Example:443/"], [ONE], 101),
        ([ONE], [], 101),
        ([ONE], [TWO], 403),
        ([ONE], [f"{ONE}:444"], 403),
        ([ONE], ["null"], 403),
        ([ONE], [ONE, TWO], 403),
    ],
)
async def test_only_pages_of_allowed_origins_can_connect(
    allowed: list[str] | None, sent: list[str], status: int
) -> None:
    async with introducer.serve(origins=allowed) as server:
        headers = [f"Origin: {origin}" for origin in sent]
        response, _, body = await request(server, "/v1", *UPGRADE, *headers)
        assert response == status
        assert ("--origin" in body) == (status == 403)


@pytest.mark.parametrize(
    "headers, statuses",
    [
        ({"Host": "localhost:8000"}, [101, 101]),
        ({"Host": "a.localhost:9000", "Origin": "http://a.localhost:9000"}, [101, 101]),
        ({"Host": "localhost:8000", "Origin": "https://friend.example"}, [101, 101]),
        ({"Host": "localhost:8000", "Origin": "https://evil.example"}, [403, 403]),
        ({"Host": "localhost:8000", "Origin": "http://localhost:3000"}, [403, 403]),
        ({"Host": "localhost:8000", "Origin": "null"}, [403, 403]),
        ({"Host": "any.example:8000", "Origin": "http://any.example:8000"}, [101, 403]),
        ({"X-Forwarded-Host": "tunnel.example", "Origin": "https://tunnel.example"}, [101, 403]),
    ],
    ids=["program", "own", "friend", "other", "other port", "sandbox", "rebinding", "tunnel"],
)
async def test_a_development_server_admits_only_its_own_pages(
    tmp_path: Path, headers: dict[str, str], statuses: list[int]
) -> None:
    origins = ["https://friend.example"] if "friend" in headers.get("Origin", "") else None
    everywhere = "0.0.0.0"  # as in a container
    async with introducer.serve(
        everywhere, is_local=True, keep=str(tmp_path), origins=origins
    ) as server:
        for path, status in zip(("/v1", "/keeper/v1"), statuses, strict=True):
            response, _ = await asyncio.to_thread(
                ask, server.port, path, **headers, **UPGRADE_HEADERS
            )
            assert response.status == status


# -------------------------------------------------------------------------------- addresses, tokens

SCHOOL, HOME, PROXY = "192.0.2.1", "192.0.2.2", "127.0.0.1"
DEFAULTS = Limits()


def make_handshake(limits: Limits = DEFAULTS, token_secret: str = "") -> Handshake:
    settings = Settings(trusted_proxies=(PROXY,), token_secret=token_secret)
    return Handshake(Introducer(limits), {}, settings)


def answer(handshake: Handshake, path: str, client: str = SCHOOL) -> Response | Download | Visitor:
    """Return the answer to a client behind a proxy."""
    return handshake.answer(PROXY, Request(path, Headers({"X-Forwarded-For": client})), 0.0)


def test_an_address_that_connects_too_often_gets_a_hint() -> None:
    handshake = make_handshake(Limits(address_attempts=2))
    assert handshake.may_connect(PROXY, 0.0)
    assert answer(handshake, "/v1") == answer(handshake, "/v1") == Visitor(SCHOOL)
    page = answer(handshake, "/v1")
    assert isinstance(page, Response)
    assert page.status_code == 429
    assert answer(handshake, "/v1", HOME) == Visitor(HOME)


def test_without_a_proxy_it_is_cut_off() -> None:
    handshake = make_handshake(Limits(address_attempts=2))
    assert [handshake.may_connect(SCHOOL, 0.0) for _ in range(3)] == [True, True, False]
    assert handshake.may_connect(HOME, 0.0)


def test_a_proxy_that_the_operator_forgot_is_logged_once(caplog: pytest.LogCaptureFixture) -> None:
    handshake = make_handshake()
    assert answer(handshake, "/v1") == Visitor(SCHOOL)
    assert caplog.messages == []
    for client in HOME, SCHOOL:
        request = Request("/v1", Headers({"X-Forwarded-For": client}))
        assert handshake.answer("192.0.2.10", request, 0.0) == Visitor("192.0.2.10")
    (message,) = caplog.messages
    assert "not a --trusted-proxy sent the header X-Forwarded-For" in message
    assert "192.0.2" not in message


SECRET = "north" * 7


def test_only_clients_with_a_token_of_the_site_are_admitted() -> None:
    handshake = make_handshake(token_secret=SECRET)
    token = jwt.encode({"exp": time.time() + 300}, jwt.Key.load(SECRET, "HS256"))
    assert answer(handshake, f"/v1?room=0&token={token}") == Visitor(SCHOOL)
    refused = answer(handshake, f"/v1?room=0&token={token}x")
    assert isinstance(refused, Visitor)
    assert refused.refusal is not None
    assert "signed with a different secret" in refused.refusal.message


async def test_others_get_a_refusal_that_a_page_can_read() -> None:
    async with introducer.serve(token_secret=SECRET) as server, Client(server) as ann:
        assert "This device has no token" in (await ann.receive())["message"]
        assert (await ann.wait_closed())[1:] == (4014, "bad_token")
