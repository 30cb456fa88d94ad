"""Browsers in separate homes connect with nothing but `wraft web serve --keep`."""

from __future__ import annotations

import asyncio
import json
import shutil
import sys
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack
from pathlib import Path

import pytest
from playwright.async_api import Page

from tests.browser.site import build_all
from tests.headless.hosts.network import Network, network
from tests.headless.hosts.program import Program
from tests.headless.hosts.window import blank_page
from tests.waiting import eventually

pytestmark = [
    pytest.mark.browser,
    pytest.mark.nightly,
    pytest.mark.skipif(not shutil.which("nft"), reason="no nft: apt-get install nftables"),
]

WRAFT = (sys.executable, "-um", "wraft")


class Homes:
    """The hosts a, b and c, and a server."""

    def __init__(self, hosts: Network, directory: Path, stack: AsyncExitStack) -> None:
        self.hosts, self._directory, self._stack = hosts, directory, stack
        self._site = build_all()
        self.domain = f"{hosts.address('server')}:8000"

    async def serve(self, *, keeper_host: str | None) -> Program:
        keep = ("--keep", str(self._directory / "keeper"), "--keep-host", keeper_host or "")
        options = ("--host", self.hosts.address("server"), "--port", "8000")
        command = (
            *WRAFT,
            "web",
            "serve",
            str(self._site),
            *options,
            *(keep if keeper_host else ()),
        )
        ready = asyncio.Event()
        server = await self.hosts.run("server", *command, on_line=lambda _: ready.set())
        await server.wait_for(ready.wait())
        return server

    async def open(self, host: str, path: str) -> Page:
        arguments = (
            f"--unsafely-treat-insecure-origin-as-secure=http://{self.domain}",
            "--disable-features=WebRtcHideLocalIpsWithMdns",  # The router has no multicast.
            "--no-proxy-server",
        )
        browser = blank_page(self.hosts, host, self._directory, "chromium", *arguments)
        page = await self._stack.enter_async_context(browser)
        await page.goto(f"http://{self.domain}/{path}")
        return page

    async def form_bench(self, path: str) -> list[Page]:
        """Open bench on each host, and wait until all connections have this path."""
        first = await self.open("a", "bench/")
        await first.wait_for_selector("html[data-raft=running]", state="attached")
        link = f"bench/#{first.url.partition('#')[2]}"
        pages = [first, await self.open("b", link), await self.open("c", link)]
        for page in pages:
            tolerance = page.get_by_test_id("fault-tolerance").filter(has_text="any one may fail")
            await tolerance.wait_for(state="attached")
        await wait_for_paths(first, path)
        return pages


@pytest.fixture
async def homes(tmp_path: Path) -> AsyncIterator[Homes]:
    async with network("server", "a", "b", "c") as hosts, AsyncExitStack() as stack:
        yield Homes(hosts, tmp_path, stack)


async def wait_for_paths(page: Page, path: str) -> None:
    async def have_it() -> bool:
        return (await page.get_by_test_id("links").inner_text()).count(path) == 6

    await eventually(have_it, f"six {path} connections")


async def run_bench(page: Page, **plan: int) -> None:
    text = json.dumps({"warm_up": 0, "seconds": 300, "timeout": 60, **plan})
    result = json.loads(await page.evaluate("plan => bench.run(plan)", text))
    assert (result["errors"], result["writes"]["acknowledged"]) == ({}, plan["iterations"])
    assert result["verdict"]["result"] == "linearizable"


async def test_bench_runs_behind_nat_symmetric_nat_and_blocked_udp(homes: Homes) -> None:
    for host in "abc":
        await homes.hosts.add_nat(host, is_symmetric=host != "a")
    await homes.hosts.block_udp("c")
    await homes.serve(keeper_host=homes.domain)
    a, b, c = await homes.form_bench("via keeper")
    await run_bench(a, iterations=100)
    await run_bench(b, iterations=2000, outstanding=256)
    await run_bench(c, iterations=32, outstanding=16, payload=16_384)
    assert all("server" in direction for direction in await homes.hosts.forwarded())

    await homes.hosts.break_connections("b")
    await run_bench(b, iterations=1)

    await c.get_by_test_id("isolate-seconds").fill("120")
    await c.get_by_test_id("isolate").click()
    await a.get_by_test_id("cards").get_by_text("not connected").first.wait_for()
    await c.get_by_test_id("isolate-seconds").fill("0.1")
    await c.get_by_test_id("isolate").click()
    await run_bench(c, iterations=1)


async def test_a_devices_only_list_connects_two_homes_and_is_not_stored(
    homes: Homes, tmp_path: Path
) -> None:
    for host in "ab":
        await homes.hosts.add_nat(host, is_symmetric=True)
    await homes.serve(keeper_host=homes.domain)
    a = await homes.open("a", "todo/")
    await a.wait_for_selector("html[data-raft=running]", state="attached")
    b = await homes.open("b", f"todo/#{a.url.partition('#')[2]}")
    await b.wait_for_selector("html[data-raft=running]", state="attached")
    await b.fill(".new-todo", "milk")
    await b.press(".new-todo", "Enter")
    await a.locator(".todo-list li", has_text="milk").wait_for()
    lines: list[str] = []
    command = (*WRAFT, "keeper", "list", tmp_path / "keeper")
    listing = await homes.hosts.run("server", *command, on_line=lines.append)
    assert (await listing.wait(), lines[1:]) == (0, [])


async def test_direct_connections_outlive_the_server_and_heal_silently(homes: Homes) -> None:
    server = await homes.serve(keeper_host=homes.domain)
    _, b, _ = await homes.form_bench("WebRTC")
    await homes.hosts.break_connections("b")
    await run_bench(b, iterations=1)
    # The page draws on a timer, so until then its table may still show the broken connections.
    await b.get_by_test_id("bench-state").filter(has_text="No benchmark is running").wait_for()
    await wait_for_paths(b, "WebRTC")
    await server.kill()
    await run_bench(b, iterations=100)


async def test_diagnostics_say_same_network_only_unless_the_keeper_works(homes: Homes) -> None:
    await homes.hosts.add_nat("a")
    for keeper_host in None, "wrong.example", homes.domain:
        server = await homes.serve(keeper_host=keeper_host)
        expected = "any network" if keeper_host == homes.domain else "same network only"
        page = await homes.open("a", "check/")
        await page.wait_for_selector("[data-check]")
        assert expected in await page.get_by_test_id("answer").inner_text()
        await server.kill()
