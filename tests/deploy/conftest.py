"""A real site, its introducer, and a web server with a configuration of `deploy/`."""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.browser.site import build_all
from tests.deploy.web_servers import SERVERS, Setup, run_web_server
from tools.harness.certificates import self_signed
from tools.harness.introducer import IntroducerProcess
from tools.harness.ports import free_ports
from wraft.web.page.settings import site_json

HOSTS = [f"{name}.example.org" for name in "abc"]


@pytest.fixture(scope="session")
def site_folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A site whose owner has named its hosts."""
    folder = tmp_path_factory.mktemp("deployed") / "site"
    shutil.copytree(build_all(), folder)
    settings = site_json("/v1", HOSTS, target_size=3)
    (folder / "site.json").write_text(settings, encoding="utf-8")
    return folder


@pytest.fixture(scope="module", params=sorted(SERVERS))
def served(
    request: pytest.FixtureRequest, site_folder: Path, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Setup]:
    """The site under three host names, whose port is that of the web server."""
    folder = tmp_path_factory.mktemp(request.param)
    introducer = IntroducerProcess()
    (introducer.port,) = free_ports(1)
    port = next(port for port in free_ports(20) if introducer.port not in (port, port + 1))
    names = (f"--keep-host={host}:{port}" for host in HOSTS)
    introducer.start("--keep", str(folder / "copies"), *names)
    setup = Setup(site_folder, self_signed(folder, *HOSTS), port, introducer.port)
    try:
        with run_web_server(request.param, folder, setup):
            yield setup
    finally:
        introducer.kill()
