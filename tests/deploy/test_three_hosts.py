"""Browsers use a site under three host names, deployed as the guide says."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import BrowserContext, Playwright, expect

from tests.browser.browsers import TIMEOUT
from tests.browser.cluster.keepers import NO_DIRECT_PATH
from tests.browser.cluster.window import Window
from tests.browser.site import build_demo
from tests.deploy.compose import compose_up
from tests.deploy.conftest import HOSTS, deployed, new_setup
from tests.deploy.visitors import GUIDE, chromium, device
from tests.deploy.web_servers import Setup
from tools.harness.demo import Demo
from tools.harness.repository import ROOT

pytestmark = [pytest.mark.browser, pytest.mark.timeout(900)]  # The first build with brotli is slow.

expect.set_options(timeout=TIMEOUT)


def form_cluster(context: BrowserContext, app: str) -> list[Window]:
    windows = [Window(context, f"https://{host}", app) for host in HOSTS]
    for window, link in zip(windows[1:], windows[0].start_cluster(), strict=True):
        window.follow(link)
    for window in windows:
        window.wait_for("running")
    return windows


@pytest.fixture
def guided(tmp_path: Path) -> Iterator[Setup]:
    """Run the commands of the guide's steps in a copy of what they need of the repository."""
    steps = GUIDE.read_text().partition("\n## ")[0]
    commands = "".join(re.findall(r"```sh\n(.*?)```", steps, re.DOTALL))
    functions = 'docker() { echo "$@" > docker-arguments; }\n'
    (tmp_path / "apps").symlink_to(ROOT / "apps")
    folder = tmp_path / "deploy/containers"
    folder.mkdir(parents=True)
    subprocess.run(
        ["bash", "-euc", functions + commands],
        cwd=tmp_path,
        env=os.environ | {"PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}"},
        check=True,
    )
    assert (folder / "docker-arguments").read_text().startswith("compose up ")
    variables = dict(line.split("=", 1) for line in (folder / ".env").read_text().splitlines())
    setup = new_setup(tmp_path / "site", tmp_path)
    with compose_up(folder, variables, setup):
        yield setup


def test_the_guide_leads_to_a_list_that_a_friend_opens_later(
    guided: Setup, playwright: Playwright
) -> None:
    (address,) = re.findall(r"Open <(https://[^/]+)/todo/>", GUIDE.read_text())
    with chromium(playwright, guided.port) as browser:
        ann, ben = (Window(device(browser), address) for _ in range(2))
        ann.open("#new-kept")
        ann.wait_for("running")
        ann.add("milk")
        ann.by_id("invite").click()
        expect(ann.by_id("saving")).to_contain_text("You can close this page.")
        expect(ann.by_id("invite-link")).to_be_visible()
        ann.picture("invitation")
        link = ann.fragment
        ann.close()
        ben.open(link, script=NO_DIRECT_PATH)
        ben.wait_for("running")
        ben.add("tea")
        ben.expect_titles("milk", "tea")
        ben.picture("friend")
    assert ann.errors + ben.errors == []


def test_the_guide_leads_to_todo_and_bench_on_three_hosts(
    guided: Setup, playwright: Playwright
) -> None:
    with chromium(playwright, guided.port) as browser:
        context = device(browser)
        todo = form_cluster(context, "todo")
        todo[2].add("milk")
        for window in todo:
            window.expect_titles("milk")
            expect(window.by_id("saving")).to_contain_text("Saved. 3 devices connected.")
        for window in todo:
            window.close()
        bench = form_cluster(context, "bench")
        for window in bench:
            window.expect_fault_tolerance()
    assert [error for window in todo + bench for error in window.errors] == []


@pytest.mark.nightly
def test_the_check_page_connects(site_folder: Path, tmp_path: Path, playwright: Playwright) -> None:
    with (
        deployed(site_folder, tmp_path) as setup,
        chromium(playwright, setup.port) as browser,
    ):
        page = device(browser).new_page()
        page.goto(f"https://{HOSTS[1]}:{setup.port}/check")  # Caddy adds the missing /
        expect(page.get_by_test_id("answer")).to_contain_text("can connect to others")


@pytest.mark.nightly
def test_a_site_with_three_hosts_can_offer_the_demo(tmp_path: Path, playwright: Playwright) -> None:
    site = shutil.copytree(build_demo(), tmp_path / "site")
    with deployed(site, tmp_path) as setup, chromium(playwright, setup.port) as browser:
        demo = Demo(device(browser).new_page(), f"https://{HOSTS[1]}:{setup.port}/")
        demo.expect_connected()
        demo.windows[0].add("milk")
        demo.windows[2].expect_saved("milk")
        expect(demo.page.get_by_text("Stop the server")).to_have_count(0)
