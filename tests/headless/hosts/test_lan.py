"""Three laptops without a domain, internet access or an installed certificate use `make lan`."""

from __future__ import annotations

import asyncio
import shutil
import sys
from contextlib import AsyncExitStack
from pathlib import Path

import pytest
from playwright.async_api import Error, Page, expect

from tests.browser.site import build_all
from tests.headless.hosts.network import TIMEOUT, network
from tests.headless.hosts.window import blank_page

pytestmark = [
    pytest.mark.browser,
    pytest.mark.nightly,
    pytest.mark.skipif(not shutil.which("caddy"), reason="no caddy: `make servers` installs it"),
]

LAPTOPS = ("ann", "ben", "eve")
NO_MDNS = "--disable-features=WebRtcHideLocalIpsWithMdns"  # The router has no multicast.


async def accept_warning(page: Page, url: str) -> None:
    with pytest.raises(Error, match="ERR_CERT_AUTHORITY_INVALID"):
        await page.goto(url)
    await page.click("#details-button")
    await page.click("#proceed-link")
    await page.wait_for_selector("html[data-raft=running]", state="attached")


async def test_three_laptops_share_a_list(tmp_path: Path) -> None:
    site = build_all()
    async with network(*LAPTOPS) as hosts, AsyncExitStack() as stack:
        urls: asyncio.Queue[str] = asyncio.Queue()
        server = await hosts.run(
            "ann",
            *("unshare", "--pid", "--kill-child"),  # Killing the server must also end its Caddy.
            *(sys.executable, "-m", "tools.lan", site, tmp_path / "lan"),
            on_line=lambda line: urls.put_nowait(line.strip()) if "https://" in line else None,
        )
        url = await server.wait_for(urls.get())
        assert url == f"https://{hosts.address('ann')}:8443/"
        url = url.replace("https:", "http:") + "todo/"  # as typed without a scheme
        pages = []
        for laptop in LAPTOPS:
            browser = blank_page(hosts, laptop, tmp_path, "chromium", NO_MDNS)
            page = await stack.enter_async_context(browser)
            pages.append(page)
            await accept_warning(page, url)
            await page.fill(".new-todo", laptop)
            await page.press(".new-todo", "Enter")
            await page.locator(".todo-list").get_by_text(laptop).wait_for()
            await page.get_by_test_id("invite").click()
            if laptop == LAPTOPS[0]:  # The creator is asked where to store the list.
                await page.get_by_test_id("choose-devices").click()
            url = await page.get_by_test_id("invite-link").input_value()
        for page in pages:
            items = page.locator(".todo-list li .view label")
            await expect(items).to_have_text(list(LAPTOPS), timeout=TIMEOUT * 1000)
