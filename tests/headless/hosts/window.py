"""A browser window on a host, with a page of the transport's browser tests."""

from __future__ import annotations

import asyncio
import json
import os
import secrets
import shlex
import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any
from unittest.mock import patch

from playwright._impl._driver import compute_driver_executable
from playwright.async_api import Page, Playwright, async_playwright

from tests.browser.site import start_python
from tests.headless.hosts.network import TIMEOUT, Network
from tools.harness.browsers import launch_options

PAGES = Path(__file__).resolve().parents[2] / "browser/transport"
PORT = 8000


class Window:
    """A window with the page `tests/browser/transport/member_page.py`."""

    def __init__(self, page: Page, node_id: str) -> None:
        self.node_id = node_id
        self._page = page

    async def join(self, introducer: str, key: str) -> None:
        """Start a member in the window."""
        member = f"Member({self.node_id!r}, {introducer!r}, {key!r}, {{}})"
        code = f"member = {member}\nawait member.start()"
        await self._page.evaluate("code => runPython(code)", code)

    async def get(self, expression: str) -> Any:
        """Return the value of a Python expression, in which `member` is the member."""
        return json.loads(await self._page.evaluate("code => evaluatePython(code)", expression))


def link_files(site: Path, directory: Path) -> None:
    """Link a built site and the page into a directory that can be served."""
    for entry in site.iterdir():
        (directory / entry.name).symlink_to(entry)
    (directory / "python.mjs").write_text(start_python(site))
    for name in "member.html", "member_page.py":
        (directory / name).symlink_to(PAGES / name)


@asynccontextmanager
async def window(
    network: Network, host: str, directory: Path, browser_name: str
) -> AsyncIterator[Window]:
    """Open a window on a host, and close it at the end of the block.

    :param directory: the site, which a web server on the same host serves
    """
    async with open_page(network, host, directory, browser_name, "member.html") as page:
        await page.wait_for_function("window.ready")
        yield Window(page, secrets.token_hex(8))


@asynccontextmanager
async def open_page(
    network: Network, host: str, directory: Path, browser_name: str, path: str
) -> AsyncIterator[Page]:
    """Open a page on a host, and close its browser at the end of the block."""
    serve = (sys.executable, "-um", "http.server", str(PORT), "--bind", "127.0.0.1")
    ready = asyncio.Event()
    server = await network.run(
        host, *serve, "--directory", directory, on_line=lambda _: ready.set()
    )
    await server.wait_for(ready.wait())
    async with blank_page(network, host, directory, browser_name) as page:
        await page.goto(f"http://127.0.0.1:{PORT}/{path}")
        yield page


@asynccontextmanager
async def blank_page(
    network: Network, host: str, directory: Path, browser_name: str, *arguments: str
) -> AsyncIterator[Page]:
    """Start a browser with these arguments on a host, and close it at the end of the block."""
    options = launch_options(browser_name)
    options["args"] = [*options.get("args", ()), *arguments]
    async with _playwright(network, host, directory) as playwright:
        kind = playwright.firefox if browser_name == "firefox" else playwright.chromium
        browser = await kind.launch(**options)
        try:
            page = await browser.new_page()
            page.set_default_timeout(TIMEOUT * 1000)
            yield page
        finally:
            await browser.close()


@asynccontextmanager
async def _playwright(network: Network, host: str, directory: Path) -> AsyncIterator[Playwright]:
    """Run Playwright's driver on the host, because it connects to Firefox through a local port."""
    node, _ = compute_driver_executable()
    program = directory / "node-on-host"
    program.write_text(f'#!/bin/sh\nexec {shlex.join(network.enter(host))} {node} "$@"\n')
    program.chmod(0o755)
    manager = async_playwright()
    with patch.dict(os.environ, PLAYWRIGHT_NODEJS_PATH=str(program)):
        playwright = await manager.start()
    try:
        yield playwright
    finally:
        await playwright.stop()
