"""The browser keeps the site: it opens without a network, and is never a mix of two versions."""

from __future__ import annotations

import re
import shutil
from pathlib import Path

import pytest
from playwright.sync_api import BrowserContext, Page, expect

from tests.browser.cluster.window import Window
from tests.browser.console import collect_errors
from tests.browser.page_scripts import INSTALL
from tests.browser.shell.conftest import until, wait_for
from tests.browser.site import Site, serve
from wraft.web._tools.builder.serve import _TYPES

UPDATE = "dispatchEvent(new Event('online'))"
HOLDS_ITS_VERSION = """async () => {
    const name = `${location.origin}/${document.documentElement.dataset.version}`;
    const { held } = await navigator.locks.query();
    return held.filter((lock) => lock.name === name).length;
}"""
"""Counts the windows with this version. Each takes the lock some seconds after its start."""
INSTALLATIONS = """async () => {
    const registration = await navigator.serviceWorker.ready;
    window.failed = 0;
    registration.addEventListener("updatefound", () => {
        const worker = registration.installing;
        worker.addEventListener("statechange", () => { failed += worker.state === "redundant"; });
    });
}"""

LATE_ANSWER = """
const { update } = ServiceWorkerRegistration.prototype;
const answered = new Promise((done) => { window.answer = done; });
ServiceWorkerRegistration.prototype.update = function () {
    setTimeout(() => { window.isLate = true; }, 7000);
    return answered.then(() => update.call(this));
};"""
SLOW_INSTALLATION = """
addEventListener("install", (event) => event.waitUntil(navigator.locks.request("slow", () => {})));
"""


def open_kept(context: BrowserContext, site: Site) -> Page:
    """Start a cluster of one, add 1, and wait until the browser has the site."""
    site.settings(target_size=1)
    page = context.new_page()
    page.goto(site.url(), wait_until="commit")
    wait_for(page, "running")
    page.get_by_test_id("add-1").click()
    expect(page.get_by_test_id("total")).to_have_text("1")
    page.evaluate(INSTALLATIONS)
    return page


@pytest.mark.both
def test_a_second_visit_needs_no_network(
    browser_with_workers: BrowserContext, served: Site
) -> None:
    with serve(served.folder) as site:
        first = open_kept(browser_with_workers, site)
        address = first.url
        first.close()
    second = browser_with_workers.new_page()
    second.goto(address, wait_until="commit")
    wait_for(second, "running")
    expect(second.get_by_test_id("total")).to_have_text("1")
    second.get_by_test_id("add-1").click()
    expect(second.get_by_test_id("total")).to_have_text("2")
    second.goto(site.origins[0])
    expect(second.get_by_role("link", name="counter")).to_be_visible()


@pytest.mark.nightly
def test_a_site_that_does_not_fit_takes_no_space(
    browser_with_workers: BrowserContext, site: Site
) -> None:
    page = browser_with_workers.new_page()
    devtools = browser_with_workers.new_cdp_session(page)
    devtools.send("Storage.overrideQuotaForOrigin", {"origin": site.origins[0], "quotaSize": 3e6})
    page.goto(site.origins[0])
    assert page.evaluate(INSTALL) == "redundant"
    assert page.evaluate("caches.keys()") == []


@pytest.mark.nightly
@pytest.mark.parametrize("pattern", ["packages/*/library.bin", "counter/index.html"])
def test_a_file_that_was_cut_off_is_not_kept(
    browser_with_workers: BrowserContext, served: Site, pattern: str
) -> None:
    file = next(served.folder.glob(pattern))
    path = f"/{file.relative_to(served.folder)}".removesuffix("index.html")
    with serve(served.folder) as site:
        site.add(path, file.read_bytes()[:1000])
        page = browser_with_workers.new_page()
        page.goto(site.origins[0])
        assert page.evaluate(INSTALL) == "redundant"
        assert page.evaluate("path => caches.match(path).then(Boolean)", path) is False


@pytest.mark.nightly
@pytest.mark.both
def test_a_wrong_content_type_does_not_outlast_the_fault_of_the_host(
    browser_with_workers: BrowserContext, site: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    page = browser_with_workers.new_page()
    with monkeypatch.context() as patch:
        for suffix in ".mjs", ".css":
            patch.setitem(_TYPES, suffix, "application/octet-stream")
        page.goto(site.origins[0])
        assert page.evaluate(INSTALL) == "installed"
        page.evaluate("navigator.serviceWorker.ready.then(() => {})")
    page.goto(site.url("#overview"), wait_until="commit")
    wait_for(page, "overview")
    expect(page.locator("#raft-shell [data-region]").first).to_have_css("display", "contents")


def publish(folder: Path, title: str) -> str:
    """Write a new version of the site, except for the counter's page, which is returned."""
    page = folder / "counter/index.html"
    text = page.read_text(encoding="utf-8").replace("<title>counter", f"<title>{title}")
    version = text.partition('data-version="')[2].partition('"')[0]
    for file in (folder / "sw.js", *folder.rglob("index.html")):
        Path(f"{file}.gz").unlink(missing_ok=True)
        if file != page:
            file.write_text(file.read_text("utf-8").replace(version, version[::-1]), "utf-8")
    return text.replace(version, version[::-1])


def like_a_cdn(html: str) -> str:
    """Inject a script, and minify the page."""
    html = html.replace("</body>", "<script src=/favicon.ico></script>").replace("</html>", "")
    return re.sub(r'="([\w-]+)"', r"=\1", html).replace("\n", "")


@pytest.mark.nightly
@pytest.mark.both
def test_updates_and_offline_use_survive_a_host_that_alters_pages_and_images(
    browser_with_workers: BrowserContext, served: Site, tmp_path: Path
) -> None:
    folder = shutil.copytree(served.folder, tmp_path / "site")
    icon = next(folder.glob("static/*/icon-180.png"))
    icon.write_bytes(icon.read_bytes() + b"recompressed")
    with serve(folder) as site:
        site.add("/counter/", like_a_cdn((folder / "counter/index.html").read_text("utf-8")))
        page = open_kept(browser_with_workers, site)
        site.add("/counter/", like_a_cdn(publish(folder, "newer")))
        page.reload(wait_until="commit")
        expect(page).to_have_title("newer")
        wait_for(page, "running")
        address = page.url
        page.close()
    page = browser_with_workers.new_page()
    page.goto(address.replace("/counter/", "/counter"), wait_until="commit")
    wait_for(page, "running")
    expect(page.get_by_test_id("total")).to_have_text("1")


@pytest.mark.nightly
@pytest.mark.both
def test_a_host_that_alters_scripts_is_reported_and_blocks_no_update(
    browser_with_workers: BrowserContext, served: Site, tmp_path: Path
) -> None:
    folder = shutil.copytree(served.folder, tmp_path / "site")
    with serve(folder) as site:
        page = open_kept(browser_with_workers, site)
        site.add("/counter/", publish(folder, "newer"))
        worker = (folder / "sw.js").read_text("utf-8")
        site.add("/sw.js", worker.replace("/check.mjs", "/new.mjs"))
        next(folder.glob("static/*/check.mjs")).with_name("new.mjs").write_text("minified")
        page.evaluate(UPDATE)
        page.get_by_test_id("use-update").click()
        expect(page).to_have_title("newer")
        wait_for(page, "running")
        expect(page.get_by_test_id("total")).to_have_text("1")
        expect(page.get_by_test_id("altered")).to_contain_text("its host alters new.mjs")
        expect(page.get_by_test_id("update")).to_be_hidden()


@pytest.mark.nightly
def test_a_new_version_is_used_when_it_is_complete_and_the_user_wants_it(
    browser_with_workers: BrowserContext, served: Site, tmp_path: Path
) -> None:
    folder = shutil.copytree(served.folder, tmp_path / "site")
    errors: list[str] = []
    with serve(folder) as site:
        page = open_kept(browser_with_workers, site)
        other = browser_with_workers.new_page()
        (folder / "site.json").unlink()
        with site.without("/site.json"):  # The browser has kept that, too.
            other.goto(site.url("#overview"), wait_until="commit")
            wait_for(other, "overview")
        until(other, lambda: other.evaluate(HOLDS_ITS_VERSION) == 2)

        text = publish(folder, "newer")  # half of it: the page is still the old one
        page.evaluate(UPDATE)
        page.wait_for_function("failed > 0")  # The browser also checks on its own.
        collect_errors(page, errors)
        page.reload(wait_until="commit")
        wait_for(page, "running")
        expect(page).to_have_title("counter")
        expect(page.get_by_test_id("update")).to_be_hidden()

        (folder / "counter/index.html").write_text(text, encoding="utf-8")

        def is_offered() -> bool:
            other.evaluate(UPDATE)  # It has no effect while an earlier attempt is about to fail.
            return page.get_by_test_id("update").is_visible()

        until(page, is_offered)
        expect(page.get_by_test_id("update")).to_contain_text("A new version is ready.")
        expect(page.get_by_test_id("total")).to_have_text("1")
        page.get_by_test_id("use-update").click()
        expect(page).to_have_title("newer")
        wait_for(page, "running")
        expect(page.get_by_test_id("total")).to_have_text("1")
        expect(page.get_by_test_id("update")).to_be_hidden()

        kept = "caches.keys().then(names => names.length)"
        assert page.evaluate(kept) == 2, "another window uses the old version"
        other.close()

        def is_removed() -> bool:
            page.reload(wait_until="commit")  # The lock of a closed window may last a moment.
            wait_for(page, "running")
            return bool(page.evaluate(kept) == 1)

        until(page, is_removed)
        page.close()
    assert errors == []


@pytest.mark.nightly
@pytest.mark.both
def test_a_version_opens_offline_even_if_a_page_was_opened_during_its_download(
    browser_with_workers: BrowserContext, served: Site, tmp_path: Path
) -> None:
    folder = shutil.copytree(served.folder, tmp_path / "site")
    with serve(folder) as site:
        first = open_kept(browser_with_workers, site)
        first.evaluate("void navigator.locks.request('slow', () => new Promise(() => {}))")
        text = publish(folder, "newer")
        site.add("/sw.js", (folder / "sw.js").read_text("utf-8") + SLOW_INSTALLATION)
        site.add("/counter/", text)
        has_begun = "caches.keys().then(all => all.filter(one => !one.endsWith('/')).length > 1)"
        until(first, lambda: first.evaluate(f"{UPDATE}, {has_begun}"))
        page = browser_with_workers.new_page()
        page.goto(site.url("#overview"), wait_until="commit")
        wait_for(page, "overview")
        address = first.url
        first.close()
        expect(page.get_by_test_id("update")).to_be_visible()
        page.close()
    page = browser_with_workers.new_page()
    page.goto(address, wait_until="commit")
    wait_for(page, "running")
    expect(page).to_have_title("newer")
    expect(page.get_by_test_id("total")).to_have_text("1")


@pytest.mark.nightly
@pytest.mark.both
def test_incomplete_settings_do_not_replace_the_cached_ones(
    browser_with_workers: BrowserContext, site: Site
) -> None:
    page = open_kept(browser_with_workers, site)
    site.add("/site.json", '{"introd')
    page.reload(wait_until="commit")
    wait_for(page, "running")
    expect(page.get_by_test_id("total")).to_have_text("1")


@pytest.mark.nightly
def test_a_reload_brings_the_newest_version_on_a_slow_device(
    browser_with_workers: BrowserContext, served: Site, tmp_path: Path
) -> None:
    folder = shutil.copytree(served.folder, tmp_path / "site")
    with serve(folder) as site:
        page = open_kept(browser_with_workers, site)
        page.add_init_script(LATE_ANSWER)
        page.reload(wait_until="commit")
        until(page, lambda: page.evaluate("window.isLate"))
        (folder / "counter/index.html").write_text(publish(folder, "newer"), encoding="utf-8")
        page.evaluate("answer()")
        expect(page).to_have_title("newer")
        page.close()


@pytest.mark.nightly
@pytest.mark.both
def test_trying_again_brings_the_newest_version_in_one_step(
    browser_with_workers: BrowserContext, served: Site, tmp_path: Path
) -> None:
    folder = shutil.copytree(served.folder, tmp_path / "site")
    with serve(folder) as site:
        first = open_kept(browser_with_workers, site)
        site.settings(target_size="wrong")
        page = browser_with_workers.new_page()
        page.add_init_script("sessionStorage.loads = Number(sessionStorage.loads ?? 0) + 1")
        page.goto(site.url("#overview"), wait_until="commit")
        wait_for(page, "error")
        first.close()
        site.settings(target_size=1)
        (folder / "counter/index.html").write_text(publish(folder, "newer"), encoding="utf-8")
        page.get_by_test_id("try-again").click()
        wait_for(page, "overview")
        assert (page.title(), page.evaluate("sessionStorage.loads")) == ("newer", "2")
        page.close()


@pytest.mark.nightly
@pytest.mark.both
def test_an_update_quotes_the_text_of_an_edit_that_it_has_ended(
    browser_with_workers: BrowserContext, site: Site
) -> None:
    window = Window(browser_with_workers, site.origins[0])
    window.open()
    window.wait_for("running")
    window.add("Bread")
    window.page.locator(".new-todo").fill("Mil")
    window.items.dispatch_event("dblclick")
    window.page.locator(".edit").fill("Bread and butt")
    window.by_id("use-update").dispatch_event("click")  # like an update that nobody has asked for
    expect(window.by_id("not-entered")).to_contain_text("“Bread and butt”")
    window.picture("edit")
    expect(window.page.locator(".new-todo")).to_have_value("Mil")
    window.expect_titles("Bread")
