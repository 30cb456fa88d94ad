"""A server and a window connect by codes, when no introducer works."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Callable
from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect

from tests.browser.cluster.window import Window
from tests.browser.mixed.headless import COMMAND, Headless, new_cluster_key

pytestmark = pytest.mark.nightly

if TYPE_CHECKING:
    from playwright.sync_api import BrowserContext

    from tests.browser.site import Site
    from tools.harness.introducer import IntroducerProcess


def read_code(process: subprocess.Popen[str]) -> str:
    """Read the output of `wraft connect` up to its code."""
    assert process.stdout is not None
    for line in process.stdout:
        if re.fullmatch(r"[0-9A-F]{32}-[A-Z2-7]+\n", line):
            return line.strip()
    raise AssertionError("the command has printed no code")


def own_code(window: Window) -> str:
    """Wait for the link that a window shows as its code."""
    button = window.by_id("copy-own-code")
    expect(button).to_have_attribute("data-text", re.compile("#"))
    return str(button.get_attribute("data-text"))


@pytest.mark.parametrize("begins", ["server", "window"])
def test_a_server_and_a_window_connect_by_codes(
    begins: str,
    context: BrowserContext,
    introduced: Site,
    introducer: IntroducerProcess,
    headless: Callable[[str], Headless],
) -> None:
    server, cluster_key = headless("server"), new_cluster_key()
    server.start(cluster_key)
    server.command("init", "--alone")
    server.wait_for(role="leader")
    server.add(1, "from the server")
    introducer.kill()
    window = Window(context, introduced.origins[0])
    window.open("" if begins == "server" else f"#{cluster_key}/")
    window.wait_for("running" if begins == "server" else "opening")
    command = [*COMMAND, "connect", "--data", str(server.directory)]
    pipe = subprocess.PIPE
    with subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True) as process:
        code = read_code(process)
        if begins == "server":
            window.by_id("invite").click()
            window.by_id("connect-by-codes").click()
            window.by_id("code-input").fill(code)
            window.by_id("use-code").click()
            window.wait_for("opening")
        else:
            window.page.get_by_role("button", name="Connect with two codes").click()
        assert process.stdin is not None
        process.stdin.write(own_code(window) + "\n")
        process.stdin.flush()
        if begins == "window":
            window.by_id("code-input").fill(read_code(process))
            window.by_id("use-code").click()
        window.expect_titles("from the server")
        assert process.wait(60) == 0
