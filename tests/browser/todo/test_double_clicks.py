"""The second click of a double click starts no other action."""

from playwright.sync_api import expect

from tests.browser.todo.window import TodoWindow


def test_undo_reverts_one_action(window: TodoWindow) -> None:
    window.paste("one\ntwo\nthree")
    window.destroy(0)
    undo = window.undo.get_by_role("button")
    undo.dblclick()
    window.expect_proposed("add", "add", "add", "remove", "restore")
    undo.click()
    window.expect_titles()


def test_clear_completed_is_not_undone(window: TodoWindow) -> None:
    window.page.set_viewport_size({"width": 360, "height": 700})
    window.add("one", "a title that is long")
    window.toggle(1).check()
    box = window.clear.bounding_box()
    assert box is not None
    window.clear.dblclick(position={"x": box["width"] / 2, "y": 10})
    window.expect_proposed("add", "add", "set_completed", "remove_all", "check_removed")


def test_mark_all_keeps_the_ticks(window: TodoWindow) -> None:
    window.three_items()
    window.page.get_by_text("Mark all as complete").dblclick()
    window.next_frame()
    window.expect_completed(True, True, True)
    window.toggle_all.dblclick()
    window.next_frame()
    window.expect_completed(False, False, False)


def test_an_answer_does_not_edit_the_next_item(window: TodoWindow) -> None:
    window.three_items()
    window.control("hold")
    window.destroy(0)
    window.remote({"type": "retitle", "id": window.ids[0], "title": "theirs"})
    window.control("release")
    window.failed.get_by_role("button", name="Keep it").dblclick()
    window.expect_titles("theirs", "feed the cat", "write a letter")
    window.next_frame()
    expect(window.editing).to_have_count(0)
