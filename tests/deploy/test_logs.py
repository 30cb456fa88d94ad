"""Caddy logs errors without their requests, which may contain a key or a token."""

from __future__ import annotations

import re
import socket
import ssl
from collections.abc import Sequence
from pathlib import Path

import pytest

from tests.deploy.balancers import NAME, Balancer
from tests.deploy.compose import compose_up
from tests.deploy.web_servers import Setup
from tests.waiting import wait_until
from tools.harness.certificates import self_signed
from tools.harness.ports import free_ports
from tools.harness.processes import kill_tree

TARGETS = (
    "/todo/%3Fshared%23SECRET/",
    "/todo/?shared%23SECRET/",
    "/todo/%23SECRET" + "x" * 300,
    "/todo/%23SECRET%00",
    "/index.html/%23SECRET",
    "/v1?token=SECRET",
    "/keeper/v1?token=SECRET",
)
HEADERS = (
    "Referer: https://example.org/%23SECRET",
    "Content-Length: 2000000\r\nExpect: 100-continue",
    "Range: bytes=99-",
)


def send_secrets(
    setup: Setup, targets: Sequence[str] = TARGETS, headers: Sequence[str] = HEADERS
) -> set[int]:
    """Send requests that fail in many ways; return the status codes."""
    context = ssl.create_default_context(cafile=str(setup.certificate.certificate))
    statuses = set()
    for target in targets:
        for header in headers:
            plain = socket.create_connection(("127.0.0.1", setup.port), timeout=30)
            with context.wrap_socket(plain, server_hostname=NAME) as client:
                request = f"GET {target} HTTP/1.1\r\nHost: {NAME}\r\n{header}\r\n\r\n"
                client.sendall(request.encode())
                with client.makefile("rb") as response:
                    statuses.add(int(response.readline().split()[1]))
    return statuses


def check_logs(folder: Path) -> None:
    """Check that Caddy says why the introducer is unreachable, and that no log has a secret."""
    log = folder / "caddy.log"
    wait_until(lambda: re.search(r'connection refused.*"status":502', log.read_text()))
    assert "admin endpoint disabled" in log.read_text()
    for file in folder.glob("*.log"):
        assert "SECRET" not in file.read_text()


@pytest.fixture
def setup(tmp_path: Path) -> Setup:
    (tmp_path / "site/todo").mkdir(parents=True)
    for name in "index.html", "todo/index.html":
        (tmp_path / "site" / name).write_text("a page")
    return Setup(tmp_path / "site", self_signed(tmp_path, NAME), *free_ports(2))


def test_no_failed_request_is_logged(setup: Setup, tmp_path: Path) -> None:
    with compose_up(tmp_path, {"DOMAIN": NAME}, setup) as processes:
        kill_tree(processes["wraft"])
        assert send_secrets(setup) >= {404, 502}
        assert send_secrets(setup, ["/", "/todo/?shared%23SECRET/"], HEADERS[:1]) == {200}
        assert send_secrets(setup, ["/todo"], HEADERS[:1]) == {308}
        check_logs(tmp_path)


def test_the_balancer_logs_no_failed_request(setup: Setup, tmp_path: Path) -> None:
    balancer = Balancer(tmp_path, setup.certificate, setup.port)
    try:
        balancer.start([setup.introducer_port])
        assert send_secrets(setup, ["/v1?room=SECRET&token=SECRET"]) == {502}
        assert send_secrets(setup, ["/metrics", "/%23SECRET"]) == {404}
        check_logs(tmp_path)
    finally:
        balancer.kill()
