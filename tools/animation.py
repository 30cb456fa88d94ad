"""Records the README's animation, which follows the suggestions of the demo's front page.

`python -m tools.animation` builds the site, plays the scene in a real browser and writes
`docs/three-windows.webp`.
"""

from __future__ import annotations

import io
from collections.abc import Iterator

from PIL import Image
from playwright.sync_api import expect, sync_playwright

from tools.harness.browsers import launch_options
from tools.harness.demo import Demo, Server, serve
from tools.harness.repository import ROOT
from tools.harness.site import build_site

PICTURE = ROOT / "docs/three-windows.webp"
TIMEOUT = 120_000


def play(demo: Demo, server: Server) -> Iterator[float]:
    """Play the scene. Yields whenever a picture is due, with the seconds for which to show it."""
    confirmed = demo.page.locator("#suggestions .done")
    demo.expect_connected()
    leader, second, last = demo.leader_first()
    yield 2
    for text in "Buy", "Buy fire", "Buy firewood":
        second.app.locator(".new-todo").fill(text)
        yield 0.3
    second.add("Buy firewood")
    expect(confirmed).to_have_count(1)
    yield 2.5

    demo.page.get_by_role("button", name="Take the last seat").click()
    refused = demo.refused_window()
    yield 5
    refused.app.get_by_role("button", name="Dismiss").click()

    leader.press("Close")
    expect(confirmed).to_have_count(3)
    yield 3

    second.press("Close")
    last.add("Borrow a tent")
    expect(confirmed).to_have_count(4)
    yield 3

    leader.press("Reopen")
    expect(confirmed).to_have_count(5)
    yield 3

    second.press("Reopen")
    demo.expect_connected()
    yield 1.5
    server.stop()
    expect(demo.summary).to_contain_text("The server is down.")
    leader.add("Book the ferry")
    expect(confirmed).to_have_count(6)
    yield 4


def main() -> None:
    """Build the site, and record the animation."""
    site = build_site(ROOT / "build/animation", "apps/todo", is_demo=True)
    expect.set_options(timeout=TIMEOUT)
    frames, durations = [], []
    with (
        serve(site) as server,
        sync_playwright() as playwright,
        playwright.chromium.launch(**launch_options("chromium")) as browser,
    ):
        page = browser.new_page(viewport={"width": 1280, "height": 880})
        for seconds in play(Demo(page, server.url), server):
            page.wait_for_timeout(1500)  # Let the other windows draw too.
            frames.append(Image.open(io.BytesIO(page.screenshot())).convert("RGB"))
            durations.append(round(1000 * seconds))
    frames[0].save(
        PICTURE,
        save_all=True,
        append_images=frames[1:],
        duration=durations,
        loop=0,
        quality=80,
        method=6,
        minimize_size=True,
    )
    print(f"{PICTURE}: {PICTURE.stat().st_size / 1000:.0f} kB")


if __name__ == "__main__":
    main()
