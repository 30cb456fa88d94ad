"""Visits of a site as it is published. The site of the other tests is built with `--local`."""

from __future__ import annotations

import json
import shutil
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

import pytest
from playwright.sync_api import Browser, BrowserContext, BrowserType, Error, Page, Route, expect

from tests.browser.browsers import TIMEOUT
from tests.browser.console import collect_errors
from tests.browser.shell.conftest import wait_for
from tests.browser.shell.test_snapshot import from_snapshot
from tools.harness.repository import ROOT
from tools.harness.site import HOST, build_site
from wraft.web.builder.serve import SiteHandler, SiteServer

pytestmark = pytest.mark.slow

SETTINGS = {"/site.json": json.dumps({"introducer": "/v1", "hosts": [], "target_size": 1}).encode()}
STORED = "performance.getEntriesByName('raft-snapshot-stored').length"
KEPT = "navigator.serviceWorker.ready.then(() => 0)"
DAMAGE = """async () => {
    const cache = await caches.open(location.origin + "/snapshot/");
    for (const request of await cache.keys()) await cache.put(request, new Response("garbage"));
}"""


@pytest.fixture(scope="module")
def folder() -> Path:
    return build_site(ROOT / "build/startup-site", "apps/todo", is_local=False)


@contextmanager
def host(folder: Path, *, compresses: bool = True) -> Iterator[tuple[str, list[tuple[str, int]]]]:
    """Serve the site; yield the address of todo, and the path and size of each file sent."""
    sent: list[tuple[str, int]] = []

    class Handler(SiteHandler):
        def send_head(self) -> Any:
            if not compresses:
                del self.headers["Accept-Encoding"]
            return super().send_head()

        def copyfile(self, source: Any, outputfile: Any) -> None:
            sent.append((self.path, Path(source.name).stat().st_size))
            shutil.copyfileobj(source, outputfile)

    class Server(SiteServer):
        handler = Handler

    with Server(folder, HOST, 0, extra=SETTINGS) as server:
        threading.Thread(target=server.serve_forever, args=[0.05]).start()
        try:
            yield f"http://localhost:{server.port}/todo/", sent
        finally:
            server.shutdown()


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


@pytest.mark.both
def test_what_is_typed_before_python_runs_is_applied(profile: BrowserContext, folder: Path) -> None:
    errors: list[str] = []
    held: list[Route] = []

    def hold(route: Route) -> None:
        held.append(route)

    def visit(address: str, *keys: str) -> None:
        page.route("**/*.wasm", hold)
        page.goto(address, wait_until="commit")
        expect(page.locator("[data-last-view] .new-todo")).to_be_focused()
        expect(page.locator("h1 button")).to_have_css("filter", "opacity(0.45)")
        page.keyboard.type("\n".join(keys))
        expect(page.get_by_test_id("last-view")).to_contain_text(f"Waiting: “{keys[0]}”")
        page.unroute("**/*.wasm")
        while held:
            with suppress(Error):  # `unroute` has let it go on
                held.pop().continue_()
        wait_for(page, "running")

    with host(folder) as (address, _), profile.new_page() as page:
        collect_errors(page, errors)
        visit(address, "milk", "eggs", "bre")
        expect(page.locator(".todo-list li")).to_have_text(["milk", "eggs"])
        page.keyboard.type("ad\n")
        expect(page.locator(".todo-list li")).to_have_text(["milk", "eggs", "bread"])
        if page.evaluate("'setHTML' in document.body"):  # or else there is no last view
            page.goto("about:blank")
            visit(address, "tea", "")
            expect(page.locator(".todo-list li")).to_have_text(["milk", "eggs", "bread", "tea"])
    assert errors == []
