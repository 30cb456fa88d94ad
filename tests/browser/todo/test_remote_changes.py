"""Changes by other windows appear, and do not disturb what the user does in this one."""

from playwright.sync_api import expect

from tests.browser.todo.commands import add, complete, remove
from tests.browser.todo.window import TodoWindow


def selection(window: TodoWindow) -> list[int]:
    """Start and end of the selection in the focused input."""
    places: list[int] = window.page.evaluate(
        "[document.activeElement.selectionStart, document.activeElement.selectionEnd]"
    )
    return places


def test_an_edit_continues_while_other_items_change(window: TodoWindow) -> None:
    window.three_items()
    first, second, third = window.ids
    window.begin_edit(1)
    window.edit.fill("feed the d")
    window.page.keyboard.press("ArrowLeft")
    window.remote(add("theirs"), remove(first), complete(third))
    expect(window.rows).to_have_count(3)
    expect(window.edit).to_be_focused()
    expect(window.edit).to_have_value("feed the d")
    assert selection(window) == [9, 9]
    window.page.keyboard.press("End")
    window.page.keyboard.type("og\n")
    window.expect_titles("feed the dog", "write a letter", "theirs")
    assert window.state["todos"][second]["title"] == "feed the dog"


def test_an_edited_item_keeps_its_place_when_the_filter_excludes_it(
    window: TodoWindow,
) -> None:
    window.three_items()
    first, second, _ = window.ids
    window.filter("Active").click()
    window.expect_titles("buy milk", "write a letter")
    window.remote({"type": "set_completed", "id": second, "completed": False})
    window.expect_titles("buy milk", "feed the cat", "write a letter")
    window.begin_edit(1)
    window.remote(complete(first), complete(second))
    expect(window.rows).to_have_count(2)
    expect(window.row(0)).to_contain_class("editing")
    expect(window.edit).to_be_focused()
    expect(window.labels.nth(1)).to_have_text("write a letter")


def test_an_edit_continues_after_the_back_button(window: TodoWindow) -> None:
    window.three_items()
    window.filter("Completed").click()
    window.filter("Active").click()
    window.expect_titles("buy milk", "write a letter")
    window.begin_edit(1)
    window.edit.fill("write a book")
    window.page.go_back()
    expect(window.page.locator(".filters a.selected")).to_have_text("Completed")
    expect(window.edit).to_be_focused()
    expect(window.edit).to_have_value("write a book")
    window.edit.press("Enter")
    window.expect_titles("feed the cat")
