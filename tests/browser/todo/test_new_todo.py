"""Adding an item, after the section "New todo" of the TodoMVC specification."""

import pytest
from playwright.sync_api import expect

from tests.browser.todo.window import TodoWindow

pytestmark = pytest.mark.both


def test_an_empty_page_has_only_the_input_with_the_focus(window: TodoWindow) -> None:
    expect(window.rows).to_have_count(0)
    expect(window.main).to_be_hidden()
    expect(window.footer).to_be_hidden()
    expect(window.new_todo).to_be_focused()


def test_enter_appends_an_item_and_clears_the_input(window: TodoWindow) -> None:
    window.page.keyboard.type("buy milk\n")
    window.page.keyboard.type("feed the cat\n")
    window.expect_titles("buy milk", "feed the cat")
    window.expect_completed(False, False)
    expect(window.new_todo).to_have_value("")
    expect(window.new_todo).to_be_focused()
    expect(window.main).to_be_visible()
    expect(window.footer).to_be_visible()


def test_the_input_names_the_added_item_for_a_moment(window: TodoWindow) -> None:
    """On a phone the end of the list is often out of sight."""
    window.add("buy milk")
    expect(window.new_todo).to_have_attribute("placeholder", "Added “buy milk”")
    expect(window.new_todo).to_have_attribute("placeholder", "What needs to be done?")


def test_a_title_that_is_too_long_stays_in_the_input(window: TodoWindow) -> None:
    window.add("x" * 501)
    expect(window.notice).to_have_text("A title has at most 500 characters; this one has 501.")
    expect(window.new_todo).to_have_value("x" * 501)
    expect(window.new_todo).to_have_attribute("aria-invalid", "true")
    window.new_todo.press("Backspace")
    expect(window.notice).to_be_hidden()
    expect(window.new_todo).not_to_have_attribute("aria-invalid", "true")
    window.new_todo.press("Enter")
    window.expect_titles("x" * 500)


def test_pasting_several_lines_adds_an_item_for_each(window: TodoWindow) -> None:
    long = "x" * 501
    window.paste(f"milk\n\n  eggs\n{long}\nbread\n")
    window.expect_titles("milk", "eggs", "bread")
    expect(window.new_todo).to_have_value(long)
    expect(window.notice).to_contain_text("this one has 501")
    window.new_todo.fill("")
    window.paste("tea")
    expect(window.new_todo).to_have_value("tea")


def test_a_phone_has_a_button_that_adds_and_leaves_the_keyboard_open(window: TodoWindow) -> None:
    window.page.set_viewport_size({"width": 390, "height": 844})
    window.page.keyboard.type("milk")
    window.page.get_by_role("button", name="Add").click()
    window.expect_titles("milk")
    expect(window.new_todo).to_have_value("")
    expect(window.new_todo).to_be_focused()


def test_half_a_surrogate_pair_is_replaced(window: TodoWindow) -> None:
    window.page.evaluate("document.querySelector('.new-todo').value = 'cat \\ud83d'")
    window.new_todo.press("Enter")
    window.expect_titles("cat \N{REPLACEMENT CHARACTER}")
