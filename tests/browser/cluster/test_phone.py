"""A phone: a narrow window whose network comes and goes."""

from __future__ import annotations

import pytest
from playwright.sync_api import BrowserContext, expect

from tests.browser.cluster.window import Window
from tests.browser.site import Site

# Playwright can take the network from a page, but not from its WebRTC connections.
NETWORK = """
let online = true;
const sockets = new Set();
window.WebSocket = class extends WebSocket {
    constructor(url) {
        super(online ? url : "ws://127.0.0.1:9/");
        sockets.add(this);
    }
};
const create = RTCPeerConnection.prototype.createDataChannel;
const send = RTCDataChannel.prototype.send;
RTCDataChannel.prototype.send = function (data) {
    if (online) send.call(this, data);
};
RTCPeerConnection.prototype.createDataChannel = function (...options) {
    const channel = create.apply(this, options);
    channel.addEventListener("message", (event) => online || event.stopImmediatePropagation());
    return channel;
};
window.setOnline = (value) => {
    online = value;
    if (!online) for (const socket of sockets) socket.close();
};
"""


@pytest.mark.nightly
@pytest.mark.both
def test_a_phone_keeps_its_changes_while_its_network_comes_and_goes(windows: list[Window]) -> None:
    first, second, phone = windows
    first.start_cluster()
    second.open(first.fragment)
    phone.open(first.fragment, script=NETWORK)
    phone.page.set_viewport_size({"width": 360, "height": 640})
    for window in windows:
        window.wait_for("running")
        window.expect_fault_tolerance()
    titles = []
    for turn in ("once", "twice"):
        phone.page.evaluate("setOnline(false)")
        expect(phone.by_id("saving")).to_contain_text("Nobody else is connected")
        assert phone.page.evaluate("document.documentElement.scrollWidth") <= 360
        phone.type(f"from the phone {turn}")
        expect(phone.pending).to_have_count(1)
        first.add(f"from the others {turn}")
        phone.page.evaluate("setOnline(true)")
        titles += [f"from the others {turn}", f"from the phone {turn}"]
        for window in windows:
            window.expect_titles(*titles)
            window.expect_fault_tolerance()


FONT_SIZE = "one => parseFloat(getComputedStyle(one).fontSize)"
LINES = "one => Math.round(one.offsetHeight / parseFloat(getComputedStyle(one).lineHeight))"


@pytest.mark.nightly
@pytest.mark.parametrize("app", ["todo", "booking"])
@pytest.mark.only_browser("chromium")  # Firefox cannot change its text size while it runs.
def test_large_text_enlarges_the_list_and_fits_into_the_bar(
    context: BrowserContext, introduced: Site, app: str
) -> None:
    phone = Window(context, introduced.origins[0], app)
    phone.open()
    page = phone.page
    page.set_viewport_size({"width": 360, "height": 640})
    phone.wait_for("running")
    field = page.locator("#app-root form input")
    for title in "Saturday morning", "Decorations":
        field.fill(title)
        field.press("Enter")
    text = page.locator("#app-root li").get_by_text("Decorations")
    normal = text.evaluate(FONT_SIZE)
    context.new_cdp_session(page).send("Page.setFontSizes", {"fontSizes": {"standard": 24}})
    expect(text).to_have_css("font-size", f"{1.5 * normal:g}px")
    phone.picture("large")
    assert phone.by_id("saving").evaluate(LINES) <= 2
    assert page.evaluate("document.documentElement.scrollWidth") <= 360
