"""Items and the controls for all of them, after the TodoMVC specification."""

from playwright.sync_api import expect

from tests.browser.todo.window import TodoWindow

TAP_ALL = """buttons => {
  for (const button of buttons) for (const kind of ["pointerdown", "click"]) {
    const event = new PointerEvent(kind, { bubbles: true, detail: 1, pointerType: "touch" });
    button.dispatchEvent(Object.defineProperty(event, "timeStamp", { value: 0 }));
  }
}"""


def test_an_item_is_deleted_with_the_button_that_appears_on_hover(window: TodoWindow) -> None:
    window.add("one", "two", "three")
    button = window.page.get_by_role("button", name="Delete: two", exact=True)
    expect(button).to_have_css("opacity", "0")
    window.row(1).hover()
    expect(button).to_have_css("opacity", "1")
    button.dblclick()  # The second click lands on the next row.
    window.expect_titles("one", "three")
    window.expect_proposed("add", "add", "add", "remove")


def test_a_double_tap_deletes_one_item(window: TodoWindow) -> None:
    window.add("one", "two")
    window.page.locator(".destroy").evaluate_all(TAP_ALL)
    window.expect_proposed("add", "add", "remove")


def test_after_a_deletion_by_keyboard_the_next_item_has_the_focus(window: TodoWindow) -> None:
    window.add("one", "two", "three")
    for deleted, focused in (("two", "three"), ("three", "one")):
        window.page.get_by_role("button", name=f"Delete: {deleted}").focus()
        window.page.keyboard.press("Enter")
        expect(window.page.get_by_role("checkbox", name=f"Completed: {focused}")).to_be_focused()
    window.page.keyboard.press("Tab")
    window.page.keyboard.press("Enter")
    expect(window.rows).to_have_count(0)
    expect(window.new_todo).to_be_focused()


def test_mark_all_works_by_keyboard(window: TodoWindow) -> None:
    window.add("one")
    window.expect_titles("one")
    window.page.keyboard.press("Tab")
    expect(window.toggle_all).to_be_focused()
    window.page.keyboard.press("Space")
    window.expect_completed(True)


def test_clear_completed_is_shown_only_if_it_has_an_effect(window: TodoWindow) -> None:
    window.three_items()
    expect(window.clear).to_have_text("Clear completed")
    window.clear.focus()
    window.page.keyboard.press("Enter")
    window.expect_titles("buy milk", "write a letter")
    expect(window.clear).to_be_hidden()
    expect(window.filter("All")).to_be_focused()


def test_after_undo_by_keyboard_the_input_has_the_focus(window: TodoWindow) -> None:
    window.add("one")
    window.destroy(0)
    window.undo.get_by_role("button").press("Enter")
    window.expect_titles("one")
    expect(window.new_todo).to_be_focused()
