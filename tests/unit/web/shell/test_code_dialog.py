"""The dialog that connects two devices by codes."""

from __future__ import annotations

import asyncio
from types import SimpleNamespace
from typing import Any, cast

import pytest

from tests.unit.web.shell.browser import Browser
from wraft.transport.common import PeerState, PeerStats
from wraft.transport.webrtc import CodeFault, CodeRefused, find_code
from wraft.transport.webrtc.connection_codes import TakenCode
from wraft.web.page.urls import format_code
from wraft.web.shell import code_dialog
from wraft.web.shell.code_dialog import CodeDialog

OFFER, ANSWER = "A" * 64, "B" * 64
OTHER_KEY = "9" * 32


class Codes:
    """A `CodeExchange` that knows two codes."""

    def __init__(self) -> None:
        self.fault: CodeFault | None = None
        self.offers = 0

    async def make_offer(self) -> str:
        self.offers += 1
        return OFFER

    async def take(self, code: str) -> TakenCode:
        if self.fault is not None:
            raise CodeRefused(self.fault)
        return TakenCode("peer", ANSWER if code == OFFER else None)


class Device:
    """A page with the dialog, and its camera."""

    def __init__(self) -> None:
        browser = Browser()
        self.page, self.key = browser.page, browser.key
        self.codes = Codes()
        self.peers: dict[str, PeerStats] = {}
        self.followed: list[str] = []
        self.sees: str | None = None
        transport = SimpleNamespace(codes=lambda: self.codes, stats=lambda: self.peers)
        runner: Any = SimpleNamespace(key=self.key, transport=transport)
        self.dialog = CodeDialog(
            browser.services, lambda: runner, follow=self.followed.append, scanner=cast("Any", self)
        )

    async def scan(self, _video: Any) -> str:
        if self.sees is None:
            raise OSError("no camera")
        return self.sees

    def stop(self, _video: Any) -> None: ...

    async def click(self, action: str) -> None:
        assert self.dialog.act(action)
        await settle()

    async def paste(self, text: str) -> None:
        self.page.find("testid", "code-input").value = text
        await self.click("use-code")

    @property
    def shown(self) -> str:
        """The code that this device shows."""
        assert self.page.shell.is_shown("own-code")
        found = find_code(self.page.find("testid", "copy-own-code").dataset.text)
        assert found is not None
        return found.code

    @property
    def title(self) -> str:
        return str(self.page.find("field", "codes-title").textContent)


async def settle() -> None:
    for _ in range(10):
        await asyncio.sleep(0)


@pytest.fixture
def device(monkeypatch: pytest.MonkeyPatch) -> Device:
    monkeypatch.setattr(code_dialog, "is_offer", lambda code: code == OFFER)
    return Device()


async def test_the_first_device_shows_an_offer_and_takes_the_answer(device: Device) -> None:
    await device.click("connect-by-codes")
    assert device.page.find("part", "codes").open
    assert device.shown == OFFER
    assert device.page.find("field", "own-code").attributes["src"].startswith("data:image/svg")
    device.sees = f"http://a.localhost/counter/{format_code(device.key, ANSWER)}"
    device.peers = {"peer": PeerStats(PeerState.CONNECTING)}
    await device.click("scan-code")
    device.dialog.poll()
    assert device.page.text("codes-status") == "Connecting…"
    device.peers = {"peer": PeerStats(PeerState.CONNECTED)}
    device.dialog.poll()
    assert device.title == "Connected"
    assert not device.page.shell.is_shown("own-code")


async def test_the_second_device_shows_the_answer(device: Device) -> None:
    await device.dialog.take(OFFER)
    assert (device.title, device.shown) == ("One more step", ANSWER)
    assert not device.page.shell.is_shown("second-code")


async def test_a_device_with_other_data_opens_what_the_offer_belongs_to(device: Device) -> None:
    await device.click("connect-by-codes")
    await device.paste(format_code(OTHER_KEY, ANSWER))
    assert "This code belongs to another document." in device.page.text("codes-problem")
    assert device.followed == []
    await device.paste(format_code(OTHER_KEY, OFFER))
    assert device.followed == [f"#{OTHER_KEY}-{OFFER}"]
