"""A real site, its introducer, and Caddy with the configuration of `deploy/`."""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.browser.site import build_all
from tests.deploy.compose import compose_up
from tests.deploy.web_servers import Setup
from tools.harness.certificates import self_signed
from tools.harness.ports import free_ports
from wraft.web._shell.page.settings import site_json

HOSTS = [f"{name}.example.org" for name in "abc"]


@pytest.fixture(scope="session")
def site_folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A site whose owner has named its hosts."""
    folder = tmp_path_factory.mktemp("deployed") / "site"
    shutil.copytree(build_all(), folder)
    settings = site_json("/v1", HOSTS, target_size=3)
    (folder / "site.json").write_text(settings, encoding="utf-8")
    return folder


def new_setup(site: Path, folder: Path) -> Setup:
    """Return free ports and a certificate for the three host names."""
    port, introducer_port = free_ports(2)
    return Setup(site, self_signed(folder, *HOSTS), port, introducer_port)


@contextmanager
def deployed(site: Path, folder: Path) -> Iterator[Setup]:
    """Serve a site under three host names, whose port is that of the web server."""
    setup = new_setup(site, folder)
    names = [f"{host}:{setup.port}" for host in HOSTS]
    (folder / "containers").mkdir()
    with compose_up(folder / "containers", {"DOMAIN": " ".join(names)}, setup):
        yield setup


@pytest.fixture(scope="module")
def served(site_folder: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Setup]:
    with deployed(site_folder, tmp_path_factory.mktemp("caddy")) as setup:
        yield setup
