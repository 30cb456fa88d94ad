"""What the user typed is not lost if the server has no room for it."""

import pytest
from msgspec.structs import replace

from tests.unit.web.shell.browser import Add, Browser, CounterApp, Devices
from wraft.core._state_machine import decode_session_commands, encode_session_commands
from wraft.core.errors import QuotaExceeded
from wraft.web.app import PageOptions

AMOUNTS = range(1, 9)


def drop_all(data: bytes) -> bytes:
    batch = decode_session_commands(data)
    return encode_session_commands(replace(batch, commands=(b"",) * len(batch.commands)))


async def refuse_changes(devices: Devices) -> Browser:
    browser = await devices.add(bootstrap=True)
    room = browser.app.member
    room._node._driver.raft.keepers.screen = drop_all
    for amount in AMOUNTS:
        with pytest.raises(QuotaExceeded):
            await room.propose(Add(amount))
    return browser


async def test_every_discarded_change_is_quoted(devices: Devices) -> None:
    browser = await refuse_changes(devices)
    (message,) = browser.app.member._document.messages.messages
    for amount in AMOUNTS:
        assert f"Delete something, then try again. It contained {amount}." in message.text
    assert not browser.app.member.changes


async def test_changes_that_the_app_keeps_are_counted_and_listed(
    devices: Devices, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(CounterApp, "options", PageOptions(keeps_refused=True))
    browser = await refuse_changes(devices)
    await browser.shows("saving", "Saved on this device. Except for 8 changes.")
    await devices.reload(browser)
    await browser.shows("saving", "Saved on this device. Except for 8 changes.")
    assert "8 of your changes were not saved." in browser.page.text("refused")
    browser.page.window.document.querySelectorAll.return_value = []
    browser.page.click("show-refused")
    assert "then try again. It contained 8." in browser.page.text("question-text")
