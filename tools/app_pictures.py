"""Makes the apps' pictures for the site's front page: `python -m tools.app_pictures`."""

import io

from PIL import Image
from playwright.sync_api import Page, expect, sync_playwright

from tools.animation import TIMEOUT
from tools.harness.browsers import launch_options
from tools.harness.demo import serve
from tools.harness.repository import ROOT
from tools.harness.site import build_site


def fill_todo(page: Page) -> None:
    """Write a list, and complete one of its items."""
    for title in ("Borrow a tent", "Book the ferry", "Buy firewood"):
        page.locator(".new-todo").fill(title)
        page.locator(".new-todo").press("Enter")
    page.locator(".toggle").first.click()
    expect(page.locator(".todo-list li:not(.pending)")).to_have_count(3)
    expect(page.get_by_placeholder("Added")).to_have_count(0)


def fill_booking(page: Page) -> None:
    """Write a plan, and take one of its slots."""
    page.get_by_label("Title").fill("Our street's tools")
    for label in ("Ladder", "Drill", "Cargo bike", "Lawn mower"):
        page.get_by_label("New slot").fill(label)
        page.get_by_label("New slot").press("Enter")
    page.get_by_test_id("dismiss-owner-notice").click()
    page.get_by_role("button", name="Take: Drill").click()
    page.get_by_test_id("own-name").fill("Ada")
    page.get_by_test_id("save-person").click()
    expect(page.get_by_text("Yours, as Ada")).to_be_visible()


APPS = {"todo": (fill_todo, 480), "booking": (fill_booking, 440), "bench": (None, 880)}
"""The script and the window width for each app."""


def main() -> None:
    """Build the site, use each app, and write its picture beside its `pyproject.toml`."""
    expect.set_options(timeout=TIMEOUT)
    site = build_site(ROOT / "build/site", *(f"apps/{name}" for name in APPS))
    with (
        serve(site) as server,
        sync_playwright() as playwright,
        playwright.chromium.launch(**launch_options("chromium")) as browser,
    ):
        for name, (fill, width) in APPS.items():
            page = browser.new_page(viewport={"width": width, "height": 2 * width})
            page.goto(f"{server.url}{name}/")
            expect(page.locator("html")).to_have_attribute("data-raft", "running")
            if fill is not None:
                fill(page)
            page.evaluate("document.activeElement.blur()")
            page.mouse.move(0, 0)
            shot = Image.open(io.BytesIO(page.screenshot(animations="disabled")))
            picture = shot.crop((0, 0, width, width * 3 // 4)).resize((440, 330))
            picture.save(ROOT / "apps" / name / "picture.webp", quality=80, method=6)


if __name__ == "__main__":
    main()
