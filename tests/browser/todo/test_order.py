"""The user changes the order of the list."""

from __future__ import annotations

import pytest
from playwright.sync_api import expect

from tests.browser.todo.window import TodoWindow


def test_an_item_is_dragged_to_another_place(window: TodoWindow) -> None:
    window.three_items()
    first, second, third = window.ids
    page = window.page
    window.row(2).locator("label").hover()
    page.mouse.down()
    window.row(0).hover(position={"x": 200, "y": 5})
    window.remote({"type": "add", "id": "other", "title": "theirs"})
    window.row(0).hover(position={"x": 200, "y": 2})
    page.mouse.up()
    window.expect_titles("write a letter", "buy milk", "feed the cat", "theirs")
    assert window.ids == [third, first, second, "other"]
    window.expect_completed(False, False, True, False)


@pytest.mark.parametrize(
    "key, order",
    [
        ("Alt+ArrowUp", ["feed the cat", "buy milk", "write a letter"]),
        ("Alt+ArrowDown", ["buy milk", "write a letter", "feed the cat"]),
    ],
)
def test_the_keyboard_moves_an_item_which_keeps_the_focus(
    window: TodoWindow, key: str, order: list[str]
) -> None:
    window.three_items()
    window.toggle(1).press(key)
    window.expect_titles(*order)
    expect(window.toggle(order.index("feed the cat"))).to_be_focused()
