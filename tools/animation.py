"""Records the documentation's animation: three windows share a list, and one goes offline.

`python -m tools.animation` builds the site, plays the scene in a real browser and writes
`docs/three-windows.webp`. `--site DIR` uses a site that `wraft web build` has made.
"""

from __future__ import annotations

import argparse
import base64
import html
import io
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from PIL import Image
from playwright.sync_api import BrowserContext, Page, expect, sync_playwright

from tools.harness.browsers import launch_options
from tools.harness.introducer import IntroducerProcess
from tools.harness.repository import ROOT
from tools.harness.site import build_site, member_hosts, serve_folder
from wraft.web._shell.page.settings import site_json

PICTURE = ROOT / "docs/three-windows.webp"
PEOPLE = {"Ann": "Green", "Ben": "Blue", "Mia": "Pink"}
WIDTH, HEIGHT = 372, 560
TIMEOUT = 120_000

STUDIO = """<!doctype html><style>
* { box-sizing: border-box; margin: 0 }
body { width: 1200px; padding: 20px 20px 0; background: #dce0ec; font-family: sans-serif }
main { display: flex; justify-content: space-between }
figure { width: 374px; height: 602px; border: 1px solid #c3c9da; border-radius: 10px;
  overflow: hidden; background: #fff; box-shadow: 0 4px 14px #1c24402e }
figcaption { height: 40px; padding: 0 14px; display: flex; align-items: center; gap: 6px;
  background: #eceef5; color: #333a4d; font-size: 15px }
figcaption::before { content: ""; width: 42px; height: 10px; margin-right: 8px; background:
  radial-gradient(circle at 5px, #bcc3d6 5px, #0000 5.5px) 0 / 16px 10px }
.closed { background: none; border: 2px dashed #a3abc2; box-shadow: none; display: grid;
  place-content: center; text-align: center; color: #4b5470; font-size: 20px }
img { display: block }
p { padding-top: 14px; text-align: center; font-size: 34px; font-weight: 600; color: #1f2639 }
</style><main></main><p></p>"""


class Scene:
    """Three windows of one list, and their screenshots."""

    def __init__(self, context: BrowserContext, hosts: list[str]) -> None:
        self._context = context
        self._studio = context.new_page()
        self._studio.set_viewport_size({"width": 1200, "height": 700})
        self._studio.set_content(STUDIO)
        self.windows: dict[str, Page] = {}
        self.addresses = dict(zip(PEOPLE, [f"http://{host}/todo/" for host in hosts], strict=True))
        self.frames: list[Image.Image] = []
        self.durations: list[int] = []
        self._titles: list[str] = []
        self._completed = 0

    def open(self, name: str) -> Page:
        """Open a window, and wait until it is a member."""
        page = self._context.new_page()
        page.set_viewport_size({"width": WIDTH, "height": HEIGHT})
        page.goto(self.addresses[name], wait_until="commit")
        page.wait_for_selector("html[data-raft=running]", state="attached", timeout=TIMEOUT)
        self.windows[name] = page
        return page

    def close(self, name: str) -> None:
        """Close a window. The browser keeps its data."""
        page = self.windows.pop(name)
        self.addresses[name] = page.url
        page.close()

    def introduce(self, name: str) -> None:
        """Give the person in a window a name and a colour."""
        page = self.windows[name]
        page.get_by_test_id("own-person").click()
        page.get_by_test_id("own-name").fill(name)
        page.get_by_role("radio", name=PEOPLE[name]).check(force=True)
        page.get_by_test_id("save-person").click()

    def add(self, name: str, title: str) -> None:
        """Add an item, and wait until all open windows show it."""
        field = self.windows[name].locator(".new-todo")
        field.fill(title)
        field.press("Enter")
        self._titles.append(title)
        self.expect_items()

    def tick(self, name: str, title: str) -> None:
        """Complete an item, and wait until all open windows show it."""
        item = self.windows[name].locator(".todo-list li").filter(has_text=title)
        item.locator(".toggle").click()
        self._completed += 1
        self.expect_items()

    def expect_items(self) -> None:
        """Wait until all open windows show the same acknowledged items."""
        for page in self.windows.values():
            items = page.locator(".todo-list li:not(.pending)")
            expect(items.locator(".view label")).to_have_text(self._titles)
            expect(page.locator(".todo-list li.completed")).to_have_count(self._completed)

    def take(self, caption: str, seconds: float) -> None:
        """Take a screenshot of all windows, to be shown for some seconds."""
        figures = "".join(self._figure(name) for name in PEOPLE)
        self._studio.evaluate(
            "([figures, caption]) => { document.querySelector('main').innerHTML = figures;"
            " document.querySelector('p').textContent = caption;"
            " return Promise.all([...document.images].map(image => image.decode())) }",
            [figures, caption],
        )
        picture = Image.open(io.BytesIO(self._studio.screenshot()))
        self.frames.append(picture.convert("RGB"))
        self.durations.append(round(1000 * seconds))

    def _figure(self, name: str) -> str:
        page = self.windows.get(name)
        if page is None:
            return f'<figure class="closed">{name} has closed<br>her window</figure>'
        picture = base64.b64encode(page.screenshot(caret="initial")).decode()
        title = html.escape(f"{name}'s browser")
        return (
            f"<figure><figcaption>{title}</figcaption>"
            f'<img src="data:image/png;base64,{picture}"></figure>'
        )

    def save(self, file: Path) -> None:
        """Write the animation."""
        first, *others = self.frames
        first.save(
            file,
            save_all=True,
            append_images=others,
            duration=self.durations,
            loop=0,
            quality=80,
            method=6,
            minimize_size=True,
        )


def play(scene: Scene) -> None:
    """Play the scene."""
    first = scene.open("Ann")
    first.get_by_test_id("invite").click()
    first.get_by_test_id("other-windows").click()
    links = first.get_by_test_id("member-link")
    expect(links).to_have_count(2)
    for name, link in zip(("Ben", "Mia"), links.all(), strict=True):
        scene.addresses[name] = link.get_attribute("href") or ""
    first.get_by_test_id("close-invite").click()
    for name in ("Ben", "Mia"):
        scene.open(name)
    for name in PEOPLE:
        scene.introduce(name)
    for title in ("Borrow a tent", "Book the ferry"):
        scene.add("Ann", title)
    for name in PEOPLE:
        safe = scene.windows[name].get_by_text("Any one can be closed")
        expect(safe).to_be_visible(timeout=TIMEOUT)

    scene.take("Three browser windows keep one list. No server has it.", 3)
    for text in ("Buy", "Buy fire", "Buy firewood"):
        scene.windows["Ben"].locator(".new-todo").fill(text)
        scene.take("Ben adds an item.", 0.35)
    scene.add("Ben", "Buy firewood")
    scene.take("Ben adds an item.", 2)

    scene.close("Mia")
    scene.take("Mia closes her window.", 2)
    scene.tick("Ann", "Borrow a tent")
    scene.take("The others keep working.", 1.4)
    scene.add("Ben", "Pack the torch")
    scene.take("The others keep working.", 2)

    scene.open("Mia")
    scene.expect_items()
    expect(scene.windows["Mia"].get_by_text("Any one can be closed")).to_be_visible(timeout=TIMEOUT)
    scene.take("Mia comes back, and has it all.", 4)


@contextmanager
def stage(site: Path) -> Iterator[Scene]:
    """Serve the site, and open a browser."""
    files: dict[str, bytes] = {}
    introducer = IntroducerProcess()
    with serve_folder(site, files) as port, sync_playwright() as playwright:
        hosts = member_hosts(port)
        try:
            introducer.start()
            files["/site.json"] = site_json(introducer.page_url, hosts, len(hosts)).encode()
            browser = playwright.chromium.launch(**launch_options("chromium"))
            yield Scene(browser.new_context(), hosts)
            browser.close()
        finally:
            introducer.kill()


def main() -> None:
    """Build the site if none is given, and record the animation."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--site", type=Path, help="a site that is built already")
    site = parser.parse_args().site or build_site(ROOT / "build/site", "apps/todo")
    expect.set_options(timeout=TIMEOUT)
    with stage(site) as scene:
        play(scene)
        scene.save(PICTURE)
    print(f"{PICTURE}: {PICTURE.stat().st_size / 1000:.0f} kB")


if __name__ == "__main__":
    main()
