"""A tap that was aimed at a row does not hit what somebody else's change has moved there."""

from collections.abc import Callable, Iterator

import pytest
from playwright.sync_api import Locator, expect

from tests.browser.todo.test_remote_changes import add, complete, remove
from tests.browser.todo.window import TodoWindow

pytestmark = pytest.mark.slow

Point = dict[str, float]
Tap = Callable[[Point], None]

STOP_CLOCK = "() => { const now = performance.now(); performance.now = () => now; }"
PASS_A_SECOND = "() => { const now = performance.now() + 1000; performance.now = () => now; }"


@pytest.fixture
def ids(window: TodoWindow) -> Iterator[list[str]]:
    """Four items on a phone. Its clock stands still, so that a slow machine taps in time."""
    window.page.set_viewport_size({"width": 375, "height": 667})
    window.remote(*(add(title, title * 16) for title in "abcd"))
    window.expect_titles(*"abcd")
    window.page.evaluate(STOP_CLOCK)
    yield window.ids
    window.page.evaluate("delete performance.now")


@pytest.fixture
def tap(window: TodoWindow, browser_name: str) -> Iterator[Tap]:
    """Touches the screen."""
    if browser_name != "chromium":
        pytest.skip("only Chromium can touch a page that was opened for a mouse")
    devtools = window.page.context.new_cdp_session(window.page)

    def touch(point: Point) -> None:
        devtools.send("Input.dispatchTouchEvent", {"type": "touchStart", "touchPoints": [point]})
        devtools.send("Input.dispatchTouchEvent", {"type": "touchEnd", "touchPoints": []})
        window.next_frame()

    yield touch
    devtools.detach()


def aim(window: TodoWindow, control: Locator) -> Point:
    """Return the middle of a control, after the user has had time to see it."""
    window.next_frame()
    window.page.evaluate(PASS_A_SECOND)
    box = control.bounding_box()
    assert box
    return {"x": box["x"] + box["width"] / 2, "y": box["y"] + box["height"] / 2}


@pytest.mark.parametrize("control", [".toggle", ".destroy"])
def test_a_tap_on_a_row_that_has_just_moved_there_is_ignored(
    window: TodoWindow, ids: list[str], tap: Tap, control: str
) -> None:
    point = aim(window, window.row(1).locator(control))
    window.remote(remove(ids[0]))
    window.remote(complete(ids[3]))  # A later drawing does not end the protection.
    window.expect_completed(False, False, True)
    tap(point)
    window.expect_proposed()
    window.expect_completed(False, False, True)
    tap(aim(window, window.row(1).locator(control)))
    assert [command["id"] for command in window.proposed] == [ids[2]]


def test_a_tap_on_a_row_that_has_stayed_works(window: TodoWindow, ids: list[str], tap: Tap) -> None:
    point = aim(window, window.toggle(1))
    window.remote(remove(ids[2]))
    window.expect_titles(*"abd")
    tap(point)
    window.expect_completed(False, True, False)


def test_a_tap_for_a_row_does_not_clear_the_completed_items(
    window: TodoWindow, ids: list[str], tap: Tap
) -> None:
    window.remote(complete(ids[0]))
    aim(window, window.row(3))
    window.remote(remove(ids[1]))
    window.expect_titles(*"acd")
    box = window.clear.bounding_box()
    assert box
    tap({"x": box["x"] + 20, "y": box["y"] + 20})
    window.expect_proposed()


def test_a_row_that_comes_from_far_below_is_not_hit(
    window: TodoWindow, ids: list[str], tap: Tap
) -> None:
    more = [f"{number:016x}" for number in range(200)]
    window.remote(*(add(one, one) for one in more))
    point = aim(window, window.toggle(1))
    window.remote(*map(remove, [*ids, *more[:-4]]))
    window.expect_titles(*more[-4:])
    window.next_frame()
    tap(point)
    window.expect_proposed()


def test_a_resting_mouse_neither_ticks_nor_edits_the_row_that_moves_under_it(
    window: TodoWindow, ids: list[str]
) -> None:
    for gone, control in zip(ids, (window.toggle(1), window.labels.nth(1)), strict=False):
        point = aim(window, control)
        window.page.mouse.move(point["x"], point["y"])
        window.remote(remove(gone))
        window.next_frame()
        window.page.mouse.dblclick(point["x"], point["y"])
    window.expect_proposed()
    expect(window.editing).to_have_count(0)
