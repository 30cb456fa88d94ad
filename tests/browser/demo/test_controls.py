"""Every visible control of the demo responds to the mouse, on a laptop and on a phone.

Playwright refuses to click an element that something else covers.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import contextmanager

import pytest
from playwright.sync_api import BrowserContext, Locator, Page, expect

from tools.harness.demo import Demo, Server

SCREENS = {"laptop": (1366, 680), "phone": (390, 780)}
CONTROLS = ":is(a[href], button, input, select, summary, textarea):not(:disabled)"
NAME = """control => [
    control.tagName,
    (control.dataset.testid || control.ariaLabel || control.textContent).split(":")[0],
    control.type === "radio" ? control.value : "",
].join(" ")"""
"""Controls with the same name, such as each item's checkbox, count as one."""


class Mouse:
    """Clicks controls, and notes which others were visible at the time."""

    def __init__(self, page: Page) -> None:
        self.page = page
        self.seen: set[str] = set()
        self.clicked: set[str] = set()

    def look(self) -> None:
        frames = (frame.content_frame for frame in self.page.locator("iframe").all())
        for found in (self.page.locator(CONTROLS), *(frame.locator(CONTROLS) for frame in frames)):
            controls = found.filter(visible=True)
            self.seen.update(controls.evaluate_all(f"controls => controls.map({NAME})"))

    def click(self, control: Locator, *, in_new_tab: bool = False) -> None:
        self.look()
        self.clicked.add(control.evaluate(NAME))
        control.click(modifiers=["ControlOrMeta"] if in_new_tab else [])

    def press(self, label: str, within: Locator | None = None) -> None:
        self.click((within or self.page).get_by_role("button", name=label, exact=True))

    @contextmanager
    def follow(self, label: str) -> Iterator[Page]:
        """Open a link in a new tab, so that the demo keeps running."""
        link = self.page.get_by_role("link", name=label, exact=True)
        with self.page.context.expect_page() as opened:
            self.click(link, in_new_tab=not link.get_attribute("target"))
        yield opened.value
        opened.value.close()


@pytest.fixture(params=SCREENS)
def mouse(request: pytest.FixtureRequest, context: BrowserContext) -> Mouse:
    page = context.new_page()
    width, height = SCREENS[request.param]
    page.set_viewport_size({"width": width, "height": height})
    return Mouse(page)


@pytest.mark.timeout(900)  # It starts about twenty pages, which takes minutes on a busy machine.
def test_every_visible_control_can_be_clicked(mouse: Mouse, server: Server) -> None:
    demo = Demo(mouse.page, server.url)
    demo.expect_connected()
    use_the_list(demo, mouse)
    use_the_panels(demo, mouse)
    follow_the_links(mouse)
    mouse.click(mouse.page.get_by_role("link", name="Run the benchmark"))
    use_the_benchmark(demo, mouse)
    mouse.click(mouse.page.get_by_role("link", name="Back to the list"))
    demo.expect_connected()
    mouse.look()
    assert mouse.seen - mouse.clicked == set()


def use_the_list(demo: Demo, mouse: Mouse) -> None:
    for window, title in zip(demo.windows, ("milk", "tea", "rice"), strict=True):
        mouse.click(window.app.locator(".new-todo"))
        demo.page.keyboard.type(title)
        mouse.click(window.app.get_by_role("button", name="Add"))
        expect(window.app.locator(".todo-list li:not(.pending)").last).to_have_text(title)
    first, second, _ = demo.windows
    first.expect_saved("milk", "tea", "rice")
    mouse.click(first.app.get_by_label("Completed: milk"))
    for window in demo.windows:
        shown = {"Active": ("tea", "rice"), "Completed": ("milk",), "All": ("milk", "tea", "rice")}
        for name, titles in shown.items():
            mouse.click(window.app.get_by_role("link", name=name))
            window.expect_saved(*titles)
    mouse.click(first.app.get_by_role("button", name="Clear completed"))
    second.expect_saved("tea", "rice")
    mouse.click(first.app.get_by_role("button", name="Undo"))
    second.expect_saved("milk", "tea", "rice")
    mouse.click(second.app.get_by_label("Delete: tea"))
    first.expect_saved("milk", "rice")

    mouse.press("Start over")
    demo.expect_connected()
    demo.windows[0].add("bread")  # A phone shows only the next suggestion.
    mouse.press("Take the last seat")
    refused = demo.refused_window()
    mouse.click(refused.app.get_by_role("button", name="Dismiss"))
    expect(refused.app.get_by_test_id("message")).to_be_hidden()


def use_the_panels(demo: Demo, mouse: Mouse) -> None:
    mouse.press("Show the Python")
    expect(demo.page.locator("#python")).to_be_in_viewport()
    mouse.press("Hide the Python")
    window = demo.leader_first()[-1]
    mouse.press("Cut off", window.panel)
    expect(window.role).to_contain_text("cut off")
    mouse.press("Reconnect", window.panel)
    mouse.press("Close", window.panel)
    expect(window.role).to_have_text("Closed")
    mouse.press("Reopen", window.panel)
    demo.expect_connected()


def follow_the_links(mouse: Mouse) -> None:
    page = mouse.page
    page.context.route(re.compile("^https:"), lambda route: route.fulfill(body="Another site"))
    texts = {
        "Raft in slow motion": "Watch Raft",
        "The booking app": "Who takes what?",
        "Check the connection": "connect",
        "Licences": "with its licences",
        **dict.fromkeys(("TodoMVC", "Sindre Sorhus", "CC BY 4.0"), "Another site"),
    }
    for label, text in texts.items():
        with mouse.follow(label) as opened:
            expect(opened.locator("body")).to_contain_text(text)
    with mouse.follow("A list to share with a phone") as opened:
        expect(opened.locator("html")).to_have_attribute("data-raft", "running")
        opened.wait_for_url(re.compile("#[0-9a-f]{32}"))
    with mouse.follow("todo") as opened:
        opened.get_by_test_id("continue").click()  # with that list
        expect(opened.get_by_role("button", name="Open window 2")).to_be_visible()
    with mouse.follow("bench") as opened:
        expect(opened.get_by_role("button", name="Open window 2")).to_be_visible()
    mouse.click(page.get_by_role("link", name="Documentation"))
    expect(page.get_by_text("make docs SITE=build/demo")).to_be_in_viewport()


def use_the_benchmark(demo: Demo, mouse: Mouse) -> None:
    window = demo.windows[0]
    app = window.app
    state = app.get_by_test_id("bench-state")
    expect(state).to_contain_text("Running in this window")
    mouse.click(app.get_by_test_id("bench-stop"))
    for start in "standard-start", "bench-start":
        expect(state).to_have_text("No benchmark is running.")
        for half in app.locator(".halves button").all():  # only if a run got to its second half
            mouse.click(half)
        mouse.click(app.get_by_test_id(start))
        mouse.click(app.get_by_test_id("bench-stop"))
    expect(state).to_have_text("No benchmark is running.")

    for preset in app.get_by_role("group", name="Presets").get_by_role("button").all():
        mouse.click(preset)
        expect(preset).to_have_attribute("aria-pressed", "true")
    for loop in app.get_by_role("radio").all():
        mouse.click(loop)
        expect(app.get_by_label("Rate", exact=False).last).to_be_visible(
            visible=loop.input_value() == "open"
        )
        for field in app.get_by_role("textbox").all():
            mouse.click(field)
            expect(field).to_be_focused()
    for download in app.locator(".downloads button").all():
        with demo.page.expect_download():
            mouse.click(download)
    mouse.click(app.get_by_text("Show all values"))
    expect(app.get_by_test_id("raw-state")).to_contain_text("term")

    leader = next(window for window in demo.windows if window.role.inner_text() == "Leader")
    term = leader.panel.locator(".term").inner_text()
    mouse.click(leader.app.get_by_test_id("step-down"))
    expect(leader.panel.locator(".term")).not_to_have_text(term)
    for sender, peer in (window, "b"), (window, "c"), (demo.windows[1], "a"):
        mouse.click(sender.app.get_by_label(f"Drop the connection to {peer}"))
    mouse.click(app.get_by_test_id("isolate"))
    mouse.click(app.get_by_test_id("leave"))
    expect(window.role).to_have_text(re.compile("Stopped"))
    mouse.click(app.get_by_test_id("try-again"))
    expect(window.role).to_have_text(re.compile("Leader|Follower"))
