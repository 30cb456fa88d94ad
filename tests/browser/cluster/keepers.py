"""Keepers that a test can kill, and the phones of the people who use them."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

from playwright.sync_api import BrowserContext, expect

from tests.browser.cluster.window import Window
from tests.browser.site import Site
from tools.harness.introducer import IntroducerProcess

NO_DIRECT_PATH = """
window.RTCPeerConnection = class extends RTCPeerConnection {
    constructor(options) { super({ ...options, iceTransportPolicy: "relay" }); }
    setConfiguration() {}
};
"""


class Keeper:
    """An introducer with a keeper, which can be killed and started again."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.process = IntroducerProcess()

    def start(self, *options: str) -> None:
        self.process.start("--keep", str(self.folder), *options)


class World:
    """A site with keepers, and the phones of five people."""

    def __init__(
        self, context: BrowserContext, site: Site, keepers: list[Keeper], app: str
    ) -> None:
        self.keepers = keepers
        self.phones = [Window(context, origin, app) for origin in site.origins]
        self.link = ""

    def open(self, phone: Window, script: str = "") -> Window:
        phone.open(self.link, script=script)
        phone.page.set_viewport_size({"width": 390, "height": 844})
        phone.wait_for("running")
        self.link = phone.fragment
        return phone

    def share(self, phone: Window) -> None:
        """Press Invite, and wait until the link works without this phone."""
        phone.by_id("invite").click()
        expect(phone.by_id("kind")).to_have_text("Always available")
        expect(phone.by_id("saving")).to_contain_text("You can close this page.")
        expect(phone.by_id("invite-link")).to_be_visible()
        expect(phone.by_id("together")).to_be_hidden()
        phone.picture("link")
        phone.by_id("close-invite").click()

    def begin(self, *titles: str) -> list[Window]:
        """The first person makes a list, copies its link from the address bar, and leaves."""
        first = self.open(self.phones[0])
        for title in titles:
            first.add(title)
        expect(first.by_id("saving")).to_contain_text("You can close this page.")
        first.wait_until_stored()
        first.close()
        return self.phones


MakeWorld = Callable[..., World]
