"""The page of the bench in three windows: runs, charts, members and faults."""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect

from tests.browser.accessible import violations

if TYPE_CHECKING:
    from playwright.sync_api import Locator

    from tests.browser.cluster.conftest import Cluster
    from tests.browser.cluster.window import Window

NAMES = ["wraft0", "wraft1", "wraft2"]
SHAPES = [(1400, "light"), (640, "dark"), (360, "light")]

DRAWN = """canvas => {
    const { data } = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height);
    const colours = new Set();
    for (let at = 0; at < data.length; at += 4)
        if (data[at + 3] > 200) colours.add(data.slice(at, at + 3).join());
    return colours.size;
}"""
"""Counts the colours of a chart. An empty one has one or two."""

NOTE_SAVED = """() => {
    const make = URL.createObjectURL;
    URL.createObjectURL = (blob) => { window.saved = blob.text(); return make.call(URL, blob); };
}"""

COUNT_CONNECTIONS = """() => {
    window.connections = 0;
    window.RTCPeerConnection = new Proxy(RTCPeerConnection, {
        construct: (make, args) => { window.connections += 1; return new make(...args); },
    });
}"""


@pytest.mark.nightly
def test_runs_members_and_faults_are_shown_in_three_windows(bench: Cluster) -> None:
    """One test, because forming a cluster takes most of the time."""
    members_and_links_are_shown(bench)
    a_run_is_shown_in_all_windows_and_can_be_downloaded(bench)
    faults_affect_the_member_of_their_window(bench)


def a_run_is_shown_in_all_windows_and_can_be_downloaded(bench: Cluster) -> None:
    window, second, third = bench.windows
    window.page.bring_to_front()  # in Firefox only the tab in front has a focus
    field = window.by_id("field-outstanding")
    field.fill("5000")
    window.by_id("bench-start").click()
    error = window.page.locator("#bench-field-outstanding-error")
    expect(error).to_have_text("Concurrency must be 1 to 4,096, not 5,000.")
    expect(field).to_be_focused()
    found = {"a problem": violations(window.page, 640, "light")}

    field.fill("64")
    window.by_id("field-reads").fill("50")
    window.by_id("field-seconds").fill("600")
    window.by_id("field-warm_up").fill("0.5")
    window.by_id("bench-start").click()
    expect(window.by_id("bench-stop")).to_be_focused()
    expect(second.by_id("bench-state")).to_contain_text("Running in wraft0: 64 at a time")
    expect(second.by_id("bench-start")).to_be_disabled()
    # As if both windows had been clicked at the same time.
    second.by_id("standard-start").evaluate("button => (button.disabled = false, button.click())")
    refusal = second.page.locator("header .form-error")
    expect(refusal).to_contain_text("a run is in progress in another window")
    expect(_card(third, "wraft0").locator("[data-fact=run]")).to_contain_text("50 % reads")
    expect(window.by_id("marks")).to_contain_text("s: measuring")
    expect(window.by_id("figure-p99")).to_contain_text(re.compile("[1-9]"))
    window.by_id("bench-stop").click()
    expect(window.by_id("bench-start")).to_be_visible()
    expect(window.by_id("bench-state")).to_have_text("No benchmark is running.")
    expect(refusal).to_be_empty()

    expect(window.by_id("verdict")).to_contain_text(re.compile(r"^Linearizable \([1-9]"))
    expect(window.by_id("summary")).to_contain_text(
        re.compile(r"^[1-9][\d,]* iterations in [\d.]+ seconds \([1-9]")
    )
    for name in ("rate", "p50", "p99", "max"):
        expect(window.by_id(f"figure-{name}")).to_contain_text(re.compile("[1-9]"))
    expect(window.by_id("figure-errors")).to_have_text("0")
    for name in ("throughput", "latency", "distribution"):
        assert window.by_id(f"chart-{name}").locator("canvas").evaluate(DRAWN) > 10

    result = json.loads(_download(window, "bench-result-json"))
    assert (result["ended"], result["verdict"]["result"]) == ("stopped", "linearizable")
    assert result["reads"]["acknowledged"] > 0 < result["writes"]["acknowledged"]
    assert result["environment"]["browser"] == window.page.evaluate("navigator.userAgent")
    assert "at,seconds,measured,writes" in _download(window, "bench-result-csv")
    assert json.loads(_download(window, "raft-state-json"))["voters"]

    found |= {f"after {shape}": violations(window.page, *shape) for shape in SHAPES}
    assert {state: problems for state, problems in found.items() if problems} == {}


def members_and_links_are_shown(bench: Cluster) -> None:
    leader = bench.wait_for_leader(bench.windows)
    for window in bench.windows:
        cards = window.by_id("cards").locator("h3 [data-fact=title]")
        expect(cards).to_have_text(NAMES)
        expect(window.by_id("links").get_by_text("WebRTC")).to_have_count(6)
        expect(window.by_id("log-description")).to_contain_text("committed up to")
        expect(window.by_id("positions").locator("li")).to_have_count(2)
    expect(leader.by_id("positions")).to_contain_text("from the leader")
    leader.page.get_by_text("Show all values").click()
    expect(leader.by_id("raw-state")).to_contain_text(re.compile(r"match index +\d"))


def faults_affect_the_member_of_their_window(bench: Cluster) -> None:
    leader, *followers = bench.by_role()
    followers[0].by_id("step-down").click()
    expect(leader.by_id("role")).to_have_text("follower")
    message = followers[0].by_id("fault-message")
    expect(message).to_have_text(re.compile(r"wraft\d is the leader now\."))

    isolated = bench.wait_for_leader(bench.windows)
    others = [window for window in bench.windows if window is not isolated]
    isolated.by_id("isolate-seconds").fill("long")
    isolated.by_id("isolate").click()
    expect(isolated.page.locator("#bench-isolate-error")).to_have_text(
        "Seconds must be a number, not 'long'."
    )
    isolated.by_id("isolate-seconds").fill("120")
    isolated.by_id("isolate").click()
    expect(isolated.by_id("countdown")).to_contain_text("Isolated for")
    bench.wait_for_leader(others)
    expect(isolated.by_id("drop-link")).to_have_count(0)
    # By now, a page whose peers had really gone would offer to continue without them.
    expect(isolated.by_id("countdown")).to_have_text(re.compile(r"for (10\d|\d\d) more"))
    expect(isolated.page.get_by_text("is paused")).to_have_count(0)
    isolated.by_id("isolate-seconds").fill("0.1")
    isolated.by_id("isolate").click()
    expect(isolated.by_id("drop-link")).to_have_count(2)
    expect(isolated.by_id("role")).to_have_text("follower")
    expect(isolated.by_id("countdown")).to_be_empty()

    isolated.page.evaluate(COUNT_CONNECTIONS)
    isolated.by_id("drop-link").first.click()
    expect(isolated.by_id("fault-message")).to_contain_text("was dropped")
    isolated.page.wait_for_function("connections > 0")  # it may reconnect immediately
    expect(isolated.by_id("drop-link")).to_have_count(2)

    isolated.by_id("leave").click()
    isolated.wait_for("error")
    expect(isolated.page.get_by_text("This device has stopped")).to_be_visible()
    expect(_card(others[0], _name(isolated))).to_contain_text("not connected")
    expect(_card(others[0], _name(isolated)).locator(".role")).to_be_empty()
    isolated.page.get_by_role("button", name="Continue").click()
    isolated.wait_for("running")
    expect(_card(others[0], _name(isolated))).not_to_contain_text("not connected")


def _name(window: Window) -> str:
    return window.origin.removeprefix("http://").partition(".")[0]


def _card(window: Window, name: str) -> Locator:
    return window.by_id("cards").locator("li", has_text=name)


def _download(window: Window, button: str) -> str:
    browser = window.page.context.browser
    if browser is not None and browser.browser_type.name == "firefox":
        # Its driver does not report downloads: take what the page passes to the browser.
        window.page.evaluate(NOTE_SAVED)
        window.by_id(button).click()
        return str(window.page.evaluate("saved"))
    with window.page.expect_download() as download:
        window.by_id(button).click()
    return Path(download.value.path()).read_text(encoding="utf-8")
