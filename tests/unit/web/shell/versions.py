"""Makes a device set a version of its list aside, and reads the versions that it has."""

from __future__ import annotations

import json
from typing import Any
from unittest.mock import patch

from tests.unit.web.shell.browser import Add, Browser, Devices
from wraft.core.memory import MemoryNetwork


def totals(browser: Browser) -> list[int]:
    """Return the total in each version, newest first."""
    browser.session.poll()
    daily = browser.session.earlier_versions.daily
    return [json.loads(daily.read(item))["state"]["total"] for item in daily.items()]


async def with_total(devices: Devices, total: int) -> Browser:
    """Start a cluster of its own with the link, out of sight, and bring it to the others."""
    network, devices.network = devices.network, MemoryNetwork()
    browser = await devices.add(bootstrap=True)
    await browser.app.member.propose(Add(total))
    browser.network = devices.network = network
    await devices.reload(browser)
    return browser


async def switch(devices: Devices, victim: Browser, total: int) -> Browser:
    """Start another cluster with the same link, and let the victim's user switch to it."""
    other = await with_total(devices, total)
    await victim.until(lambda: victim.page.is_shown("split"))
    victim.page.click("switch-version")
    assert victim.runner._after_stop is None, "it asks first"
    victim.page.click("confirm")
    return other


def offered(browser: Browser) -> Any:
    """Return the total in the file that the page offers."""
    assert browser.page.is_shown("old-version")
    with patch.object(browser.page, "download") as download:
        browser.page.click("save-old-version")
    return json.loads(download.call_args.args[0])["state"]["total"]


def delete(browser: Browser) -> None:
    before = offered(browser)
    browser.page.click("delete-old-version")
    assert offered(browser) == before, "it asks first"
    browser.page.click("confirm")


def is_old_version(key: str) -> bool:
    return key.startswith("raft-web-old/")


async def set_aside(devices: Devices, browser: Browser) -> None:
    """Let it set its copy aside and join again, as a device does that finds that it was cloned."""
    browser.session.node._started().on_superseded()
    await devices.restarts(browser)
