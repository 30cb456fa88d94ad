"""A site with one app, which has its own navigation, colours and controls."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import BrowserContext, expect

from tests.browser.accessible import violations
from tests.browser.cluster.window import Window
from tests.browser.javascript.projects import edit, seats
from tests.browser.site import serve
from tools.harness.site import build_site, release, serve_folder

pytestmark = pytest.mark.nightly

VIEW = """
export default function mount(room, element) {
  element.innerHTML = `<main><h1>Seats</h1><output></output></main>
    <nav><button>Share</button><button>More</button></nav>`;
  const [share, more] = element.querySelectorAll("button");
  [share.onclick, more.onclick] = [room.invite, room.openMenu];
  room.subscribe(() => (element.querySelector("output").value = room.get().saving.message));
  window.loadLazily = async () => (await import("./lazy.js")).default;
}
"""
STYLE = """
:root { --raft-bottom: 60px; --raft-accent: rgb(0, 90, 80); --raft-font: serif }
nav { position: fixed; inset: auto 0 0; height: 60px; display: flex }
nav button { flex: 1 }
"""


@pytest.fixture(scope="module")
def built() -> Iterator[Path]:
    with seats(react=False) as folder:
        edit(folder / "src/seats/page.py", "App(Seats)", "App(Seats, bar=False)")
        (folder / "view/main.js").write_text(VIEW)
        (folder / "view/lazy.js").write_text("export default 7;")
        (folder / "view/style.css").write_text(STYLE)
        yield build_site(folder.parent / "site", release(folder))


def test_the_app_replaces_moves_and_restyles_the_bar(context: BrowserContext, built: Path) -> None:
    with serve(built) as site:
        window = Window(context, site.origins[0], "seats")
        window.open("#new-devices")
        window.wait_for("running")
        page = window.page
        page.set_viewport_size({"width": 360, "height": 640})
        expect(page.locator("output")).to_have_text("Saved on this device.")
        expect(window.by_id("saving")).to_have_count(0)
        expect(window.by_id("app-root")).to_have_css("padding-bottom", "0px")

        more, dialog = page.get_by_role("button", name="More"), page.get_by_role("dialog")
        for close in window.by_id("close-menu").click, page.go_back:
            more.click()
            expect(dialog).to_contain_text("Save as a file")
            close()
            expect(dialog).to_have_count(0)
            expect(more).to_be_focused()
        more.click()
        expect(dialog).to_be_visible()
        window.picture("menu")
        assert violations(page, 360, "light") == []
        window.by_id("edit-person").click()
        window.by_id("cancel-person").click()
        expect(dialog).to_have_count(0)
        page.get_by_role("button", name="Share").click()
        expect(page.locator("dialog.invite")).to_be_visible()
        window.picture("invite")
        page.keyboard.press("Escape")

        page.evaluate("dispatchEvent(new ErrorEvent('error', { error: new Error('broken') }))")
        expect(window.by_id("invite")).to_have_css("background-color", "rgb(0, 90, 80)")
        more.click()  # The bar is back, and does not cover it.
        expect(window.by_id("save-file")).to_be_visible()
        window.picture("bar")


def test_a_first_visit_to_a_sub_path_opens_the_app_and_continues_offline(
    browser_with_workers: BrowserContext, built: Path
) -> None:
    page = browser_with_workers.new_page()
    with serve_folder(built.parent, {}) as port:
        front = f"http://localhost:{port}/site/"
        page.goto(front, wait_until="commit")
        page.get_by_role("button", name="Share").wait_for()
        page.wait_for_function("navigator.serviceWorker.controller")
    browser_with_workers.new_cdp_session(page).send("Network.clearBrowserCache")
    assert page.evaluate("loadLazily()") == 7
    page.goto(f"{front}#overview", wait_until="commit")
    page.wait_for_selector("html[data-raft=overview]")
    assert page.url == f"{front}seats/#overview"


def test_the_front_page_does_not_loop_if_it_is_served_for_an_unknown_path(
    context: BrowserContext, built: Path
) -> None:
    with serve(built) as site:
        site.add("/unknown/index.html", (built / "index.html").read_text())
        page = context.new_page()
        page.goto(address := f"{site.origins[0]}/unknown/index.html")
        expect(page.get_by_role("link", name="Licences")).to_be_visible()
        assert page.url == address
