"""Waiting and refused changes are visible, and no text is lost."""

from playwright.sync_api import expect

from tests.browser.todo.window import TodoWindow

OTHER = "f" * 16


def test_a_new_item_is_pending_until_it_is_committed_and_keeps_the_focus(
    window: TodoWindow,
) -> None:
    window.control("hold")
    window.add("buy milk")
    window.expect_titles("buy milk")
    expect(window.pending).to_have_count(1)
    expect(window.row(0).locator(".note")).to_have_text("waiting…")
    expect(window.toggle(0)).to_have_accessible_description("waiting…")
    assert window.state["todos"] == {}
    window.toggle(0).focus()
    window.remote({"type": "add", "id": OTHER, "title": "theirs"})
    window.expect_titles("theirs", "buy milk")
    window.control("release")
    window.expect_settled()
    expect(window.row(1).locator(".note")).to_be_hidden()
    expect(window.toggle(1)).to_be_focused()


def test_a_failed_completion_resets_the_checkbox(window: TodoWindow) -> None:
    window.add("buy milk")
    window.expect_settled()
    window.control("hold")
    window.toggle(0).check()
    window.expect_proposed("add", "set_completed")
    window.control("lose")
    window.expect_settled()
    window.expect_completed(False)
    expect(window.count).to_have_text("1 item left")


def test_a_moved_row_keeps_the_focus(window: TodoWindow) -> None:
    window.control("hold")
    window.add("first", "second")
    window.control("lose")
    expect(window.failed).to_have_count(2)
    window.row(1).get_by_role("button", name="Try again").press("Enter")
    window.expect_settled()
    window.expect_titles("second", "first")
    expect(window.toggle(0)).to_be_focused()
    window.row(1).get_by_role("button", name="Try again").click()
    window.expect_settled()
    window.expect_titles("second", "first")


def test_an_edit_continues_when_its_pending_item_is_committed_elsewhere(
    window: TodoWindow,
) -> None:
    window.control("hold")
    window.add("first", "second")
    window.expect_titles("first", "second")
    window.begin_edit(0)
    window.edit.fill("premier")
    second = window.proposed[1]
    window.remote(second)
    expect(window.labels).to_have_text(["second", "first"])
    expect(window.edit).to_be_focused()
    expect(window.edit).to_have_value("premier")
    window.control("release")
    window.edit.press("Enter")
    window.expect_settled()
    window.expect_titles("second", "premier")
