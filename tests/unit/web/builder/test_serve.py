"""`wraft web serve`: a site, its introducer and its keeper on one port."""

import asyncio
import gzip
import json
import os
import re
import signal
import socket
import subprocess
import sys
from collections.abc import AsyncGenerator, Iterator
from contextlib import aclosing, contextmanager
from pathlib import Path

import pytest
from websockets.http11 import Request

from tests.unit.keeper.running import last_refusal
from tests.unit.web.http_requests import FOREIGN_HOSTS, UPGRADE, ask
from tests.waiting import eventually
from tools.harness.keeper_client import KeeperClient
from tools.harness.site import serve_folder, serve_in_thread
from wraft import introducer
from wraft.cli import main
from wraft.web._tools.builder.serve import IMMUTABLE, REVALIDATE, Site, free_port

pytestmark = pytest.mark.real_clock

FILES = (
    "index.html",
    "todo/index.html",
    "pyodide/314.0.7/pyodide.mjs",
    "pyodide/314.0.7/pyodide.asm.wasm",
    "packages/0123456789ab/modules.zip",
    "packages/0123456789ab/python.snapshot",
    "static/0123456789ab/shell.css",
    "static/0123456789ab/ticker.js",
    "static/0123456789ab/icon.svg",
)


@pytest.fixture
def site(tmp_path: Path) -> Path:
    for name in FILES:
        path = tmp_path / "site" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"this is {name}")
    (tmp_path / "site/site.json").write_text('{"introducer": "/v1", "hosts": []}')
    return tmp_path / "site"


@pytest.fixture
def port(site: Path) -> Iterator[int]:
    with serve_folder(site) as port:
        yield port


@pytest.mark.parametrize(
    "path, kind, cache",
    [
        ("/", "text/html", REVALIDATE),
        ("/todo/", "text/html", REVALIDATE),
        ("/site.json", "application/json", REVALIDATE),
        ("/pyodide/314.0.7/pyodide.mjs", "text/javascript", IMMUTABLE),
        ("/pyodide/314.0.7/pyodide.asm.wasm", "application/wasm", IMMUTABLE),
        ("/packages/0123456789ab/modules.zip", "application/zip", IMMUTABLE),
        ("/packages/0123456789ab/python.snapshot", "application/octet-stream", IMMUTABLE),
        ("/static/0123456789ab/shell.css", "text/css", IMMUTABLE),
        ("/static/0123456789ab/ticker.js?x", "text/javascript", IMMUTABLE),
        ("/static/0123456789ab/icon.svg", "image/svg+xml", IMMUTABLE),
    ],
)
def test_files_have_their_type_and_cache_headers(
    port: int, path: str, kind: str, cache: str
) -> None:
    response, _ = ask(port, path)
    assert response.status == 200
    assert response.headers.get_content_type() == kind
    assert response.headers["Cache-Control"] == cache
    assert response.headers["X-Content-Type-Options"] == "nosniff"
    assert response.headers["Date"].endswith(" GMT"), "a page checks its clock against it"


def test_no_other_origin_can_frame_a_page(port: int) -> None:
    """A sibling subdomain is same-site, so its frame would get the stored lists."""
    response, _ = ask(port, "/todo/")
    assert response.headers["Content-Security-Policy"] == "frame-ancestors 'self'"


def test_the_hosts_of_a_site_can_frame_each_other(site: Path) -> None:
    with serve_in_thread(Site(site, {}, ["a.example.org", "b.example.org:8443"])) as port:
        response, _ = ask(port, "/todo/", Host="evil.example:8000")
    policy = "frame-ancestors 'self' a.example.org:8000 b.example.org:8443"
    assert response.headers["Content-Security-Policy"] == policy


def test_no_other_origin_can_load_a_file(port: int) -> None:
    """A script or a style needs no CORS, and reveals its text to the page that loads it."""
    for path in "/todo/", "/site.json", "/missing.js":
        assert ask(port, path)[0].headers["Cross-Origin-Resource-Policy"] == "same-origin"


def test_a_file_is_sent_again_only_if_it_has_changed(port: int, site: Path) -> None:
    known = {"If-None-Match": ask(port, "/todo/")[0].headers["ETag"]}
    response, body = ask(port, "/todo/", **known)
    assert (response.status, body) == (304, b"")
    (site / "todo/index.html").write_text("a new build")
    assert ask(port, "/todo/", **known)[1] == b"a new build"


def compress(site: Path, name: str) -> bytes:
    data = gzip.compress((site / name).read_bytes())
    (site / f"{name}.gz").write_bytes(data)
    return data


@pytest.mark.parametrize(
    "path, kind",
    [("/pyodide/314.0.7/pyodide.asm.wasm", "application/wasm"), ("/todo/", "text/html")],
)
def test_compressed_files_are_sent_to_browsers_that_accept_them(
    port: int, site: Path, path: str, kind: str
) -> None:
    compressed = compress(site, f"{path[1:]}index.html" if path.endswith("/") else path[1:])
    plain, whole = ask(port, path)
    assert plain.headers["Content-Encoding"] is None
    response, body = ask(port, path, **{"Accept-Encoding": "br, gzip"})
    assert (response.status, body) == (200, compressed)
    assert gzip.decompress(body) == whole
    assert response.headers["Content-Encoding"] == "gzip"
    assert response.headers.get_content_type() == kind
    assert response.headers["Cache-Control"] == plain.headers["Cache-Control"]
    assert response.headers["Vary"] == plain.headers["Vary"] == "Accept-Encoding"


@pytest.mark.parametrize("accepted", ["identity", "br", "gzip;q=0", "br, gzip; q=0.0"])
def test_other_browsers_get_the_plain_file(port: int, site: Path, accepted: str) -> None:
    compress(site, "todo/index.html")
    response, body = ask(port, "/todo/", **{"Accept-Encoding": accepted})
    assert response.headers["Content-Encoding"] is None
    assert body == b"this is todo/index.html"


def test_an_outdated_compressed_file_is_not_sent(port: int, site: Path) -> None:
    compress(site, "todo/index.html")
    page = site / "todo/index.html"
    page.write_text("edited")
    os.utime(page, (page.stat().st_atime, page.stat().st_mtime + 10))
    assert ask(port, "/todo/", **{"Accept-Encoding": "gzip"})[1] == b"edited"


def test_a_versioned_file_is_compressed_in_whatever_order_the_site_was_copied(
    port: int, site: Path
) -> None:
    name = "pyodide/314.0.7/pyodide.asm.wasm"
    compress(site, name)
    (site / f"{name}.br").write_text("brotli")
    os.utime(site / f"{name}.br", (0, 0))
    assert ask(port, f"/{name}", **{"Accept-Encoding": "gzip, br"})[1] == b"brotli"


def test_a_folder_gets_its_slash_and_keeps_the_query(port: int) -> None:
    response, _ = ask(port, "/todo?shared%23key/")
    assert (response.status, response.headers["Location"]) == (301, "./todo/?shared%23key/")


def test_only_get_sends_a_file(port: int) -> None:
    with socket.create_connection(("127.0.0.1", port), timeout=10) as client:
        client.sendall(b"HEAD / HTTP/1.1\r\n\r\n")
        with client.makefile("rb") as stream:
            head, _, body = stream.read().partition(b"\r\n\r\n")
    assert (b"Content-Length: 18" in head, body) == (True, b"")
    assert ask(port, "/", "DELETE")[0].status == 405


def test_only_the_public_files_of_the_site_are_sent(port: int, site: Path) -> None:
    secret = site.parent / "secret"
    for file in (secret, site / ".env"):
        file.write_text("secret")
    (site / "parent").symlink_to(site.parent)
    for name in "link", "index.html.gz", "static/index.html":
        (site / name).symlink_to(secret)
    assert ask(port, "/", **{"Accept-Encoding": "gzip"})[1] == b"this is index.html"
    for path in (
        *("/link", "/parent/secret", "/static", "/%2eenv"),
        *("/../secret", "/%2e%2e/secret", "/todo/..%2f..%2fsecret", f"/{secret}", f"x{secret}"),
        *("/.env", "/static/", "/static/0123456789ab/missing", "/%00", "/" + "x" * 300, "/metrics"),
    ):
        response, body = ask(port, path)
        assert (response.status, body) == (404, b"Not found.\n"), path
        assert response.headers["Cache-Control"] == REVALIDATE


# --- beside the introducer and the keeper ---------------------------------------------------------


async def test_a_stalled_download_holds_up_nobody_and_continues_later(site: Path) -> None:
    content = os.urandom(32 << 20)
    (site / "large").write_bytes(content)
    read = 0

    async def counted(request: Request) -> AsyncGenerator[bytes]:
        nonlocal read
        async with aclosing(Site(site, {})(request)) as pieces:
            async for piece in pieces:
                read += len(piece)
                yield piece

    limits = introducer.Limits(join_seconds=1)
    async with introducer.serve(site=counted, keep=str(site.parent), limits=limits) as server:
        reader, writer = await asyncio.open_connection("127.0.0.1", server.port)
        writer.write(b"GET /large HTTP/1.1\r\n\r\n")
        await reader.readuntil(b"\r\n\r\n")
        async with KeeperClient(server.port) as ann:
            await ann.enter()
            await ann.append(b"milk")
        silent, other = await asyncio.open_connection("127.0.0.1", server.port)
        assert await silent.read() == b"", "the time for a handshake is over"
        other.close()
        assert read < len(content) / 2, "the file is not in memory"
        assert await reader.read() == content
        writer.close()


async def test_a_download_ends_with_its_connection_or_with_the_server() -> None:
    running = 0

    async def endless(_: Request) -> AsyncGenerator[bytes]:
        nonlocal running
        running += 1
        try:
            while True:
                yield bytes(65_536)
        finally:
            running -= 1

    async with introducer.serve(site=endless) as server:
        clients = [socket.create_connection(("127.0.0.1", server.port)) for _ in range(2)]
        for client in clients:
            client.sendall(b"GET / HTTP/1.1\r\n\r\n")
        await eventually(lambda: running == 2)
        clients[0].close()
        await eventually(lambda: running == 1)
    assert running == 0
    clients[1].close()


async def test_files_do_not_use_up_the_attempts_of_a_client_behind_a_proxy(site: Path) -> None:
    async def status(path: str, client: str) -> int:
        headers = {"X-Forwarded-For": client}
        return (await asyncio.to_thread(lambda: ask(server.port, path, **headers)))[0].status

    limits = introducer.Limits(address_attempts=1)
    async with introducer.serve(site=Site(site, {}), limits=limits) as server:
        paths = ("/", "/", "/healthz", "/healthz", "/")
        assert [await status(path, "192.0.2.1") for path in paths] == [200, 200, 200, 429, 200]
        assert await status("/healthz", "192.0.2.2") == 200


# --- the command ----------------------------------------------------------------------------------


@contextmanager
def command(site: Path, *options: str, end: int = signal.SIGTERM) -> Iterator[tuple[int, str]]:
    """Run the command during the block; yield its port, and the link that it prints."""
    arguments = [sys.executable, "-m", "wraft", "web", "serve", str(site), "--port", "0", *options]
    with subprocess.Popen(
        arguments, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True
    ) as process:
        try:
            assert process.stdout is not None
            first, _, link = (process.stdout.readline() for _ in range(3))
            yield int(re.findall(r"on port (\d+)", first)[0]), link.strip()
            process.send_signal(end)
            assert "SECRET" not in "".join(process.communicate(timeout=60))
            assert process.returncode == 0
        finally:
            process.kill()


async def test_on_this_machine_pages_find_three_hosts_and_the_keeper(site: Path) -> None:
    options = ("--keep", str(site.parent / "kept"), "--log-level", "debug", "--log-clients")
    with command(site, *options, end=signal.SIGINT) as (port, link):
        assert link == f"http://a.wraft.localhost:{port}/"
        assert json.loads(ask(port, "/site.json")[1]) == {
            "introducer": "/v1",
            "hosts": [f"{name}.wraft.localhost" for name in "abc"],
            "keepers": ["./keeper/v1"],
        }
        async with KeeperClient(port) as ann:
            await ann.enter()
        for path in ("/todo/", "/todo", "/missing", "/v1"):
            ask(port, f"{path}?shared%23SECRET/")


def test_without_a_domain_a_foreign_host_gets_nothing(site: Path) -> None:
    """Any site can point its own name at this machine (DNS rebinding)."""
    with command(site, "--keep", str(site.parent / "kept")) as (port, _):
        for path, status in ("/", 200), ("/healthz", 200), ("/v1", 101), ("/keeper/v1", 101):
            for host in "localhost", "A.b.localhost:1", "127.0.0.1:8000", "[::1]:8000":
                assert ask(port, path, Host=host, **UPGRADE)[0].status == status
            for host in FOREIGN_HOSTS:
                assert ask(port, path, Host=host, **UPGRADE)[0].status == 403


async def test_in_a_container_any_name_gets_the_site_and_localhost_also_the_keeper(
    site: Path,
) -> None:
    with command(site, "--keep", str(site.parent / "kept"), "--host", "0.0.0.0") as (port, _):
        assert "keepers" in json.loads(ask(port, "/site.json", Host="a.wraft.localhost:9")[1])
        for header in "Host", "X-Forwarded-Host":
            settings = json.loads(ask(port, "/site.json", **{header: "box.example"})[1])
            assert "keepers" not in settings
        async with KeeperClient(port) as ann:
            await ann.ask(ann.hello(host="a.wraft.localhost:9"))  # the published port
        async with KeeperClient(port) as eve:
            await eve.send(eve.hello(host="box.example:443"))
            assert "--keep-host" in (await last_refusal(eve)).message


def test_a_public_site_admits_only_its_own_pages_and_programs(site: Path) -> None:
    options = ("--keep", str(site.parent / "kept"), "--origin", "https://friend.example")
    own = ("https://a.example", "https://b.example:8443", "https://c.example")
    domains = ("--domain", "A.example", "b.example:8443", "c.example:443")
    for given, friend in (options[:2], 403), (options, 101):
        statuses = dict.fromkeys(own, 101) | {"https://friend.example": friend}
        statuses |= dict.fromkeys(("https://evil.example", "http://a.example", "null"), 403)
        with command(site, *given, *domains) as (port, _):
            for path in "/v1", "/keeper/v1":
                assert ask(port, path, **UPGRADE)[0].status == 101
                for origin, status in statuses.items():
                    assert ask(port, path, Origin=origin, **UPGRADE)[0].status == status, origin


def test_a_site_keeps_the_servers_that_it_names(site: Path) -> None:
    own = {"introducer": "wss://other.example/v1", "keepers": ["wss://other.example/keeper/v1"]}
    (site / "site.json").write_text(json.dumps(own))
    options = ("--domain", "a.example", "--keep", str(site.parent / "kept"))
    with command(site, *options) as (port, link):
        assert link == "https://a.example/"
        assert json.loads(ask(port, "/site.json", Host="a.example")[1]) == {
            **own,
            "hosts": ["a.example"],
        }


@pytest.mark.parametrize(
    "options, message",
    [
        (["--keep", "kept"], "--keep: anybody could download"),
        (["--domain", "https://a.example"], "--domain: 'https://a.example' is not a name"),
    ],
)
def test_wrong_options_are_refused(
    options: list[str],
    message: str,
    site: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    monkeypatch.chdir(site)
    assert main(["web", "serve", ".", *options]) == 2
    assert message in capsys.readouterr().err


def test_the_default_port_is_not_one_that_is_in_use() -> None:
    first = free_port()
    with socket.create_server(("127.0.0.1", first)):
        assert free_port() != first


def test_invalid_settings_reach_the_page_which_shows_the_position(site: Path) -> None:
    (site / "site.json").write_text('{"hosts": [],}')
    with command(site) as (port, _):
        response, content = ask(port, "/site.json")
        assert (response.status, content) == (200, b'{"hosts": [],}')
        (site / "site.json").write_text('{"note": "Café"}', encoding="cp1252")
        with pytest.raises(json.JSONDecodeError):  # A page must not run without its hosts.
            json.loads(ask(port, "/site.json")[1].decode(errors="replace"))


def test_the_help_says_which_origins_are_allowed(capsys: pytest.CaptureFixture[str]) -> None:
    for words, default in ("web serve", "only this site's pages"), ("introducer", "all"):
        main([*words.split(), "--help"])
        assert f"repeated (default: {default})" in " ".join(capsys.readouterr().out.split())
