"""Somebody opens a link while too few devices are there to add it."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect

from tests.browser.accessible import violations
from tests.browser.cluster.window import Window

if TYPE_CHECKING:
    from playwright.sync_api import BrowserContext

    from tests.browser.cluster.conftest import Cluster
    from tests.browser.site import Site


def expect_one_row(window: Window) -> None:
    """On a phone, the whole bar is not much higher than its button, and nothing sticks out."""
    window.page.set_viewport_size({"width": 390, "height": 700})
    bar = window.page.locator(".line:has(.saving)").bounding_box()
    assert bar is not None
    assert bar["height"] < 60
    assert window.page.evaluate("document.documentElement.scrollWidth") <= 390


@pytest.mark.nightly
@pytest.mark.both
def test_a_newcomer_reads_from_a_device_without_a_majority_and_its_change_waits(
    cluster: Cluster, context: BrowserContext, introduced: Site
) -> None:
    organiser, *guests = cluster.windows
    organiser.add("milk")
    expect_one_row(organiser)
    organiser.by_id("invite").click()
    expect(organiser.by_id("together")).to_be_in_viewport()
    organiser.by_id("close-invite").click()
    for guest in guests:
        guest.close()
    expect(organiser.by_id("saving")).to_have_text("Changes wait here. Nobody else is connected.")
    organiser.type("not saved")

    newcomer = Window(context, introduced.origins[3])
    newcomer.open(cluster.fragment)
    newcomer.expect_titles("milk")
    expect(newcomer.by_id("saving")).to_contain_text("Possibly not the newest.")
    newcomer.type("bread")
    expect(newcomer.pending).to_have_count(1)
    expect_one_row(newcomer)
    assert violations(newcomer.page, 360, "light") == []

    organiser.by_id("panel-toggle").click()
    expect(organiser.by_id("new-cluster-title")).to_be_visible()
    expect(organiser.by_id("force-new-cluster")).to_be_hidden()
    expect(organiser.by_id("lost")).to_be_hidden()

    guests[0].open(cluster.fragment)
    for window in (organiser, newcomer):
        expect(window.items).to_have_count(3)
        expect(window.pending).to_have_count(0)
        expect(window.by_id("saving")).to_contain_text("Saved")
    assert newcomer.titles == organiser.titles
    assert newcomer.errors == []
