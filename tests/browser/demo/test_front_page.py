"""The demo's front page shows Raft between three windows, and says what really happens."""

from __future__ import annotations

import ast
import json
import re
import shutil
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from playwright.sync_api import BrowserContext, Locator, Route, expect

from tests.browser.accessible import SHAPES, violations
from tests.browser.cluster.window import Window
from tests.browser.site import build_todo
from tests.waiting import wait_until
from tools.harness.demo import Demo, Server, serve
from tools.harness.repository import ROOT

SUGGESTIONS = (
    "Add an item",
    "Let a rule refuse",
    "Close the leader",
    "Close another one",
    "Reopen a window",
    "Stop the server",
)
BOOKMARKS = (
    "() => Object.keys(localStorage).filter(key => /^raft-web\\/demo-todo\\/\\w+$/.test(key))"
)
BLOCK_WEBRTC = """window.RTCPeerConnection = class extends RTCPeerConnection {
    constructor(settings) { super({ ...settings, iceTransportPolicy: "relay" }); }
};"""
"""Like a VPN or a machine with only loopback, this leaves WebRTC without any address."""


def source_of(command: str) -> str:
    source = (ROOT / "apps/todo/src/todo/state.py").read_text()
    (node,) = (node for node in ast.walk(ast.parse(source)) if getattr(node, "name", "") == command)
    return f"@command {ast.get_source_segment(source, node)}"


@pytest.fixture
def demo(browser_with_workers: BrowserContext, server: Server) -> Demo:
    demo = Demo(browser_with_workers.new_page(), server.url)
    demo.expect_connected()
    return demo


def shows_end_of_log(panel: Locator, original: Locator) -> bool:
    """A member may keep no entries from before its snapshot, and then shows fewer."""
    rows, all_rows = (side.locator("tbody tr").all_text_contents() for side in (panel, original))
    return bool(rows) and rows == all_rows[-len(rows) :]


def take_and_delete_the_last_seat(demo: Demo) -> None:
    python = demo.page.get_by_role("region", name="Source of the command")
    demo.page.get_by_role("button", name="Show the Python").click()
    expect(python.locator("code:visible")).to_contain_text("def add(self, title: str")
    seat = demo.race()
    loser = demo.refused_window()
    for window in demo.windows:
        refusal = re.compile(f"{loser.name}”✗ refused$")
        expect(window.panel.locator("tr.refused")).to_have_text(refusal)
        window.expect_saved(seat)
    expect(python.locator("code:visible")).to_have_text(source_of("retitle"))
    expect(loser.app.get_by_test_id("message")).to_contain_text("the last seat is no longer free")
    expect(loser.app.get_by_role("button", name="Keep mine")).to_have_count(0)

    loser.app.get_by_text(seat).hover()
    loser.app.get_by_label(f"Delete: {seat}").click()
    expect(python.locator("code:visible")).to_have_text(source_of("remove"))


@pytest.mark.both
def test_each_suggestion_is_confirmed_once_it_has_happened(demo: Demo, server: Server) -> None:
    demo.expect_confirmed()
    take_and_delete_the_last_seat(demo)
    demo.expect_confirmed("Let a rule refuse")  # Neither the seat nor its deletion is an addition.
    demo.windows[1].add("milk")
    for window in demo.windows:
        window.expect_saved("milk")
        expect(window.entry("milk").last).to_contain_text("✓")
    demo.expect_confirmed(*SUGGESTIONS[:2])

    leader, second, last = demo.leader_first()
    expect(leader.role).to_have_text("Leader")
    term = leader.panel.locator(".term").inner_text()
    leader.press("Close")
    demo.expect_confirmed(*SUGGESTIONS[:3])
    assert demo.leader_first()[0] is not leader
    expect(last.panel.locator(".term")).not_to_have_text(term)

    second.press("Close")
    last.app.get_by_label("Completed: milk").click()
    expect(last.app.locator(".todo-list li.pending label")).to_have_text("milk")
    expect(demo.summary).to_contain_text("No majority")
    demo.expect_confirmed(*SUGGESTIONS[:3])
    last.add("tea")
    demo.expect_confirmed(*SUGGESTIONS[:4])
    expect(last.app.locator(".todo-list li.pending label")).to_have_text(["milk", "tea"])

    second.press("Reopen")
    demo.expect_confirmed(*SUGGESTIONS[:5])
    second.expect_saved("milk", "tea")
    # It has replayed its log.
    wait_until(lambda: shows_end_of_log(second.panel, last.panel))

    leader.press("Reopen")
    demo.expect_connected()
    server.stop()
    demo.expect_confirmed(*SUGGESTIONS[:5])
    leader.add("rice")  # before the windows report that the server is down
    demo.expect_confirmed(*SUGGESTIONS)
    expect(demo.summary).to_contain_text("The server is down.")
    for window in demo.windows:
        window.expect_saved("milk", "tea", "rice")

    last.press("Close")
    last.press("Reopen")
    expect(last.error).to_contain_text(re.compile(f"{last.name} .* cannot be reached"))
    expect(demo.summary).to_contain_text("run “make demo” again")

    demo.page.get_by_role("link", name="Raft in slow motion").click()
    expect(demo.page.get_by_role("button", name="Continue")).to_be_enabled()
    demo.page.get_by_role("link", name="← WRaft").click()
    expect(demo.page).to_have_url(server.url)
    expect(demo.summary).to_be_visible()


def test_without_webrtc_the_server_relays_and_a_window_can_still_be_cut_off(
    context: BrowserContext, server: Server
) -> None:
    page = context.new_page()
    page.add_init_script(BLOCK_WEBRTC)
    demo = Demo(page, server.url)
    demo.expect_connected()
    expect(demo.summary).to_contain_text("WebRTC is blocked here, so the server relays.")
    expect(page.locator("#suggestions b:visible")).to_have_text(list(SUGGESTIONS[:-1]))

    leader, second, last = demo.leader_first()
    leader.press("Cut off")
    expect(leader.app.get_by_test_id("saving")).to_contain_text("Changes wait here.")
    leader.add("milk")
    second.add("tea")
    last.expect_saved("tea")
    leader.expect_saved()
    leader.press("Reconnect")
    for window in demo.windows:
        window.expect_saved("tea", "milk")
    demo.expect_confirmed("Add an item")  # No window was closed.


def test_a_window_that_leaves_for_another_page_loses_its_role(demo: Demo) -> None:
    leader, *_ = demo.leader_first()
    leader.app.locator("html").evaluate("() => { location.href = 'about:blank' }")
    expect(leader.role).to_have_text("Not responding")
    expect(demo.summary).to_contain_text("Two of three windows are a majority.")
    expect(demo.page.locator(".role", has_text="Leader")).to_have_count(1)
    leader.press("Close")
    leader.press("Reopen")
    demo.expect_connected()


def test_the_front_page_links_to_the_documentation_once_the_site_has_it(
    context: BrowserContext, server: Server
) -> None:
    page = context.new_page()
    page.route("**/docs/searchindex.js", lambda route: route.fulfill(body=""))
    page.goto(server.url)
    expect(page.get_by_role("link", name="Documentation")).to_have_attribute("href", "docs/")


def test_a_local_address_shows_the_site_that_is_served_now(
    browser_with_workers: BrowserContext, folder: Path, tmp_path: Path
) -> None:
    page = browser_with_workers.new_page()
    with serve(folder) as server:
        Demo(page, server.url).expect_connected()
        page.wait_for_function("navigator.serviceWorker.controller")
    own = shutil.copytree(build_todo(), tmp_path / "site")
    with serve(own, port=urlsplit(server.url).port or 0):
        page.goto(server.url)
        expect(page).to_have_url(re.compile("/todo/"))
        expect(page.locator("html")).to_have_attribute("data-raft", "running")

        rebuilt = own / "todo/index.html"
        rebuilt.write_text(rebuilt.read_text().replace("<html ", "<html data-rebuilt "))
        page.goto(f"{server.url}todo/")
        expect(page.locator("html[data-rebuilt]")).to_be_attached()


@pytest.mark.nightly
def test_a_small_laptop_shows_each_new_item_in_all_windows(demo: Demo) -> None:
    demo.page.set_viewport_size({"width": 1366, "height": 680})
    for number in range(1, 9):
        demo.windows[0].add(f"item {number}")
        for window in demo.windows:
            for shown in range(max(1, number - 3), number + 1):
                expect(window.app.get_by_text(f"item {shown}")).to_be_in_viewport(ratio=0.9)
    demo.page.get_by_role("button", name="Take the last seat").click()
    expect(demo.refused_window().app.get_by_text("Refused:")).to_be_in_viewport(ratio=0.9)
    expect(demo.page.locator("#suggestions")).to_be_in_viewport(ratio=1)
    demo.page.get_by_role("button", name="Show the Python").click()
    demo.page.get_by_role("link", name="Licences").scroll_into_view_if_needed()
    expect(demo.page.locator("#suggestions")).to_be_in_viewport(ratio=1)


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

    del settings["introducer"]
    page.add_init_script(BLOCK_WEBRTC)
    page.reload()
    expect(demo.windows[1].error).to_contain_text("WebRTC is blocked here, and the site has no")

    page.add_init_script("delete window.RTCPeerConnection")
    page.reload()
    expect(demo.windows[1].error).to_contain_text("it has no WebRTC")
    page.unroute_all()
    page.reload()
    demo.expect_connected()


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
    expect(demo.page.locator("#path")).to_contain_text("directly")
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
    expect(demo.summary).to_contain_text(re.compile(r"\d single \(.* ms each\) and .*\d pipelined"))
    expect(first.app.get_by_test_id("verdict")).to_contain_text("Linearizable")
    for window in demo.windows:
        expect(window.app.get_by_test_id("score-pipelined")).to_contain_text(re.compile(r"\d/s"))
        expect(window.app.get_by_test_id("standard-start")).to_be_in_viewport()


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

    demo.page.unroute_all()
    demo.page.route("http://*.wraft.localhost:*/**", lambda route: route.abort())
    demo.page.reload()
    expect(demo.summary).to_contain_text(re.compile(r"but only localhost:\d+ answers"))
    demo.page.get_by_role("link", name="Share a list").click()
    expect(demo.page.locator(".new-todo")).to_be_visible()


@pytest.mark.nightly
def test_the_front_page_is_accessible(demo: Demo) -> None:
    demo.windows[0].add("milk")
    demo.expect_confirmed(*SUGGESTIONS[:1])
    demo.windows[2].press("Close")
    demo.page.get_by_role("button", name="Show the Python").click()
    for width, scheme in SHAPES:
        assert violations(demo.page, width, scheme) == []
        assert demo.page.evaluate("document.documentElement.scrollWidth") <= width
