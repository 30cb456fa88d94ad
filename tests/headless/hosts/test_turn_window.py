"""A browser window and a native member without a route connect through a TURN server."""

from __future__ import annotations

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

import pytest

from tests.browser.site import build_all
from tests.headless.hosts.cluster import Cluster
from tests.headless.hosts.network import network
from tests.headless.hosts.turn_server import needs_coturn, run_turn_server
from tests.headless.hosts.window import Window, link_files, window
from tests.waiting import eventually
from tools.harness.browsers import CHROMIUM, FIREFOX
from tools.harness.introducer import turn_secret_options

pytestmark = [pytest.mark.browser, pytest.mark.nightly, needs_coturn]

EXECUTABLES = {"chromium": CHROMIUM, "firefox": FIREFOX}
SECRET = "known to the TURN server"


@asynccontextmanager
async def separated(directory: Path, browser_name: str) -> AsyncIterator[tuple[Window, Cluster]]:
    """Start a window and a native member."""
    if not EXECUTABLES[browser_name]:
        pytest.skip(f"{browser_name} is not on PATH: `make browser` installs it")
    site = directory / "site"
    site.mkdir()
    link_files(build_all(), site)
    async with network("native", "window", "middle") as hosts:
        await hosts.remove_route("native", "window")
        await hosts.remove_route("window", "native")
        url = await run_turn_server(hosts, "middle", directory, SECRET)
        options = ("--turn-url", url, *turn_secret_options(directory, SECRET))
        introducer = await hosts.run_introducer("middle", *options)
        async with window(hosts, "window", site, browser_name) as page:
            cluster = Cluster(hosts, introducer, directory, "native")
            await cluster.start()
            await page.join(introducer, cluster.key)
            yield page, cluster


async def test_a_window_and_a_native_member_connect_through_the_turn_server(
    tmp_path: Path, browser_name: str
) -> None:
    async with separated(tmp_path, browser_name) as (window, cluster):
        (native,) = cluster.members

        async def are_connected() -> bool:
            peers = await window.get("member.peers")
            return peers == [native.node_id] and bool(native.events("PeerConnected"))

        await eventually(are_connected, "a connection")
        assert all("middle" in direction for direction in await cluster.network.forwarded())
