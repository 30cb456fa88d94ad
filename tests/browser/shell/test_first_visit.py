"""Visits of a site as it is published. The site of the other tests is built with `--local`."""

from __future__ import annotations

import json
from collections.abc import AsyncGenerator, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
from playwright.sync_api import Browser, BrowserContext, BrowserType, Page, expect
from websockets.http11 import Request

from tests.browser.browsers import TIMEOUT
from tests.browser.console import collect_errors
from tests.browser.page_scripts import from_snapshot
from tests.browser.shell.conftest import python_held, wait_for
from tests.browser.todo.window import TodoWindow
from tools.harness.introducer import IntroducerProcess
from tools.harness.repository import ROOT
from tools.harness.site import build_site, serve_in_thread
from wraft.web._tools.builder.serve import Site

pytestmark = pytest.mark.nightly

STORED = "performance.getEntriesByName('raft-snapshot-stored').length"
KEPT = "navigator.serviceWorker.ready.then(() => 0)"
DAMAGE = """async () => {
    const cache = await caches.open(location.origin + "/snapshot/");
    for (const request of await cache.keys()) await cache.put(request, new Response("garbage"));
}"""

NOTE_THE_VIEW = """new MutationObserver(() => { window.shownAt ??= performance.now(); })
    .observe(document, { subtree: true, attributeFilter: ["data-last-view"] })"""
ASKED_FOR_EARLIER = """performance.getEntries()
    .filter((entry) => "encodedBodySize" in entry && entry.startTime < shownAt)
    .reduce((sum, entry) => sum + entry.encodedBodySize, 0)"""
WITHOUT_WASM_GC = """
WebAssembly.Module = new Proxy(WebAssembly.Module, { construct(Module, [bytes]) {
    const text = new TextDecoder().decode(bytes);
    if (text.includes("trampoline_call")) throw new WebAssembly.CompileError();
    return new Module(bytes);
} });"""
"""Older iOS cannot compile Pyodide's trampoline. The worker that makes the snapshot still can."""
COUNT_DETOURS = """window.detours = 0;
const { get } = WebAssembly.Table.prototype;
WebAssembly.Table.prototype.get = function (index) { detours++; return get.call(this, index); };"""
"""On iOS, Pyodide calls Python's C functions through JavaScript, which looks each one up."""
CANCEL_RELOADS = """navigation.addEventListener("navigate", (event) => {
    if (event.navigationType === "reload") event.preventDefault(); })"""
"""A site that has opened the window does this by sending it to an address that answers 204."""
LINK_TO_VIEW = f"?shared#view{'a' * 80}/"
UNREADABLE = ("-webkit-text-fill-color", "rgba(0, 0, 0, 0)")


@pytest.fixture(scope="module")
def folder() -> Path:
    return build_site(ROOT / "build/startup-site", "apps/todo", is_local=False)


@contextmanager
def host(
    folder: Path, *, compresses: bool = True, introducer: str = "/v1"
) -> Iterator[tuple[str, list[tuple[str, int]]]]:
    """Serve the site; yield the address of todo, and the path and size of each file sent."""
    sent: list[tuple[str, int]] = []

    settings = json.dumps({"introducer": introducer, "hosts": [], "target_size": 1})
    site = Site(folder, {"/site.json": settings.encode()})

    async def answer(request: Request) -> AsyncGenerator[bytes]:
        if not compresses:
            request.headers.pop("Accept-Encoding", None)
        head, *body = [piece async for piece in site(request)]
        sent.append((request.path, sum(map(len, body))))
        yield b"".join([head, *body])

    with serve_in_thread(answer) as port:
        yield f"http://localhost:{port}/todo/", sent


@pytest.fixture
def new_browser(
    browser_type: BrowserType, browser_type_launch_args: dict[str, Any]
) -> Iterator[BrowserContext]:
    with browser_type.launch_persistent_context("", **browser_type_launch_args) as context:
        context.set_default_timeout(TIMEOUT)
        yield context


def use_todo(context: BrowserContext, address: str, errors: list[str]) -> Page:
    """Add an item and show the invitation; wait until the page has done all that it does later."""
    page = context.new_page()
    collect_errors(page, errors)
    page.goto(address, wait_until="commit")
    wait_for(page, "running")
    assert not from_snapshot(page)
    page.locator(".new-todo").fill("milk")
    page.locator(".new-todo").press("Enter")
    expect(page.locator(".todo-list li")).to_have_text("milk")
    page.get_by_test_id("invite").click()
    expect(page.get_by_test_id("code")).to_be_visible()
    page.wait_for_function(STORED)
    page.evaluate(KEPT)
    return page


@pytest.mark.both
def test_a_first_visit_loads_5_mb_and_the_next_starts_from_a_snapshot_without_a_network(
    new_browser: BrowserContext, folder: Path
) -> None:
    errors: list[str] = []
    with host(folder) as (address, sent):
        page = use_todo(new_browser, address, errors)
    print(sum(size for _, size in sent), "bytes")
    assert sum(size for _, size in sent) <= 5_000_000, sent
    assert errors == []
    page.reload(wait_until="commit")
    wait_for(page, "running")
    assert from_snapshot(page)
    expect(page.locator(".todo-list li")).to_have_text("milk")

    page.evaluate(DAMAGE)
    page.reload(wait_until="commit")
    wait_for(page, "running")
    assert not from_snapshot(page)
    page.wait_for_function(STORED)
    page.reload(wait_until="commit")
    wait_for(page, "running")
    assert from_snapshot(page), "a damaged snapshot is made again"


def test_pyodides_path_for_ios_starts_and_restarts_from_a_snapshot(
    browser_type: BrowserType, browser_type_launch_args: dict[str, Any], folder: Path
) -> None:
    errors: list[str] = []
    with (
        host(folder) as (address, _),
        browser_type.launch_persistent_context("", **browser_type_launch_args) as context,
    ):
        context.set_default_timeout(TIMEOUT)
        context.add_init_script(COUNT_DETOURS + WITHOUT_WASM_GC)
        page = use_todo(context, address, errors)
        assert page.evaluate("detours") > 100_000
        page.reload(wait_until="commit")
        wait_for(page, "running")
        assert from_snapshot(page)
        page.locator(".new-todo").fill("bread")
        page.locator(".new-todo").press("Enter")
        expect(page.locator(".todo-list li:not(.pending)")).to_have_text(["milk", "bread"])
    assert errors == []


def test_a_private_window_loads_6_5_mb_from_a_host_that_compresses_nothing(
    browser: Browser, folder: Path
) -> None:
    errors: list[str] = []
    with host(folder, compresses=False) as (address, sent), browser.new_context() as private:
        private.set_default_timeout(TIMEOUT)
        use_todo(private, address, errors)
    print(sum(size for _, size in sent), "bytes")
    assert sum(size for _, size in sent) <= 6_500_000, sent
    assert errors == []


def type_early(page: Page, *texts: str) -> None:
    """Submit all texts but the last one, which stays in the field."""
    expect(page.locator("[data-last-view] .new-todo")).to_be_focused()
    expect(page.locator("h1 button")).to_have_css("filter", "opacity(0.45)")
    page.keyboard.type("\n".join(texts))
    expect(page.get_by_test_id("typed-early")).to_contain_text(f"Waiting: “{texts[0]}”")


@pytest.mark.both
def test_what_is_typed_before_python_runs_is_applied_once_also_after_a_reload(
    profile: BrowserContext, folder: Path
) -> None:
    errors: list[str] = []
    with host(folder) as (address, _), profile.new_page() as page:
        items = page.locator(".todo-list li")
        with python_held(page):
            page.goto(address, wait_until="commit")
            type_early(page, "milk", "eggs", "bre")
            expect(page.locator("h1 button")).not_to_have_css(*UNREADABLE)
            page.reload(wait_until="commit")
            expect(page.locator(".new-todo")).to_have_value("bre")
            collect_errors(page, errors)
        wait_for(page, "running")
        expect(items).to_have_text(["milk", "eggs"])
        page.keyboard.type("ad\n")
        expect(items).to_have_text(["milk", "eggs", "bread"])
        page.goto("about:blank")
        with python_held(page):
            page.goto(address, wait_until="commit")
            type_early(page, "tea", "")
        wait_for(page, "running")
        expect(items).to_have_text(["milk", "eggs", "bread", "tea"])
    assert errors == []


@pytest.mark.both
def test_before_python_runs_pasted_lines_stay_separate_and_an_overlong_entry_blocks_nothing(
    profile: BrowserContext, folder: Path
) -> None:
    with host(folder) as (address, _), profile.new_page() as page:
        window, typed, pasted = TodoWindow(page), "x" * 501, "y" * 501
        for visits in 1, 2:  # the view of an empty list, then the last view
            with python_held(page):
                page.goto(address, wait_until="commit")
                window.add(typed, "milk")
                window.paste(f"eggs\n{pasted}\ntea\n")
                page.keyboard.type("salt\nbre")
            wait_for(page, "running")
            expect(window.labels).to_have_text(["milk", "eggs", "tea", "salt"] * visits)
            expect(window.new_todo).to_have_value("bre")
            notice = page.get_by_test_id("not-entered")
            expect(notice).to_contain_text(f"not added: “{typed}”, “{pasted}”")
            expect(notice.get_by_role("button")).to_be_in_viewport()
            expect(window.pending).to_have_count(0)
            page.goto("about:blank")


def submit_and_close(profile: BrowserContext, address: str, *texts: str) -> None:
    """Submit these texts in a new tab, and close it before Python runs."""
    with profile.new_page() as page, python_held(page):
        page.goto(address, wait_until="commit")
        type_early(page, *texts, "")
        page.goto("about:blank")


@pytest.mark.both
def test_what_is_submitted_before_python_runs_outlives_the_tab_and_goes_to_its_list(
    profile: BrowserContext, folder: Path
) -> None:
    with host(folder) as (address, _), profile.new_page() as page:
        items = page.locator(".todo-list li")
        submit_and_close(profile, address, "milk", "eggs")  # The list has no key yet.
        page.goto(address, wait_until="commit")
        expect(items).to_have_text(["milk", "eggs"])
        link = page.evaluate("location.href")

        page.goto("about:blank")
        submit_and_close(profile, address, "tea")  # the list that was used last
        page.goto(f"{address}#overview", wait_until="commit")
        page.get_by_test_id("start").click()
        wait_for(page, "running")
        page.locator(".new-todo").fill("another list")
        page.keyboard.press("Enter")
        expect(items).to_have_text(["another list"])
        page.evaluate("location.hash = 'overview'")
        page.get_by_test_id("continue").nth(1).click()  # the one that was used before
        expect(items).to_have_text(["milk", "eggs", "tea"])

        page.locator(".new-todo").fill("half")
        submit_and_close(profile, link, "salt")  # while the list is open here
        page.evaluate("document.dispatchEvent(new Event('visibilitychange'))")
        expect(items).to_have_text(["milk", "eggs", "tea", "salt"])
        expect(page.locator(".new-todo")).to_have_value("half")
        page.reload(wait_until="commit")
        wait_for(page, "running")
        expect(items).to_have_text(["milk", "eggs", "tea", "salt"])


def test_what_was_submitted_for_a_new_list_goes_into_no_other(
    profile: BrowserContext, folder: Path
) -> None:
    with host(folder) as (address, _), profile.new_page() as page:
        submit_and_close(profile, address, "private")
        page.goto(f"{address}#overview", wait_until="commit")
        page.get_by_test_id("start").click()
        wait_for(page, "running")
        page.reload(wait_until="commit")
        expect(page.get_by_test_id("not-entered")).to_contain_text("never opened: “private”")
        expect(page.locator(".todo-list li")).to_have_count(0)
        page.get_by_role("button", name="Dismiss").click()
        assert "private" not in page.evaluate("JSON.stringify(localStorage)")


def test_visiting_a_link_does_not_change_where_the_next_items_go(
    profile: BrowserContext, browser: Browser, folder: Path, introducer: IntroducerProcess
) -> None:
    with (
        host(folder, introducer=introducer.page_url) as (address, _),
        browser.new_context() as other,
        profile.new_page() as page,
    ):
        other.set_default_timeout(TIMEOUT)
        mine, theirs = TodoWindow(page), TodoWindow(other.new_page())
        theirs.page.goto(address, wait_until="commit")
        wait_for(theirs.page, "running")
        link = theirs.page.evaluate("location.href")

        def visit(url: str) -> None:
            page.goto("about:blank")
            page.goto(url, wait_until="commit")
            wait_for(page, "running")

        visit(address)
        mine.add("milk")
        expect(mine.pending).to_have_count(0)
        visit(f"{address}#new-devices")
        visit(link)
        page.goto("about:blank")
        with python_held(page):
            page.goto(address, wait_until="commit")
            type_early(page, "private", "")
        wait_for(page, "running")
        expect(mine.labels).to_have_text(["milk", "private"])

        visit(link)  # After a change there, the page asks, and takes no text before that.
        mine.add("hello")
        expect(theirs.labels).to_have_text(["hello"])
        page.goto("about:blank")
        with python_held(page):
            page.goto(address, wait_until="domcontentloaded")
            page.evaluate("lastViewShown")
            expect(mine.new_todo).to_have_count(0)
        expect(page.get_by_role("listitem").first).to_contain_text("From a link that you opened")
        page.get_by_test_id("continue").first.click()
        wait_for(page, "running")
        visit(address)
        expect(mine.labels).to_have_text(["hello"])


def test_a_change_of_the_address_gives_a_strangers_list_nothing_of_mine(
    profile: BrowserContext, browser: Browser, folder: Path, introducer: IntroducerProcess
) -> None:
    with (
        host(folder, introducer=introducer.page_url) as (address, _),
        browser.new_context() as other,
        profile.new_page() as page,
    ):
        other.set_default_timeout(TIMEOUT)
        mine, theirs = TodoWindow(page), TodoWindow(other.new_page())
        theirs.page.goto(address, wait_until="commit")
        wait_for(theirs.page, "running")
        fragment = theirs.page.evaluate("location.hash")

        with python_held(page):
            page.goto(address, wait_until="commit")
            type_early(page, "private", "draft")
            page.evaluate(CANCEL_RELOADS)
            page.evaluate("fragment => { location.hash = fragment; }", fragment)
        wait_for(page, "running")
        draft = mine.new_todo.input_value()
        mine.add("hello")
        expect(theirs.labels.last).to_have_text("hello")
        assert (theirs.labels.all_text_contents(), draft) == (["hello"], "")

        page.goto("about:blank")
        page.goto(f"{address}#new-devices", wait_until="commit")
        wait_for(page, "running")
        mine.add("milk")
        expect(mine.labels).to_have_text(["milk"])
        with page.expect_event("domcontentloaded"):
            page.evaluate("fragment => { location.hash = fragment; }", fragment)
        page.evaluate("lastViewShown")
        assert "milk" not in mine.labels.all_text_contents()


def test_a_link_shows_the_view_within_100_kb_and_keeps_what_is_typed_until_the_list_is_here(
    profile: BrowserContext, folder: Path, introducer: IntroducerProcess
) -> None:
    with (
        host(folder, introducer=introducer.page_url) as (address, _),
        profile.new_page() as ann,
        profile.new_page() as ben,
    ):
        ann.goto(address, wait_until="commit")
        wait_for(ann, "running")
        ann.locator(".new-todo").fill("milk")
        ann.keyboard.press("Enter")
        expect(ann.locator(".todo-list li:not(.pending)")).to_have_text("milk")
        link = ann.evaluate("location.href")
        ann.goto("about:blank")

        ben.add_init_script(NOTE_THE_VIEW)
        with python_held(ben):
            ben.goto(link.replace("//localhost", "//ben.localhost"), wait_until="commit")
            type_early(ben, "eggs", "b")
        wait_for(ben, "opening")
        assert 20_000 < ben.evaluate(ASKED_FOR_EARLIER) <= 100_000
        expect(ben.get_by_test_id("opening")).to_contain_text("Nobody who has this list is here")
        expect(ben.get_by_test_id("needs-sender")).to_be_in_viewport()
        expect(ben.locator("h1 button")).to_have_css(*UNREADABLE)
        expect(ben.locator(".new-todo")).not_to_have_css(*UNREADABLE)
        ben.keyboard.type("re")

        ann.goto(link, wait_until="commit")
        wait_for(ben, "running")
        ben.keyboard.type("ad\n")
        expect(ann.locator(".todo-list li")).to_have_text(["milk", "eggs", "bread"])


def test_a_link_to_view_invites_no_typing_and_another_address_gets_none_of_it(
    profile: BrowserContext, folder: Path
) -> None:
    with host(folder) as (address, _), profile.new_page() as page, python_held(page):
        page.goto(f"{address}?shared#{'0' * 32}/", wait_until="commit")
        expect(page.get_by_test_id("last-view")).to_have_text("Opening the shared list…")
        type_early(page, "private", "")
        page.evaluate(f"location.hash = '{'1' * 32}/'")
        expect(page.get_by_test_id("typed-early")).to_be_empty()
        page.goto("about:blank")
        page.goto(address + LINK_TO_VIEW, wait_until="commit")
        expect(page.locator("[data-last-view] h1 button")).to_have_css(*UNREADABLE)
        expect(page.locator("#app-root input")).to_have_count(0)


def test_a_text_for_which_the_app_has_no_field_is_shown(
    profile: BrowserContext, folder: Path
) -> None:
    with host(folder) as (address, _), profile.new_page() as page:
        original = (folder / "todo/index.html").read_text(encoding="utf-8")
        changed = original.replace('name="title"', 'name="gone"')
        page.route("**/todo/", lambda route: route.fulfill(body=changed, content_type="text/html"))
        with python_held(page):
            page.goto(address, wait_until="commit")
            type_early(page, "milk", "bre")
        expect(page.get_by_test_id("not-entered")).to_contain_text("typed: “milk”, “bre”")
        page.get_by_role("button", name="Dismiss").click()
        expect(page.get_by_test_id("not-entered")).to_be_hidden()
