"""A page that cannot start says why, and what the user can do."""

from __future__ import annotations

import gzip
from collections.abc import Callable
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread
from urllib.parse import urlsplit

import pytest
from playwright.sync_api import BrowserContext, Route, expect

from tests.browser.shell.conftest import OpenPage, wait_for
from tests.browser.site import Site

MISSING_FEATURES = {
    "no WebAssembly": "delete window.WebAssembly",
    "no Web Locks": "Object.defineProperty(Navigator.prototype, 'locks', {get: () => undefined})",
    "no secure connection": "Object.defineProperty(window, 'isSecureContext', {get: () => false})",
    "not let the page store anything": (
        "Object.defineProperty(window, 'localStorage', "
        "{get: () => { throw new DOMException('denied', 'SecurityError') }})"
    ),
    "does not let the page store anything": (
        "Object.defineProperty(window, 'indexedDB', {get: () => undefined})"
    ),
    "refused access to this site's storage (InvalidStateError: private)": (
        "IDBFactory.prototype.databases = "
        "() => Promise.reject(new DOMException('private', 'InvalidStateError'))"
    ),
}
"""By the text of the error: a script that removes the feature."""


@pytest.mark.nightly
@pytest.mark.parametrize("text", MISSING_FEATURES)
def test_a_missing_browser_feature_is_named(open_page: OpenPage, text: str) -> None:
    page = open_page(allow_errors=True, script=MISSING_FEATURES[text])
    wait_for(page, "error")
    expect(page.get_by_test_id("error-text")).to_contain_text(text)
    expect(page.get_by_test_id("error-hint")).not_to_be_empty()
    expect(page.get_by_test_id("try-again")).to_be_visible()


@pytest.mark.nightly
@pytest.mark.parametrize("feature", ["Promise.withResolvers", "IDBFactory.prototype.databases"])
def test_an_old_browser_is_told_before_the_download_and_on_the_check_page(
    context: BrowserContext, site: Site, feature: str
) -> None:
    page = context.new_page()
    page.set_viewport_size({"width": 390, "height": 844})
    page.add_init_script(f"delete {feature}")
    requested: list[str] = []
    page.on("request", lambda request: requested.append(request.url))
    page.goto(site.url())
    expect(page.get_by_test_id("error-text")).to_contain_text("too old for this page")
    expect(page.get_by_test_id("error-hint")).to_contain_text("iOS 17.5")
    said = [page.get_by_test_id(name).inner_text() for name in ("error-text", "error-hint")]
    assert [url for url in requested if "/packages/" in url or ".asm." in url] == []
    page.goto(site.url(app="check"))
    expect(page.get_by_test_id("answer")).to_have_text(said[0])
    expect(page.get_by_test_id("advice")).to_have_text(said[1])


def abort(route: Route) -> None:
    route.abort()


def not_found(route: Route) -> None:
    route.fulfill(status=404, body="not here")


@pytest.mark.nightly
@pytest.mark.parametrize("fail", [abort, not_found])
@pytest.mark.parametrize("name", ["pyodide.asm.wasm", "pyodide.mjs", "wraft.bin", "ticker.js"])
def test_after_a_failed_download_the_user_can_try_again(
    context: BrowserContext, open_page: OpenPage, name: str, fail: Callable[[Route], None]
) -> None:
    pattern = f"**/*{name}*"
    context.route(pattern, fail)
    page = open_page(allow_errors=True)
    wait_for(page, "error")
    expect(page.get_by_test_id("error-hint")).to_contain_text("Check your connection")
    context.unroute(pattern)
    page.get_by_test_id("try-again").click()
    wait_for(page, "running")


@pytest.mark.nightly
def test_a_download_that_ends_early_is_reported(
    context: BrowserContext, open_page: OpenPage
) -> None:
    context.route("**/*.wasm", lambda route: route.fulfill(body=b"\0asm"))
    page = open_page(allow_errors=True)
    expect(page.get_by_test_id("error-text")).to_contain_text("(cut off)")


@pytest.mark.nightly
def test_missing_settings_are_reported(context: BrowserContext, open_page: OpenPage) -> None:
    context.route("**/site.json", lambda route: route.fulfill(status=404))
    page = open_page(allow_errors=True)
    wait_for(page, "error")
    expect(page.get_by_test_id("error-text")).to_contain_text("no site.json (status 404)")


@pytest.mark.nightly
@pytest.mark.parametrize("text", ['\ufeff{\n"hosts": [],}', '{\n"hosts": [1,]}'])
def test_a_stray_comma_in_the_settings_is_located(
    site: Site, open_page: OpenPage, text: str
) -> None:
    site.add("/site.json", text)
    page = open_page(allow_errors=True)
    wait_for(page, "error")
    expect(page.get_by_test_id("error-text")).to_contain_text("site.json has a mistake")
    expect(page.get_by_test_id("error-text")).to_contain_text("line 2, column 13")


@pytest.mark.nightly
def test_wrong_settings_are_reported(site: Site, open_page: OpenPage) -> None:
    site.settings(target_size=2)
    page = open_page()
    wait_for(page, "error")
    expect(page.get_by_test_id("error-text")).to_contain_text(
        "target_size: 2 must be an odd number"
    )
    expect(page.get_by_test_id("error-hint")).to_contain_text("correct its site.json")


# --- hosts that serve the site badly --------------------------------------------------------------


def served_as(site: Site, content_type: str) -> Callable[[Route], None]:
    """Answer with the file's plain content, as a host does that uses `Content-Encoding`."""

    def answer(route: Route) -> None:
        body = (site.folder / urlsplit(route.request.url).path[1:]).read_bytes()
        plain = gzip.decompress(body) if body.startswith(b"\x1f") else body
        route.fulfill(body=plain, content_type=content_type)

    return answer


@pytest.mark.nightly
@pytest.mark.both
def test_pages_work_in_a_folder_of_a_host_that_removes_the_last_slash(
    context: BrowserContext, site: Site, tmp_path: Path
) -> None:
    class Host(SimpleHTTPRequestHandler):
        def do_GET(self) -> None:
            path, mark, query = self.path.partition("?")
            if path.endswith("/"):
                self.send_response(308)
                self.send_header("Location", path[:-1] + mark + query)
                self.end_headers()
                return
            if (tmp_path / path[1:]).is_dir():
                self.path = f"{path}/index.html"
            super().do_GET()

    (tmp_path / "apps").symlink_to(site.folder)
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(Host, directory=str(tmp_path))) as server:
        Thread(target=server.serve_forever).start()
        try:
            folder = f"http://localhost:{server.server_port}/apps/"
            page = context.new_page()
            page.goto(folder)
            assert page.url == folder
            page.locator('a[href="counter/"]').click()
            wait_for(page, "running")
            link = page.url
            assert link.startswith(f"{folder}counter/?shared#")
            page.reload()
            wait_for(page, "running")
            assert page.url == link
            page.goto(f"{folder}check/")
            expect(page.get_by_test_id("steps")).not_to_be_empty()
            page.close()
        finally:
            server.shutdown()


@pytest.mark.both
def test_a_wrong_type_of_modules_is_named(context: BrowserContext, site: Site) -> None:
    page = context.new_page()
    page.route("**/*.mjs", served_as(site, "application/octet-stream"))
    for app, text in ("counter", "error-text"), ("check", "answer"):
        page.goto(site.url(app=app))
        expect(page.get_by_test_id(text)).to_be_visible()
        expect(page.get_by_test_id(text)).to_contain_text(".mjs as application/octet-stream")


def syntax_error(route: Route) -> None:
    route.fulfill(body="export const = ;", content_type="text/javascript")


def front_page(route: Route) -> None:
    route.fulfill(body="<!doctype html>", content_type="text/html")


@pytest.mark.nightly
@pytest.mark.both
@pytest.mark.parametrize("fail", [abort, not_found, syntax_error, front_page])
@pytest.mark.parametrize("name", ["boot.mjs", "preact.mjs"])
def test_a_module_that_does_not_load_is_named(
    context: BrowserContext, site: Site, name: str, fail: Callable[[Route], None]
) -> None:
    page = context.new_page()
    page.route(f"**/{name}", fail)
    page.goto(site.url(app="todo"))  # Its empty view covers the shell's screens.
    expect(page.get_by_test_id("error-text")).to_be_visible()
    expect(page.get_by_test_id("error-text")).to_contain_text(name)
    expect(page.get_by_test_id("last-view")).to_be_hidden()
    page.unroute(f"**/{name}")
    with page.expect_navigation():
        page.get_by_test_id("try-again").click()


@pytest.mark.nightly
@pytest.mark.both
def test_a_page_works_with_a_wrong_type_of_webassembly_and_without_its_last_view(
    context: BrowserContext, site: Site
) -> None:
    page = context.new_page()
    page.route("**/*.wasm", served_as(site, "application/octet-stream"))
    page.route("**/last_view.js", not_found)
    page.goto(site.url())
    wait_for(page, "running")
    assert page.get_by_test_id("stalled").evaluate("one => one.getAnimations().length") == 0


@pytest.mark.nightly
@pytest.mark.both
def test_damaged_webassembly_is_named(context: BrowserContext, site: Site) -> None:
    size = len(gzip.decompress(next(site.folder.glob("pyodide/*/*.wasm")).read_bytes()))
    page = context.new_page()
    page.route("**/*.wasm", lambda route: route.fulfill(body=bytes(size)))
    page.goto(site.url())
    expect(page.get_by_test_id("error-text")).to_contain_text("pyodide.asm.wasm")


@pytest.mark.nightly
def test_a_page_whose_scripts_are_all_blocked_says_so_after_a_while(
    context: BrowserContext, site: Site
) -> None:
    file = site.folder / "counter/index.html"
    headers = {"Content-Security-Policy": "script-src 'none'"}
    page = context.new_page()
    page.route(site.url(), lambda route: route.fulfill(path=file, headers=headers))
    page.goto(site.url())
    notice = page.get_by_test_id("stalled")
    expect(notice).to_contain_text("blocks")
    expect(notice).to_be_hidden()
    notice.evaluate("one => one.getAnimations()[0].finish()")
    expect(notice).to_be_visible()
