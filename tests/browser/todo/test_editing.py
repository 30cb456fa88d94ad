"""Editing an item, after the section "Editing" of the TodoMVC specification."""

from collections.abc import Callable

import pytest
from playwright.sync_api import expect

from tests.browser.todo.window import TodoWindow

THREE = ["add", "add", "add", "set_completed"]
"""The commands of `three_items`."""


def press_enter(window: TodoWindow) -> None:
    window.edit.press("Enter")
    window.new_todo.focus()  # the blur after it must not save again


def click_elsewhere(window: TodoWindow) -> None:
    window.new_todo.click()


@pytest.mark.parametrize("finish", [press_enter, click_elsewhere])
def test_the_trimmed_text_is_saved_once(
    window: TodoWindow, finish: Callable[[TodoWindow], None]
) -> None:
    window.three_items()
    window.begin_edit(1)
    expect(window.edit).to_be_focused()
    expect(window.row(1).locator(".view")).to_be_hidden()
    window.edit.fill("   feed the dog  ")
    finish(window)
    expect(window.editing).to_have_count(0)
    window.expect_titles("buy milk", "feed the dog", "write a letter")
    window.expect_completed(False, True, False)
    assert window.expect_proposed(*THREE, "retitle")[-1]["title"] == "feed the dog"


@pytest.mark.parametrize("text", ["feed the dog", ""])
def test_escape_discards_the_text(window: TodoWindow, text: str) -> None:
    window.three_items()
    window.begin_edit(1)
    window.edit.fill(text)
    window.edit.press("Escape")
    window.new_todo.focus()
    expect(window.editing).to_have_count(0)
    window.expect_titles("buy milk", "feed the cat", "write a letter")
    window.expect_proposed(*THREE)
    window.begin_edit(1)
    expect(window.edit).to_have_value("feed the cat")


def test_editing_another_item_saves_the_first(window: TodoWindow) -> None:
    window.three_items()
    window.begin_edit(0)
    window.edit.fill("buy bread")
    window.begin_edit(2)
    expect(window.editing).to_have_count(1)
    expect(window.edit).to_have_value("write a letter")
    window.edit.press("Escape")
    window.expect_titles("buy bread", "feed the cat", "write a letter")
    window.expect_proposed(*THREE, "retitle")


def test_a_click_on_another_checkbox_saves_and_completes_that_item(window: TodoWindow) -> None:
    window.three_items()
    window.begin_edit(1)
    window.edit.fill("feed the dog")
    window.toggle(0).click()
    window.expect_titles("buy milk", "feed the dog", "write a letter")
    window.expect_completed(True, True, False)


def test_an_unchanged_title_is_not_saved(window: TodoWindow) -> None:
    # Saving would turn the line break into a space, which is no change by the user.
    window.remote({"type": "add", "id": "f" * 16, "title": "two\nlines"})
    window.begin_edit(0)
    expect(window.edit).to_have_value("two\nlines")
    window.edit.press("Enter")
    expect(window.editing).to_have_count(0)
    window.expect_proposed()
    assert window.state["todos"]["f" * 16]["title"] == "two\nlines"


def test_f2_edits_and_the_row_gets_the_focus_back(window: TodoWindow) -> None:
    window.three_items()
    for key in ("Enter", "Escape"):
        window.toggle(1).focus()
        window.page.keyboard.press("F2")
        expect(window.edit).to_be_focused()
        window.page.keyboard.type("s")
        window.page.keyboard.press(key)
        expect(window.toggle(1)).to_be_focused()
        expect(window.labels.nth(1)).to_have_text("feed the cats")
    window.expect_proposed(*THREE, "retitle")


def test_enter_in_an_input_method_does_not_save(window: TodoWindow) -> None:
    window.add("buy milk")
    window.begin_edit(0)
    window.edit.fill("にほん")
    window.edit.dispatch_event("keydown", {"key": "Enter", "isComposing": True, "bubbles": True})
    window.expect_proposed("add")
    expect(window.edit).to_be_focused()


def test_a_title_that_is_too_long_stays_in_the_input(window: TodoWindow) -> None:
    window.three_items()
    window.begin_edit(0)
    window.edit.fill("x" * 501)
    window.edit.press("Enter")
    expect(window.notice).to_contain_text("at most 500 characters")
    window.begin_edit(2)
    expect(window.editing).to_have_count(1)
    expect(window.edit).to_be_focused()
    expect(window.edit).to_have_value("x" * 501)
    window.expect_proposed(*THREE)
    window.edit.press("Escape")
    expect(window.notice).to_be_hidden()
    window.expect_titles("buy milk", "feed the cat", "write a letter")


def test_the_field_shows_all_of_a_long_title(window: TodoWindow) -> None:
    window.three_items()
    window.begin_edit(1)
    window.edit.fill("a long title " * 30)
    window.page.wait_for_function(
        "(field) => field.scrollHeight <= field.clientHeight && field.clientHeight > 200",
        arg=window.edit.element_handle(),
    )
