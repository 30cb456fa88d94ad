"""The legends of the charts."""

from __future__ import annotations

import re

import pytest
from playwright.sync_api import BrowserContext, expect

from tests.browser.cluster.window import Window
from tests.browser.site import Site

pytestmark = pytest.mark.nightly

NUMBER = re.compile(r"\d")


def test_a_legend_shows_only_the_sample_that_the_user_points_at(
    context: BrowserContext, site: Site
) -> None:
    """Any other sample would be mistaken for the result of the run."""
    site.settings(target_size=1)
    window = Window(context, site.origins[0], "bench")
    window.open()
    window.by_id("field-seconds").fill("1")
    window.by_id("field-warm_up").fill("0")
    window.by_id("bench-start").click()
    expect(window.by_id("verdict")).to_contain_text("Linearizable")
    chart = window.by_id("chart-throughput")
    expect(chart).to_contain_text("writes/s")
    values = window.page.locator(".u-value").filter(has_text=NUMBER)
    assert values.all_text_contents() == []
    chart.locator(".u-over").hover()
    expect(chart.locator(".u-series", has_text="writes/s").get_by_text(NUMBER)).to_be_visible()
    window.page.mouse.move(0, 0)
    expect(values).to_have_count(0)
