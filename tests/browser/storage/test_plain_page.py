"""`examples/plain_page`: the packages are safe without wraft-web."""

import shutil
import zipfile
from collections.abc import Iterator

import pytest
from playwright.sync_api import BrowserContext, Page, expect

from tests.browser.killable import KillableBrowser
from tests.browser.recipes import INTRODUCER, run
from tests.docs.follow import blocks_of
from tools.harness.introducer import IntroducerProcess
from tools.harness.repository import ROOT
from tools.harness.site import serve_folder

pytestmark = pytest.mark.nightly


@pytest.fixture
def port(tmp_path_factory: pytest.TempPathFactory, introducer: IntroducerProcess) -> Iterator[int]:
    """Follow the README, and serve the page. `raftStatus()` returns its member's status."""
    folder = tmp_path_factory.mktemp("plain")
    shutil.copy(ROOT / "examples/pyscript/wraft.zip.lock", folder)  # Then it needs no index.
    steps = blocks_of((ROOT / "examples/plain_page/README.md").read_text())[0].code
    run(steps.replace("build/plain", f"'{folder}'"), ROOT)
    bundled = {one.name for one in zipfile.Path(folder / "wraft.zip", "wraft/").iterdir()}
    assert bundled == {"core", "storage", "transport"}
    code = (folder / "page.py").read_text().replace(INTRODUCER, introducer.url)
    started = "async with node:\n"
    code = code.replace(started, f"{started}        window.raftStatus = lambda: node.status()\n")
    with serve_folder(folder, {"/page.py": code.encode(), "/blank.html": b""}) as port:
        yield port


def test_a_plain_page_keeps_a_write_that_a_killed_browser_forgot(
    context: BrowserContext, own_browser: KillableBrowser, port: int
) -> None:
    def visit(browser: BrowserContext, host: str, key: str = "") -> Page:
        page = browser.new_page()
        page.goto(f"http://{host}.localhost:{port}/index.html{key}")
        expect(page.locator("body")).to_contain_text("voters")
        return page

    a = visit(context, "a")
    key = a.evaluate("location.hash")
    b, c = visit(own_browser.launch(), "b", key), visit(context, "c", key)
    # Two members can commit the promotion of the third before that one has stored it.
    has_stored_voters = """() => {
        const { voters, configuration, log } = raftStatus();
        const isStored = log.durable_index >= configuration.index;
        return voters.length == 3 && configuration.settled && isStored;
    }"""
    for page in (a, b, c):
        page.wait_for_function(has_stored_voters)
    flushed = b.evaluate("({...localStorage})")

    c.close()
    a.get_by_role("button").click()
    expect(a.locator("output")).to_have_text("1")
    own_browser.kill()
    a.close()

    # A browser flushes whenever it likes, so make sure that exactly the write is lost.
    blank = own_browser.launch().new_page()
    blank.goto(f"http://b.localhost:{port}/blank.html")
    blank.evaluate("items => { localStorage.clear(); Object.assign(localStorage, items) }", flushed)
    b, c = visit(own_browser.context, "b", key), visit(context, "c", key)
    c.wait_for_function("raftStatus().recovery.recovering_members.length || raftStatus().leader")
    assert not c.evaluate("raftStatus().recovering"), "closing a tab is a clean shutdown"

    a = visit(context, "a", key)
    for page in (a, b, c):
        expect(page.locator("output")).to_have_text("1")
    b.get_by_role("button").click()
    for page in (a, b, c):
        expect(page.locator("output")).to_have_text("2")
