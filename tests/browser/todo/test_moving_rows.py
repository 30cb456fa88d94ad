"""Rows stay in place when others change the list. If one must move, a tap does not hit another."""

from collections.abc import Callable, Iterator, Sequence

import pytest
from playwright.sync_api import Locator, expect

from tests.browser.todo.commands import add, complete, remove
from tests.browser.todo.window import TodoWindow
from tests.waiting import wait_until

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
    window.page.evaluate("delete performance.now; scrollTo(0, 0)")


@pytest.fixture
def tap(window: TodoWindow) -> Iterator[Tap]:
    """Touches the screen. Only Chromium can do that in a page that was opened for a mouse."""
    devtools = window.page.context.new_cdp_session(window.page)

    def touch(point: Point) -> None:
        devtools.send("Input.dispatchTouchEvent", {"type": "touchStart", "touchPoints": [point]})
        devtools.send("Input.dispatchTouchEvent", {"type": "touchEnd", "touchPoints": []})
        window.next_frame()

    yield touch
    devtools.detach()


def to_end(item: str) -> dict[str, object]:
    return {"type": "move", "id": item, "before": None}


def aim(window: TodoWindow, control: Locator) -> Point:
    """Return the middle of a control, after the user has had time to see it."""
    window.next_frame()
    window.page.evaluate(PASS_A_SECOND)
    box = control.bounding_box()
    assert box
    return {"x": box["x"] + box["width"] / 2, "y": box["y"] + box["height"] / 2}


@pytest.mark.parametrize("control", [".toggle", ".destroy"])
@pytest.mark.only_browser("chromium")
def test_a_tap_on_a_row_that_has_just_moved_there_is_ignored(
    window: TodoWindow, ids: list[str], tap: Tap, control: str
) -> None:
    point = aim(window, window.row(1).locator(control))
    window.remote(to_end(ids[0]))
    window.remote(complete(ids[3]))  # A later drawing does not end the protection.
    window.expect_completed(False, False, True, False)
    tap(point)
    window.expect_proposed()
    window.expect_completed(False, False, True, False)
    tap(aim(window, window.row(1).locator(control)))
    assert [command["id"] for command in window.proposed] == [ids[2]]


@pytest.mark.only_browser("chromium")
def test_a_tap_on_a_row_that_has_stayed_works(window: TodoWindow, ids: list[str], tap: Tap) -> None:
    point = aim(window, window.toggle(1))
    window.remote(remove(ids[2]))
    window.expect_titles(*"abd")
    tap(point)
    window.expect_completed(False, True, False)


@pytest.mark.only_browser("chromium")
def test_a_tap_for_a_row_does_not_clear_the_completed_items(
    window: TodoWindow, ids: list[str], tap: Tap
) -> None:
    window.remote(complete(ids[0]))
    aim(window, window.row(3))
    window.remote(remove(ids[3]))
    window.expect_titles(*"abc")
    box = window.clear.bounding_box()
    assert box
    tap({"x": box["x"] + 20, "y": box["y"] + 20})
    window.expect_proposed()


@pytest.mark.only_browser("chromium")
def test_a_row_that_comes_from_far_below_is_not_hit(
    window: TodoWindow, ids: list[str], tap: Tap
) -> None:
    more = [f"{number:016x}" for number in range(200)]
    window.remote(*(add(title, title) for title in more))
    point = aim(window, window.toggle(1))
    window.remote(*map(remove, [*ids, *more[:-4]]))
    window.expect_titles(*more[-4:])
    window.next_frame()
    tap(point)
    window.expect_proposed()


def test_a_resting_mouse_neither_ticks_nor_edits_the_row_that_moves_under_it(
    window: TodoWindow, ids: list[str]
) -> None:
    for moved, control in zip(ids, (window.toggle(1), window.labels.nth(1)), strict=False):
        point = aim(window, control)
        window.page.mouse.move(point["x"], point["y"])
        window.remote(to_end(moved))
        window.next_frame()
        window.page.mouse.dblclick(point["x"], point["y"])
    window.expect_proposed()
    expect(window.editing).to_have_count(0)


@pytest.mark.nightly
@pytest.mark.parametrize("anchoring", ["auto", "none"])
@pytest.mark.parametrize(
    "count, removed, ticked",
    [
        pytest.param(40, range(16), range(24, 28), id="above the screen"),
        pytest.param(8, range(2), range(2, 6), id="at the top of the page"),
        pytest.param(40, [*range(20), *range(28, 40)], range(24, 28), id="above and below"),
        pytest.param(40, range(0, 40, 2), range(21, 29, 2), id="in between"),
        pytest.param(
            200, [number for number in range(150) if number % 16], range(154, 158), id="skipped"
        ),
    ],
)
@pytest.mark.usefixtures("ids")
@pytest.mark.only_browser("chromium")
def test_four_quick_ticks_count_while_a_partner_removes_other_items(
    window: TodoWindow,
    tap: Tap,
    *,
    anchoring: str,
    count: int,
    removed: Sequence[int],
    ticked: range,
) -> None:
    style = window.page.add_style_tag(content=f"* {{ overflow-anchor: {anchoring} }}")
    window.remote(*(add(str(number), f"{number:016x}") for number in range(4, count)))
    expect(window.rows).to_have_count(count)
    items = window.ids
    window.row(ticked[1]).evaluate("row => row.scrollIntoView({ block: 'center' })")
    points = [aim(window, window.toggle(number)) for number in ticked]
    window.remote(*(remove(items[number]) for number in removed))
    expect(window.rows).to_have_count(count - len(removed))
    for point in points:
        tap(point)
    style.evaluate("style => style.remove()")
    assert [command["id"] for command in window.proposed] == [items[number] for number in ticked]


@pytest.mark.nightly
def test_the_gap_of_a_removed_row_closes(window: TodoWindow, ids: list[str]) -> None:
    first = window.row(0).bounding_box()
    window.remote(remove(ids[0]))
    window.expect_titles(*"bcd")
    wait_until(lambda: window.row(0).bounding_box() == first, "the second row to move up")


@pytest.mark.nightly
@pytest.mark.usefixtures("ids")
def test_the_page_does_not_follow_a_reordered_row(window: TodoWindow) -> None:
    window.remote(*(add(str(number), f"{number:016x}") for number in range(50)))
    window.row(10).evaluate("row => scrollBy(0, row.getBoundingClientRect().top + 10)")
    point = aim(window, window.toggle(12))
    window.remote(to_end(window.ids[10]))
    assert aim(window, window.toggle(11)) == pytest.approx(point, abs=1)
