"""The dialog "Invite"."""

from typing import Any
from unittest.mock import AsyncMock

import pytest
from msgspec.structs import replace

from tests.unit.web.shell.browser import Browser, Devices


async def invite(devices: Devices, **settings: Any) -> Browser:
    """Open the dialog on a site with these settings."""
    browser = await devices.add(bootstrap=True)
    browser.settings = replace(browser.settings, **settings)
    await devices.reload(browser)
    browser.page.window.navigator.share = browser.page.window.navigator.clipboard = AsyncMock()
    await browser.click("invite")
    return browser


async def test_the_dialog_has_the_link_as_text_and_as_a_code(devices: Devices) -> None:
    hosts = ("a.localhost", "b.localhost")
    browser = await invite(devices, hosts=hosts, state="counter")
    own, other = (f"http://{host}/counter/?shared#{browser.key}/" for host in hosts)
    page, write = browser.page, browser.page.window.navigator.clipboard.writeText
    assert "src" not in page.all("code")[0].attributes, "it is drawn after the dialog"
    await browser.until(lambda: "src" in page.all("code")[0].attributes)
    assert str(page.all("code")[0].attributes["src"]).startswith("data:image/svg+xml")
    assert page.all("invite-link")[0].attributes["value"] == own
    assert [link.attributes["href"] for link in page.all("member-link")] == [other]
    assert page.is_shown("share")
    assert page.text("keep-command")
    for button, text in ("copy-link", own), ("copy-command", page.text("keep-command")):
        page.click(button)
        await browser.shows(button, "Copied")
        write.assert_awaited_with(text)
        await browser.shows(button, "Copy")
    page.click("close-invite")
    assert not any(dialog.attributes["modal"] for dialog in page.tags("dialog"))


@pytest.mark.parametrize(
    "settings, advice",
    [
        ({}, "This site has none."),
        ({"keepers": ("ws://127.0.0.1:9/keeper",)}, "is not stored there."),
    ],
)
@pytest.mark.real_clock
async def test_the_dialog_says_that_a_link_to_view_needs_a_keeper(
    devices: Devices, settings: dict[str, Any], advice: str
) -> None:
    browser = await invite(devices, **settings)
    if settings:
        await browser.click("choose-devices")
    assert "Keep this page open" in browser.page.text("together")
    await browser.click("link-to-view")
    assert browser.page.text("view-needs-keeper").endswith(advice)
    assert not browser.page.is_shown("invite-link")
