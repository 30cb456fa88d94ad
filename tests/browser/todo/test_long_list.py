"""A list with several groups of rows works like a short one."""

from __future__ import annotations

import pytest
from playwright.sync_api import expect

from tests.browser.accessible import violations
from tests.browser.todo.window import TodoWindow

IDS = [str(number) for number in range(160)]
COUNT_CHANGES = """() => {
  window.changes = 0;
  const options = { childList: true, subtree: true };
  const count = (records) => (changes += records.filter((r) => !r.target.closest("li")).length);
  new MutationObserver(count).observe(document.querySelector(".todo-list"), options);
}"""


@pytest.fixture
def second_group(window: TodoWindow) -> int:
    """Fill the list, and return the number of the first row of its second group."""
    window.remote(*({"type": "add", "id": item_id, "title": f"Item {item_id}"} for item_id in IDS))
    expect(window.rows).to_have_count(len(IDS))
    return window.page.locator(".todo-list > :first-child > li").count()


@pytest.mark.usefixtures("second_group")
def test_rows_out_of_sight_are_skipped_but_can_be_found(window: TodoWindow) -> None:
    is_rendered = "row => row.checkVisibility({ contentVisibilityAuto: true })"
    window.next_frame()
    assert not window.rows.last.evaluate(is_rendered)
    assert window.page.evaluate(f"find('Item {IDS[-1]}')")
    window.next_frame()
    assert window.rows.last.evaluate(is_rendered)
    window.page.evaluate("getSelection().empty()")


@pytest.mark.usefixtures("second_group")
def test_the_groups_break_no_rule_of_accessibility(window: TodoWindow) -> None:
    assert violations(window.page, 360, "light") == []


@pytest.mark.usefixtures("second_group")
def test_only_the_row_that_moves_is_touched(window: TodoWindow) -> None:
    window.page.evaluate(COUNT_CHANGES)
    window.remote({"type": "move", "id": IDS[0], "before": None})
    window.remote({"type": "move", "id": IDS[-1], "before": IDS[1]})
    expect(window.labels.first).to_have_text(f"Item {IDS[-1]}")
    assert window.page.evaluate("changes") == 4, "two rows leave a group and enter another"


def test_the_keyboard_crosses_groups(window: TodoWindow, second_group: int) -> None:
    window.toggle(second_group).press("Shift+Tab")
    expect(window.row(second_group - 1).locator(".destroy")).to_be_focused()
    window.page.keyboard.press("Shift+Tab")
    for key, place in ("Alt+ArrowDown", second_group), ("Alt+ArrowUp", second_group - 1):
        window.page.keyboard.press(key)
        expect(window.labels.nth(place)).to_have_text(f"Item {second_group - 1}")
        expect(window.toggle(place)).to_be_focused()


def test_an_item_is_dragged_to_another_group(window: TodoWindow, second_group: int) -> None:
    page, source, target = window.page, second_group + 1, second_group - 2
    window.labels.first.click()  # SortableJS now knows all groups, of which some then go
    window.remote(*({"type": "remove", "id": item_id} for item_id in IDS[100:]))
    window.row(second_group).evaluate("row => row.scrollIntoView({ block: 'center' })")
    window.row(source).locator("label").hover()
    box = window.row(target).bounding_box()
    assert box is not None
    page.mouse.down()
    # Not `hover`: it may scroll the row to the edge, where SortableJS continues to scroll.
    for below_top in 6, 4:
        page.mouse.move(box["x"] + 200, box["y"] + below_top)
    expect(window.row(target)).to_contain_class("sortable-chosen")
    window.remote({"type": "add", "id": "other", "title": "theirs"})
    page.mouse.up()
    order = [*IDS[:target], IDS[source], *IDS[target:source], *IDS[source + 1 : 100]]
    window.expect_titles(*(f"Item {item_id}" for item_id in order), "theirs")
    assert window.ids == [*order, "other"]
