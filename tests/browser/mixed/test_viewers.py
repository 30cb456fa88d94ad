"""Without keepers, a link to view gets the list from whichever member is there."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect

from tests.browser.cluster.test_view_link import link_to_view
from tests.browser.mixed.headless import Headless
from wraft.transport.common.view_key import ViewKey
from wraft.transport.keeper.feed import room_key

if TYPE_CHECKING:
    from tests.browser.cluster.window import Window
    from tests.browser.site import Site
    from tools.harness.mosquitto import Mosquitto

pytestmark = pytest.mark.slow

COUNT_CHANNELS = """
window.opened = 0;
const create = RTCPeerConnection.prototype.createDataChannel;
RTCPeerConnection.prototype.createDataChannel = function (...options) {
    const channel = create.apply(this, options);
    channel.addEventListener("open", () => { window.opened += 1; });
    return channel;
};
"""


@pytest.mark.nightly
def test_a_viewer_goes_from_a_window_to_a_process_that_it_meets_at_a_broker(
    windows: list[Window], site: Site, broker: Mosquitto, tmp_path: Path
) -> None:
    site.settings(introducer=broker.url)
    ann, neighbour, _ = windows
    link, *_ = ann.start_cluster()
    ann.add("Bread")
    neighbour.open(link_to_view(ann))
    neighbour.expect_titles("Bread")
    ann.add("Milk")
    neighbour.expect_titles("Bread", "Milk")

    process = Headless(tmp_path / "member", broker.url)
    try:
        process.start(link)
        status = process.wait_for(role="leader", settled=True)
        process.wait_for(voters=[status["node_id"]], settled=True)
        ann.close()
        process.add(1, "Eggs")
        neighbour.expect_titles("Bread", "Milk", "Eggs")
        expect(neighbour.by_id("view-bar")).to_contain_text("Changes appear")
    finally:
        process.kill()


@pytest.mark.nightly
def test_a_viewer_learns_that_the_link_was_replaced(windows: list[Window]) -> None:
    ann, neighbour, _ = windows
    ann.start_cluster()
    ann.add("before")
    neighbour.open(link_to_view(ann))
    neighbour.expect_titles("before")
    ann.by_id("invite").click()
    ann.by_id("new-link").click()
    ann.by_id("make-link").click()
    expect(ann.by_id("message")).to_contain_text("This is the new link.")
    ann.add("after")
    expect(neighbour.by_id("view-bar")).to_contain_text("This list has a new link")
    assert neighbour.titles == ["before"]


def test_a_page_that_runs_a_member_in_the_viewers_room_gets_nowhere(windows: list[Window]) -> None:
    ann, changed, _ = windows
    ann.start_cluster()
    ann.add("Bread")
    key = room_key(ViewKey.parse(link_to_view(ann)))
    term, members = ann.fact("term"), ann.fact("members")
    changed.open(f"#{key}/", script=COUNT_CHANNELS)
    changed.page.wait_for_function("() => window.opened >= 2")  # Its first link was ended.
    ann.add("Milk")
    assert (ann.role, ann.fact("term"), changed.titles) == ("leader", term, [])
    assert ann.fact("members") == members
