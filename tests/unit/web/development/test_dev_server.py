"""What `wraft web dev` exposes, and to whom."""

import re
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.unit.web.http_requests import FOREIGN_HOSTS, UPGRADE, ask
from tools.harness.repository import ROOT
from wraft.web._tools.cli import create_app

pytestmark = pytest.mark.nightly


@pytest.fixture(scope="module")
def port(tmp_path_factory: pytest.TempPathFactory) -> Iterator[int]:
    app: Path = tmp_path_factory.mktemp("dev") / "groceries"
    create_app(app)
    (app / ".gitignore").write_text("*.key\n")
    for name in ".env", "groceries/.env", "groceries/cluster.key":
        (app / "src" / name).write_text("TOP SECRET")
    (app / "src/groceries/words.txt").write_text("public words")
    (app / "src/groceries/link.txt").symlink_to(".env")
    with dev(app) as port:
        yield port


@contextmanager
def dev(app: Path) -> Iterator[int]:
    command = [sys.executable, "-m", "wraft", "web", "dev", str(app), "--no-open", "--port", "0"]
    # The repository has a cache of wheels.
    with subprocess.Popen(command, cwd=ROOT, stdout=subprocess.PIPE, text=True) as process:
        try:
            assert process.stdout is not None
            links = (re.search(r"localhost:(\d+)/", line) for line in process.stdout)
            yield int(next(filter(None, links))[1])
        finally:
            process.send_signal(signal.SIGINT)
            process.communicate(timeout=60)


def test_hidden_and_ignored_files_are_not_served(port: int) -> None:
    archive = ask(port, "/dev/app.bin")[1]
    assert b"public words" in archive
    assert b"TOP SECRET" not in archive


@pytest.mark.parametrize("host", FOREIGN_HOSTS)
def test_a_foreign_host_gets_nothing(port: int, host: str) -> None:
    for path in "/", "/dev/app.bin", "/dev/events", "/healthz":
        assert ask(port, path, "HEAD", Host=host)[0].status == 403, path
    assert ask(port, "/v1", Host=host, **UPGRADE)[0].status == 403


def test_only_the_hosts_of_the_three_windows_can_frame_the_app(port: int) -> None:
    response, _ = ask(port, "/groceries/", Host=f"window0.wraft-web.localhost:{port}")
    hosts = " ".join(f"window{number}.wraft-web.localhost:{port}" for number in range(3))
    policy = f"frame-ancestors 'self' {hosts}"
    assert response.headers["Content-Security-Policy"] == policy


@pytest.mark.timeout(600)
def test_only_the_apps_windows_can_read_from_vite(tmp_path: Path) -> None:
    """By default, Vite lets every page of `localhost` read the whole project."""
    create_app(tmp_path / "groceries", react=True)
    with dev(tmp_path / "groceries") as port:
        vite = re.search(rb"http://127\.0\.0\.1:(\d+)", ask(port, "/groceries/")[1])
        assert vite is not None

        def may_read(origin: str) -> bool:
            response, _ = ask(int(vite[1]), "/view/App.tsx", Origin=origin)
            assert response.status == 200
            return "Access-Control-Allow-Origin" in response.headers

        for number in range(3):
            assert may_read(f"http://window{number}.wraft-web.localhost:{port}")
        for host in "localhost", "127.0.0.1", "window0.wraft-web.localhost", "example.org":
            assert not may_read(f"http://{host}:3000")
        # Without CORS, a page can run a script and print its functions, or inspect a style.
        for kind, status in ("script", 403), ("style", 403), ("", 403), ("image", 200):
            response, _ = ask(int(vite[1]), "/view/App.tsx", "GET", **{"Sec-Fetch-Dest": kind})
            assert response.status == status, kind
