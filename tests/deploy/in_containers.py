"""Follows the hosting guide with a real container engine. Only `make test-containers` runs this."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from packaging.utils import canonicalize_name
from playwright.sync_api import Error, Playwright, expect

from tests.browser.cluster.window import Window
from tests.browser.page_scripts import INSTALL
from tests.deploy.visitors import GUIDE, chromium, device
from tests.waiting import wait_until
from tools.harness.repository import ROOT

pytestmark = [pytest.mark.browser, pytest.mark.timeout(1200)]

ORIGIN = "https://localhost"  # Caddy signs certificates for such names itself.


def run(commands: str, folder: Path) -> None:
    variables = {
        "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}",
        "COMPOSE_PROJECT_NAME": "wraft-test",  # never the volumes of a real deployment
    }
    subprocess.run(["bash", "-euc", commands], cwd=folder, env=os.environ | variables, check=True)


def output_in(service: str, command: str, folder: Path) -> str:
    """Run a command in the service's container, and return its output."""
    run(f"docker compose exec -T {service} {command} </dev/null >output", folder)
    return (folder / "output").read_text()


def pinned_versions(requirements: str) -> set[tuple[str, str]]:
    pins = re.findall(r"^(\S+)==(\S+)", requirements, re.MULTILINE)
    return {(canonicalize_name(name), version) for name, version in pins}


def documented(text: str) -> str:
    """Return the guide's first block of commands that contains this text."""
    blocks: list[str] = re.findall(r"```sh\n(.*?)```", GUIDE.read_text(), re.DOTALL)
    return re.sub(
        r"(a\.)?example\.org", "localhost", next(block for block in blocks if text in block)
    )


def assert_no_service_runs_as_root(folder: Path) -> None:
    for service in "wraft", "caddy":
        user_ids = output_in(service, "grep Uid: /proc/1/status", folder).split()[1:]
        assert "0" not in user_ids, f"{service} runs as root"


def assert_versions_are_locked(folder: Path) -> None:
    # pip lists our own packages with their folders instead of versions.
    installed = pinned_versions(output_in("wraft", "pip freeze", folder))
    locked = pinned_versions((ROOT / "requirements/server.txt").read_text())
    assert installed
    assert installed <= locked  # The lock file also covers other platforms.


@pytest.fixture
def folder(tmp_path: Path) -> Iterator[Path]:
    """The folder of the compose file, in a copy of the repository."""
    assert shutil.which("docker"), "This test needs Docker with its Compose plugin."
    for name in "deploy", "packages", "requirements", "tools":
        shutil.copytree(ROOT / name, tmp_path / name, ignore=shutil.ignore_patterns(".env"))
    (tmp_path / "apps").symlink_to(ROOT / "apps")
    folder = tmp_path / "deploy/containers"
    yield folder
    run("docker compose logs --tail 20; docker compose down --volumes", folder)


def test_deploy_update_back_up_and_restore(
    folder: Path, tmp_path: Path, playwright: Playwright
) -> None:
    client = playwright.request.new_context(base_url=ORIGIN, ignore_https_errors=True)

    def is_healthy() -> bool:
        try:
            return client.get("/healthz").ok
        except Error:
            return False

    def visit(link: str, *expected: str, add: str) -> str:
        """Use a new device, so that only the keeper can have the list."""
        wait_until(is_healthy)
        with chromium(playwright, 443) as browser:
            window = Window(device(browser), ORIGIN)
            window.open(link)
            window.wait_for("running")
            window.add(add)
            window.expect_titles(*expected, add)
            window.by_id("invite").click()
            expect(window.by_id("saving")).to_contain_text("You can close this page.")
            return window.fragment

    run(documented("wraft web build") + documented("DOMAIN="), tmp_path)
    link = visit("#new-kept", add="milk")
    assert_no_service_runs_as_root(folder)
    assert_versions_are_locked(folder)
    run(documented("./backup"), folder)
    backup = folder / "keeper.backup"
    assert backup.stat().st_mode & 0o077 == 0
    with chromium(playwright, 443) as browser:
        page = device(browser).new_page()
        page.goto(ORIGIN)
        assert page.evaluate(INSTALL) == "installed", "this Caddy's responses can be cached"

    shutil.copytree(tmp_path / "site", tmp_path / "rebuilt")
    shutil.rmtree(tmp_path / "site")
    assert client.get("/todo/").ok
    (tmp_path / "rebuilt").rename(tmp_path / "site")
    (tmp_path / "site/new.txt").touch(0o600)
    (tmp_path / "site/leak").symlink_to("/etc/passwd")
    read_certificates = "find /data/caddy/certificates -name '*.crt' -exec cat {} +"
    certificates = output_in("caddy", read_certificates, folder)
    run("docker compose up --build --detach", folder)
    wait_until(is_healthy)
    assert output_in("caddy", read_certificates, folder) == certificates
    assert [client.get(path).status for path in ("/new.txt", "/leak")] == [200, 404]

    for damaged in b"", backup.read_bytes()[:-4096]:
        (folder / "damaged").write_bytes(damaged)
        run("./restore damaged 2>&1 | grep 'Nothing was changed'", folder)
    visit(link, "milk", add="tea")
    run("docker compose kill wraft", folder)  # This leaves "tea" in the write-ahead log.
    run(documented("./restore"), folder)
    visit(link, "milk", add="bread")

    run("docker compose down --volumes", folder)
    run(documented("./restore"), folder)
    visit(link, "milk", add="jam")
