"""The demo's front page shows Raft between three windows, and says what really happens."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import BrowserContext, Route, expect

from tests.browser.accessible import SHAPES, violations
from tests.browser.cluster.window import Window
from tests.browser.site import build_demo
from tools.harness.demo import Demo, Server, serve

SUGGESTIONS = (
    "Add an item",
    "Close the leader",
    "Close a second window",
    "Reopen a window",
    "Stop the server",
)
BOOKMARKS = (
    "() => Object.keys(localStorage).filter(key => /^raft-web\\/demo-todo\\/\\w+$/.test(key))"
)


@pytest.fixture(scope="module")
def folder() -> Path:
    return build_demo()


@pytest.fixture
def server(folder: Path) -> Iterator[Server]:
    with serve(folder) as server:
        yield server


@pytest.fixture
def demo(browser_with_workers: BrowserContext, server: Server) -> Demo:
    demo = Demo(browser_with_workers.new_page(), server.url)
    demo.expect_connected()
    return demo


@pytest.mark.both
def test_each_suggestion_is_confirmed_once_it_has_happened(demo: Demo, server: Server) -> None:
    demo.expect_confirmed()
    demo.windows[1].add("milk")
    for window in demo.windows:
        window.expect_saved("milk")
        expect(window.entry("milk").last).to_contain_text("✓")
    demo.expect_confirmed(*SUGGESTIONS[:1])

    leader, second, last = demo.leader_first()
    expect(leader.role).to_have_text("Leader")
    term = leader.panel.locator(".term").inner_text()
    leader.press("Close")
    demo.expect_confirmed(*SUGGESTIONS[:2])
    assert demo.leader_first()[0] is not leader
    expect(last.panel.locator(".term")).not_to_have_text(term)

    second.press("Close")
    expect(demo.summary).to_contain_text("No majority")
    demo.expect_confirmed(*SUGGESTIONS[:2])
    last.add("tea")
    demo.expect_confirmed(*SUGGESTIONS[:3])
    expect(last.app.locator(".todo-list li.pending label")).to_have_text("tea")

    second.press("Reopen")
    demo.expect_confirmed(*SUGGESTIONS[:4])
    second.expect_saved("milk", "tea")

    leader.press("Reopen")
    demo.expect_connected()
    server.stop()
    expect(demo.summary).to_contain_text("The server is down.")
    demo.expect_confirmed(*SUGGESTIONS[:4])
    leader.add("rice")
    demo.expect_confirmed(*SUGGESTIONS)
    for window in demo.windows:
        window.expect_saved("milk", "tea", "rice")

    last.press("Close")
    last.press("Reopen")
    expect(last.error).to_contain_text(re.compile(f"{last.name} .* cannot be reached"))
    expect(demo.summary).to_contain_text("run “make demo” again")


@pytest.mark.nightly
def test_a_second_tab_takes_over_all_three_windows(demo: Demo, server: Server) -> None:
    demo.windows[0].add("milk")
    demo.windows[0].expect_saved("milk")
    second = Demo(demo.page.context.new_page(), server.url)
    second.expect_connected()
    second.windows[2].expect_saved("milk")
    expect(demo.summary).to_contain_text("runs in another tab")


@pytest.mark.nightly
def test_windows_that_cannot_find_each_other_say_why(
    context: BrowserContext, server: Server
) -> None:
    page = context.new_page()
    settings = {"hosts": [f"{name}.wraft.localhost" for name in "abc"], "introducer": "/missing"}
    page.route("**/site.json", lambda route: route.fulfill(json=settings))
    demo = Demo(page, server.url)
    for window in demo.windows:
        expect(window.error).to_contain_text(f"{window.name} is not connected. The server cannot")

    page.add_init_script("delete window.RTCPeerConnection")
    page.reload()
    expect(demo.summary).to_contain_text("this browser has no WebRTC")


@pytest.mark.nightly
@pytest.mark.both
def test_a_leader_that_is_cut_off_commits_nothing_until_it_is_back(demo: Demo) -> None:
    leader, second, last = demo.leader_first()
    last.press("Close")
    leader.press("Cut off")
    expect(leader.app.get_by_test_id("saving")).to_contain_text("Changes wait here.")
    leader.add("milk")
    last.press("Reopen")
    second.add("tea")
    last.expect_saved("tea")
    leader.expect_saved()
    leader.press("Reconnect")
    for window in demo.windows:
        window.expect_saved("tea", "milk")


@pytest.mark.nightly
def test_the_list_survives_a_reload_until_the_visitor_starts_over(demo: Demo) -> None:
    demo.windows[0].add("milk")
    demo.windows[2].expect_saved("milk")
    demo.page.reload()
    demo.expect_connected()
    demo.windows[1].expect_saved("milk")
    demo.expect_confirmed()

    demo.page.get_by_role("button", name="Start over").click()
    demo.expect_connected()
    for window in demo.windows:
        window.expect_saved()
        assert len(window.app.locator("html").evaluate(BOOKMARKS)) == 1


@pytest.mark.nightly
def test_the_demo_neither_shows_nor_deletes_a_private_list(
    context: BrowserContext, server: Server
) -> None:
    private = Window(context, server.url.rstrip("/"))
    private.open()
    private.wait_for("running")
    private.add("secret")
    private.expect_titles("secret")
    demo = Demo(context.new_page(), f"{server.url}demo-todo/{private.fragment}")
    demo.expect_connected()
    first = demo.windows[0]
    first.add("milk")
    first.expect_saved("milk")

    move = "(root, hash) => { root.id = 'before'; location.hash = hash }"
    first.app.locator("html").evaluate(move, private.fragment)
    expect(first.app.locator("html:not(#before)[data-raft=running]")).to_be_attached()
    first.expect_saved("milk")

    private.close()
    demo.page.get_by_role("button", name="Start over").click()
    demo.expect_connected()
    demo.page.get_by_role("link", name="A list to share").click()
    expect(demo.page.locator("html")).to_have_attribute("data-raft", "running")
    expect(demo.page.locator(".todo-list label")).to_have_text(["secret"])


@pytest.mark.nightly
@pytest.mark.both
def test_one_click_runs_the_benchmark(demo: Demo) -> None:
    demo.page.get_by_role("link", name="Run the benchmark").click()
    first, _, last = demo.windows
    expect(last.app.get_by_test_id("bench-state")).to_contain_text("Running in")
    expect(first.app.get_by_test_id("verdict")).to_contain_text("Linearizable")


@pytest.mark.nightly
def test_the_page_says_which_window_cannot_start_and_why(
    context: BrowserContext, server: Server
) -> None:
    page = context.new_page()
    page.route("http://b.wraft.localhost:*/**", lambda route: route.abort())
    page.route("http://c.wraft.localhost:*/**/app.bin", lambda route: route.fulfill(status=404))
    demo = Demo(page, server.url)
    first, second, last = demo.windows
    expect(second.error).to_contain_text(re.compile(r"b\.wraft\.localhost:\d+ cannot be reached"))
    expect(last.error).to_contain_text("app.bin (404)")
    expect(demo.summary).to_contain_text("Window 2 and Window 3")
    expect(first.error).to_be_empty()

    page.unroute_all()
    for window in second, last:
        window.press("Close")
        window.press("Reopen")
    demo.expect_connected()


@pytest.mark.nightly
def test_the_page_explains_which_host_names_it_needs(
    context: BrowserContext, server: Server
) -> None:
    demo = Demo(context.new_page(), server.url.replace("a.wraft.localhost", "localhost"))
    expect(demo.summary.get_by_role("link")).to_have_attribute("href", server.url)

    def one_host(route: Route) -> None:
        route.fulfill(body=json.dumps({"hosts": ["localhost"]}))

    demo.page.route("**/site.json", one_host)
    demo.page.reload()
    expect(demo.summary).to_contain_text("need three host names, but this site has 1")


@pytest.mark.nightly
def test_the_front_page_is_accessible(demo: Demo) -> None:
    demo.windows[0].add("milk")
    demo.expect_confirmed(*SUGGESTIONS[:1])
    demo.windows[2].press("Close")
    for width, scheme in SHAPES:
        assert violations(demo.page, width, scheme) == []
        assert demo.page.evaluate("document.documentElement.scrollWidth") <= width
