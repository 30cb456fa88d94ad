"""No request reaches the log of a web server, because it may contain a key or a token."""

from __future__ import annotations

import socket
import ssl
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.deploy.balancers import HAProxy
from tests.deploy.compose import compose_up
from tests.deploy.conftest import HOSTS, new_setup
from tests.deploy.web_servers import Setup, run_nginx
from tools.harness.processes import kill_tree

pytestmark = pytest.mark.slow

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
    setup: Setup,
    port: int,
    targets: Sequence[str] = TARGETS,
    headers: Sequence[str] = HEADERS,
    *,
    tls: bool = True,
) -> set[int]:
    """Send requests that fail in many ways; return the status codes."""
    context = ssl.create_default_context(cafile=str(setup.certificate.certificate))
    statuses = set()
    for target in targets:
        for header in headers:
            plain = socket.create_connection(("127.0.0.1", port), timeout=30)
            with context.wrap_socket(plain, server_hostname=HOSTS[0]) if tls else plain as client:
                request = f"GET {target} HTTP/1.1\r\nHost: {HOSTS[0]}\r\n{header}\r\n\r\n"
                client.sendall(request.encode())
                with client.makefile("rb") as response:
                    statuses.add(int(response.readline().split()[1]))
    return statuses


@contextmanager
def without_backend(server: str, setup: Setup, folder: Path) -> Iterator[None]:
    """Run a web server whose introducer is down. It logs to standard error, or into `folder`."""
    if server == "nginx":
        with run_nginx(folder, setup):
            yield
            assert 301 in send_secrets(setup, setup.port + 1, tls=False)
    elif server == "caddy":
        with compose_up(folder, {"DOMAIN": HOSTS[0]}, setup) as processes:
            kill_tree(processes["wraft"])
            yield
    else:
        balancer = HAProxy(folder, setup.certificate, setup.port)
        try:
            balancer.start([setup.introducer_port])
            yield
        finally:
            balancer.kill()


@pytest.mark.parametrize("server", ["nginx", "caddy", "haproxy"])
def test_no_failed_request_is_logged(
    server: str, tmp_path: Path, capfd: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "site/todo").mkdir(parents=True)
    for name in "index.html", "todo/index.html":
        (tmp_path / "site" / name).write_text("a page")
    setup = new_setup(tmp_path / "site", tmp_path)
    with without_backend(server, setup, tmp_path):
        if server == "haproxy":  # It tries the introducer for three seconds on each request.
            assert send_secrets(setup, setup.port, ["/v1?token=SECRET"], HEADERS[:1]) == {503}
        else:
            assert send_secrets(setup, setup.port) >= {404, 502}
            for target, statuses in ("/", {200}), ("/todo/", {200}), ("/todo", {301, 308}):
                assert send_secrets(setup, setup.port, [target], HEADERS[:1]) <= statuses
    logs = [*capfd.readouterr(), *(file.read_text() for file in tmp_path.glob("*.log"))]
    assert [line for log in logs for line in log.splitlines() if "SECRET" in line] == []
