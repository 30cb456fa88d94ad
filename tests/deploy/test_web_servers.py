"""Caddy serves a site and its introducer as browsers need it."""

from __future__ import annotations

import gzip
import json
import socket
import ssl
from http.client import HTTPResponse, HTTPSConnection
from pathlib import Path

import pytest

from tests.deploy.compose import compose_up
from tests.deploy.conftest import HOSTS, deployed, new_setup
from tests.deploy.web_servers import Setup
from tools.harness.keeper_client import KeeperClient
from tools.harness.repository import ROOT
from tools.harness.site import build_site
from wraft.web._tools.builder.serve import IMMUTABLE, REVALIDATE

pytestmark = pytest.mark.nightly

HOST = "b.example.org"

FILES = {
    "index.html": ("text/html", REVALIDATE),
    "sw.js": ("text/javascript", REVALIDATE),
    "counter/index.html": ("text/html", REVALIDATE),
    "static/*/check.mjs": ("text/javascript", IMMUTABLE),
    "static/*/shell.css": ("text/css", IMMUTABLE),
    "static/*/icon.svg": ("image/svg+xml", IMMUTABLE),
    "pyodide/*/pyodide.asm.wasm": ("application/wasm", IMMUTABLE),
    "packages/*/modules.zip": ("application/zip", IMMUTABLE),
}
"""The type and the caching of each kind of file."""


class Connection(HTTPSConnection):
    """A connection to one of the site's host names, which are this machine here."""

    def __init__(self, setup: Setup, source: str) -> None:
        context = ssl.create_default_context(cafile=str(setup.certificate.certificate))
        super().__init__(HOST, setup.port, context=context, timeout=30)
        self._tls = context
        self._source = source

    def connect(self) -> None:
        plain = socket.create_connection(("127.0.0.1", self.port), self.timeout, (self._source, 0))
        self.sock = self._tls.wrap_socket(plain, server_hostname=self.host)


def get(setup: Setup, path: str, source: str = "", /, **headers: str) -> tuple[HTTPResponse, bytes]:
    connection = Connection(setup, source)
    connection.request("GET", path, headers=headers)
    response = connection.getresponse()
    content = response.read()
    connection.close()
    return response, content


@pytest.mark.parametrize("pattern", FILES)
def test_each_file_has_its_type_and_is_cached_as_long_as_it_may(
    served: Setup, pattern: str
) -> None:
    file = next(served.site.glob(pattern))
    path = f"/{file.relative_to(served.site)}".removesuffix("index.html")
    response, content = get(served, path)
    kind, caching = FILES[pattern]
    assert (response.status, content) == (200, file.read_bytes())
    found = (response.getheader("Content-Type") or "").partition(";")[0]
    assert found == kind
    assert response.getheader("Cache-Control") == caching
    assert response.getheader("X-Content-Type-Options") == "nosniff"
    assert response.getheader("Strict-Transport-Security") == "max-age=31536000"
    policy = response.getheader("Content-Security-Policy", "").replace(f":{served.port}", "")
    assert policy.split() == ["frame-ancestors", "'self'", *HOSTS]


def test_hidden_files_and_metrics_are_not_served(served: Setup) -> None:
    assert (served.site / ".wraft-web.json").exists()
    for path in "/.wraft-web.json", "/%2ewraft-web.json", "/metrics", "/static/../.wraft-web.json":
        assert get(served, path)[0].status == 404


def test_compressed_files_are_sent_to_browsers_that_accept_them(served: Setup) -> None:
    file = next(served.site.glob("pyodide/*/pyodide.asm.wasm"))
    path = f"/{file.relative_to(served.site)}"
    response, content = get(served, path, **{"Accept-Encoding": "gzip"})
    assert response.getheader("Content-Encoding") == "gzip"
    assert response.getheader("Content-Type") == "application/wasm"
    assert "accept-encoding" in (response.getheader("Vary") or "").lower()
    assert content == Path(f"{file}.gz").read_bytes()
    assert gzip.decompress(content).startswith(b"\0asm")


@pytest.fixture(scope="module")
def published() -> Path:
    """The site of the other tests is built with `--local`, so it has no brotli."""
    return build_site(ROOT / "build/startup-site", "apps/todo", is_local=False)


def test_all_that_a_first_visit_loads_is_sent_in_5_mb(published: Path, tmp_path: Path) -> None:
    worker = (published / "sw.js").read_text(encoding="utf-8")
    files = json.loads(json.loads(worker.partition("FILES = JSON.parse(")[2].partition(");")[0]))
    total = 0
    with deployed(published, tmp_path) as setup:
        for name in ("index.html", "todo/index.html", "check/index.html", "sw.js", *files):
            path = f"/{name}".removesuffix("index.html")
            response, content = get(setup, path, **{"Accept-Encoding": "gzip, deflate, br, zstd"})
            suffix = {"br": ".br", "gzip": ".gz", None: ""}[response.getheader("Content-Encoding")]
            assert content == (published / f"{name}{suffix}").read_bytes()
            assert not suffix or "Accept-Encoding" in response.getheader("Vary", "")
            if name.endswith(".wasm"):
                assert response.getheader("Content-Type") == "application/wasm"
                assert response.getheader("Cache-Control") == IMMUTABLE
            total += len(content)
    assert total <= 5_000_000


def test_the_settings_are_not_cached(served: Setup) -> None:
    response, content = get(served, "/site.json")
    assert response.getheader("Cache-Control") == REVALIDATE
    assert [host.partition(":")[0] for host in json.loads(content)["hosts"]] == HOSTS


def test_a_missing_file_is_not_cached(served: Setup) -> None:
    """During an update a page can ask for a file that is there a moment later."""
    response, _ = get(served, "/static/0123456789ab/boot.mjs")
    assert response.status == 404
    assert "immutable" not in (response.getheader("Cache-Control") or "")


def test_websockets_are_passed_on_to_the_introducer(served: Setup) -> None:
    upgrade = {
        "Connection": "Upgrade",
        "Upgrade": "websocket",
        "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ==",
        "Sec-WebSocket-Version": "13",
    }
    response, _ = get(served, "/v1", **upgrade)
    assert response.status == 101
    assert response.getheader("Sec-WebSocket-Accept") == "s3pPLMBiTxaQ9kYGzzhZRbK+xOo="


async def test_the_keeper_is_reached_under_the_name_that_members_sign(served: Setup) -> None:
    context = ssl.create_default_context(cafile=str(served.certificate.certificate))
    ann = KeeperClient(served.port, ssl=context, host="127.0.0.1")
    ann.url = ann.url.replace("ws://127.0.0.1", f"wss://{HOST}")
    async with ann:
        await ann.enter()
        await ann.append(bytes(300_000))
        assert await ann.read() == [bytes(300_000)]


def test_behind_caddy_a_missing_site_is_unhealthy(tmp_path: Path) -> None:
    page = tmp_path / "site/index.html"
    page.parent.mkdir()
    page.touch()
    with deployed(page.parent, tmp_path) as setup:
        assert get(setup, "/healthz")[0].status == 200
        page.unlink()
        assert get(setup, "/healthz")[0].status == 503


def test_behind_caddy_the_limits_apply_to_the_real_address_of_a_client(
    site_folder: Path, tmp_path: Path
) -> None:
    with socket.socket(type=socket.SOCK_DGRAM) as probe:  # The loopback address has no limits.
        probe.connect(("192.0.2.1", 9))
        source = probe.getsockname()[0]
    setup, folder = new_setup(site_folder, tmp_path), tmp_path / "containers"
    folder.mkdir()
    variables = {"DOMAIN": HOST, "OPTIONS": "--address-attempts 1"}
    with compose_up(folder, variables, setup):
        for forged, status in (("192.0.2.1", 200), ("192.0.2.2", 429)):
            assert get(setup, "/healthz", source, **{"X-Forwarded-For": forged})[0].status == status
        assert get(setup, "/healthz")[0].status == 200
