"""The page is accessible, fits into narrow windows, and names the author of its style."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from typing import Any, Literal

import pytest
from playwright.sync_api import BrowserType, expect

from tests.browser.accessible import AXE, RUN, small_targets
from tests.browser.browsers import TIMEOUT, browser_options
from tests.browser.todo.window import TodoWindow

pytestmark = pytest.mark.nightly


def empty(window: TodoWindow) -> None:
    expect(window.new_todo).to_be_visible()


def items(window: TodoWindow) -> None:
    window.three_items()


def editing(window: TodoWindow) -> None:
    window.three_items()
    window.begin_edit(0)


def completed_filter(window: TodoWindow) -> None:
    window.three_items()
    window.filter("Completed").click()
    window.expect_titles("feed the cat")


def unsaved(window: TodoWindow) -> None:
    window.three_items()
    window.control("hold")
    window.add("call home")
    window.control("lose")
    window.control("hold")
    window.toggle(0).check()
    window.add("water the plants")
    expect(window.failed).to_have_count(1)
    expect(window.pending).to_have_count(2)


def refused_title(window: TodoWindow) -> None:
    window.add("x" * 501)
    expect(window.notice).to_be_visible()


@pytest.fixture(scope="module")
def dark_firefox(browser_type: BrowserType, harness: str) -> Iterator[TodoWindow]:
    """A window in another Firefox: Playwright cannot change the colours of one that runs."""
    options = browser_options("firefox", **{"layout.css.prefers-color-scheme.content-override": 0})
    with browser_type.launch_persistent_context("", **options) as context:
        context.set_default_timeout(TIMEOUT)
        window = TodoWindow(context.new_page())
        window.open(harness)
        yield window


@pytest.fixture(params=["light", "dark"])
def themed_window(request: pytest.FixtureRequest, browser_name: str) -> Iterator[TodoWindow]:
    """The page in light and in dark colours."""
    scheme: Literal["light", "dark"] = request.param
    if browser_name == "firefox" and scheme == "dark":
        window: TodoWindow = request.getfixturevalue("dark_firefox")
        window.reset()
    else:
        window = request.getfixturevalue("window")
        window.page.emulate_media(color_scheme=scheme)
    assert window.page.evaluate(f"matchMedia('(prefers-color-scheme: {scheme})').matches")
    yield window
    assert window.errors == []


STATES = [empty, items, editing, completed_filter, unsaved, refused_title]


@pytest.mark.parametrize("state", STATES)
def test_every_state_is_accessible(
    themed_window: TodoWindow, state: Callable[[TodoWindow], None]
) -> None:
    window = themed_window
    state(window)
    window.row(0).hover(force=True) if window.rows.count() else None
    # During an animation the colours have another contrast.
    window.page.evaluate("document.getAnimations().forEach(one => one.finish())")
    window.page.evaluate(AXE.read_text())
    report: dict[str, Any] = window.page.evaluate(RUN)
    found = [
        (rule["id"], node["target"], node["failureSummary"])
        for rule in report["violations"]
        for node in rule["nodes"]
    ]
    assert found == []


COLOURS = """names => Object.fromEntries(names.map(name => {
    const [selector, pseudo] = name.split("::");
    const element = document.querySelector(selector);
    const visible = node => /^rgb\\(/.test(getComputedStyle(node).backgroundColor);
    let background = element;
    while (background.parentElement && !visible(background)) background = background.parentElement;
    return [name, [
        getComputedStyle(element, pseudo && "::" + pseudo).color,
        getComputedStyle(background).backgroundColor]];
}))"""


def luminance(colour: str) -> float:
    """Relative luminance, as the accessibility guidelines define it."""
    channels = [int(part) / 255 for part in re.findall(r"\d+", colour)[:3]]
    linear = [c / 12.92 if c <= 0.04045 else ((c + 0.055) / 1.055) ** 2.4 for c in channels]
    return 0.2126 * linear[0] + 0.7152 * linear[1] + 0.0722 * linear[2]


def test_text_that_axe_does_not_check_has_enough_contrast(themed_window: TodoWindow) -> None:
    window = themed_window
    unsaved(window)
    window.page.evaluate("document.getAnimations().forEach(one => one.finish())")
    colours: dict[str, list[str]] = window.page.evaluate(
        COLOURS,
        [
            ".new-todo::placeholder",
            ".todo-list li:not(.completed) label",
            ".todo-list .completed label",
            ".todo-list .destroy",
            ".todo-list .pending .note",
            ".todo-list .failed .note span",
            ".todo-list .failed .retry",
            ".todo-count strong",
            ".clear-completed",
        ],
    )
    for name, pair in colours.items():
        dark, light = sorted(luminance(colour) for colour in pair)
        assert (light + 0.05) / (dark + 0.05) >= 4.5, (name, pair)


@pytest.mark.parametrize("state", STATES)
def test_every_state_fits_into_a_narrow_window(
    window: TodoWindow, state: Callable[[TodoWindow], None]
) -> None:
    window.page.set_viewport_size({"width": 320, "height": 640})
    state(window)
    assert window.page.evaluate("document.documentElement.scrollWidth") <= 320


@pytest.mark.only_browser("chromium")  # Playwright cannot emulate fingers in Firefox.
def test_fingers_can_touch_every_control(window: TodoWindow) -> None:
    items(window)
    window.destroy(1)
    expect(window.undo).to_be_visible()
    assert small_targets(window.page) == []


def test_a_long_title_leaves_room_for_the_undo_button(window: TodoWindow) -> None:
    window.page.set_viewport_size({"width": 320, "height": 640})
    window.add("a long title " * 20)
    window.destroy(0)
    expect(window.undo.get_by_role("button")).to_be_in_viewport(ratio=1)


def test_the_offer_to_undo_is_in_view_and_never_covers_the_footer(window: TodoWindow) -> None:
    window.add(*"abcdef")
    window.toggle(1).check()
    window.destroy(0)
    for height in range(400, 800, 40):
        window.page.set_viewport_size({"width": 360, "height": height})
        expect(window.undo).to_be_in_viewport(ratio=1)
        offer, footer = window.undo.bounding_box(), window.footer.bounding_box()
        assert offer
        assert footer
        assert offer["y"] + offer["height"] <= footer["y"]


@pytest.mark.parametrize("width", [320, 430, 440, 500, 560, 570, 900])
def test_the_parts_of_the_footer_do_not_overlap(window: TodoWindow, width: int) -> None:
    items(window)
    window.page.set_viewport_size({"width": width, "height": 640})
    parts = [".todo-count", ".filters li:first-child a", ".filters li:last-child a"]
    boxes = [window.page.locator(part).bounding_box() for part in [*parts, ".clear-completed"]]
    for position, one in enumerate(boxes):
        for other in boxes[:position]:
            assert one is not None
            assert other is not None
            beside = (
                one["x"] >= other["x"] + other["width"] or other["x"] >= one["x"] + one["width"]
            )
            below = one["y"] >= other["y"] + other["height"]
            above = other["y"] >= one["y"] + one["height"]
            assert beside or below or above, (one, other)


def test_a_long_word_stays_in_its_row(window: TodoWindow) -> None:
    window.add("x" * 400)
    row = window.row(0).bounding_box()
    label = window.labels.first.bounding_box()
    assert row
    assert label
    assert label["width"] <= row["width"] == 550
    assert window.page.evaluate(
        "(() => { const label = document.querySelector('.todo-list label');"
        " return label.scrollWidth <= label.clientWidth; })()"
    )


CUT_OFF = """[...document.querySelectorAll("h1 button, .todo-list label, .undo span")]
    .filter(one => {
        const [box, range] = [one.getBoundingClientRect(), new Range()];
        range.selectNodeContents(one);
        const text = range.getBoundingClientRect();
        return text.left < box.left || text.right > box.right || box.right > innerWidth;
    }).map(one => one.textContent)"""


@pytest.mark.parametrize("width", [320, 900])
def test_no_title_is_cut_off(window: TodoWindow, width: int) -> None:
    window.page.set_viewport_size({"width": width, "height": 640})
    for name in ("Weekend shopping", "What we need for the weekend at the lake in June", "W" * 50):
        window.add(name, name)
        window.destroy(0)
        window.remote({"type": "rename", "name": name})
        expect(window.page.locator("h1")).to_have_text(name)
        assert window.page.evaluate(CUT_OFF) == []


def test_a_printed_list_has_its_tick_boxes_and_no_controls(window: TodoWindow) -> None:
    window.three_items()
    window.page.emulate_media(media="print", color_scheme="dark")
    label = window.page.locator(".todo-list label").first
    expect(label).to_have_css("background-image", re.compile("svg"))
    expect(label).to_have_css("print-color-adjust", "exact")  # Otherwise browsers leave it out.
    expect(label).to_have_css("color", "rgb(58, 58, 58)")
    expect(
        window.page.locator(".todoapp :is(.new-todo, .filters, .destroy):visible")
    ).to_have_count(0)


def test_the_style_is_attributed(window: TodoWindow) -> None:
    credits_ = window.page.locator("footer.info")
    expect(credits_).to_contain_text("todomvc-app-css © Sindre Sorhus, CC BY 4.0, with changes")
    expect(credits_.get_by_role("link", name="CC BY 4.0")).to_have_attribute(
        "href", "https://creativecommons.org/licenses/by/4.0/"
    )
    expect(credits_.get_by_role("link", name="todomvc-app-css")).to_have_attribute(
        "href", "https://github.com/tastejs/todomvc-app-css"
    )
