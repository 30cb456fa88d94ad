"""The page without a browser. `tests/browser/todo` has what needs a DOM: focus, keys and looks."""

import asyncio
import sys
from typing import Any
from unittest.mock import Mock

import msgspec
import pytest

from todo import actions, commands
from todo.page import HINT, MAX_ROWS, app, missing_items, view
from todo.state import MAX_TITLE_LENGTH, Todo, TodoState
from wraft.core import OutcomeUnknown, RaftError
from wraft.core._config import MAX_PROPOSAL_BYTES
from wraft.testing import Replica
from wraft.web import html as h
from wraft.web.testing import Visit, Window

Page = Window[TodoState]
LOST = OutcomeUnknown("nobody knows")


@pytest.fixture
def visit() -> Visit[TodoState]:
    """A list with the items A, B and C, of which B is completed."""
    visit = Visit(app)
    for title in "ABC":
        visit.replica.propose(TodoState.add(title, id=title.lower()))
    visit.replica.propose(TodoState.set_completed("b", completed=True))
    return visit


@pytest.fixture
def ann(visit: Visit[TodoState]) -> Page:
    return visit.open("Ann")


@pytest.fixture
def ben(visit: Visit[TodoState]) -> Page:
    return visit.open("Ben")


def elements(node: Any) -> list[h.Element]:
    if isinstance(node, h.Element):
        return [node, *elements(node.children)]
    return (
        [element for child in node for element in elements(child)] if isinstance(node, list) else []
    )


def draw(page: Page) -> list[h.Element]:
    assert app.view is not None
    return elements(h.div(app.view(page.room.optimistic_state, page.room)))


def rows(page: Page) -> list[h.Element]:
    return [element for element in draw(page) if element.tag == "li" and element.key]


def items(page: Page) -> str:
    """The titles with marks: + completed, ~ pending, ! failed, * being edited."""
    marks = {"completed": "+", "pending": "~", "failed": "!", "editing": "*"}
    return " ".join(
        str(next(element for element in elements(row) if element.tag == "label").children[0])
        + "".join(marks.get(name, "") for name in str(row.attributes["class"]).split())
        for row in rows(page)
    )


def add(page: Page, title: str) -> None:
    page.fill(HINT, title)
    page.press(HINT, "Enter")


def begin_edit(page: Page, title: str, text: str) -> None:
    page.press(f"Completed: {title}", "F2")
    page.fill(f"New text for: {title}", text)


def edit(page: Page, title: str, text: str, key: str = "Enter") -> None:
    begin_edit(page, title, text)
    page.press(f"New text for: {title}", key)


def lose(page: Page, error: RaftError = LOST) -> None:
    """Go online, where the changes that wait fail."""
    changes: Any = page.room.changes
    for change in changes:
        change.error = change.error or error
    page.go_online()


def test_items_are_added_trimmed_and_empty_ones_are_ignored(ann: Page, ben: Page) -> None:
    for title in (" D \t", "", " \u00a0\u3000", "D"):
        add(ann, title)
    assert items(ben) == "A B+ C D D"
    assert "4 items left" in ben.text
    assert ann.refusals == []
    assert ann.find(HINT).attributes["placeholder"] == "Added “D”"


def test_the_counter_and_mark_all_follow_the_items(ann: Page) -> None:
    ann.click("Completed: A")
    assert "1 item left" in ann.text
    assert not ann.find("Mark all as complete").attributes["checked"]
    ann.click("Completed: C")
    assert "0 items left" in ann.text
    assert ann.find("Mark all as complete").attributes["checked"]
    ann.click("Mark all as complete")
    assert items(ann) == "A B C"
    assert "Clear completed" not in ann.text


@pytest.mark.parametrize(
    "name, shown, after", [("All", "A B+ C", 3), ("Active", "A C", 0), ("Completed", "B+", 3)]
)
def test_a_filter_shows_its_items_and_mark_all_reaches_the_others(
    ann: Page, name: str, shown: str, after: int
) -> None:
    ann.click(name)
    assert items(ann) == shown
    assert ann.find(name).attributes["aria-current"] == "page"
    assert "2 items left" in ann.text
    ann.click("Mark all as complete")
    assert len(rows(ann)) == after


def test_the_list_is_named_for_everybody(ann: Page, ben: Page) -> None:
    for old, typed, key, name, title in (
        ("todos", "Food", "Escape", "todos", "A, B, C"),
        ("todos", " Food ", "Enter", "Food", "Food"),
        ("Food", "", "Enter", "todos", "A, B, C"),
    ):
        ann.click(old)
        ann.fill("Name of this list", typed)
        ann.press("Name of this list", key)
        assert ben.text.startswith(name)
        assert ben.title == title


@pytest.mark.parametrize(
    "text, key, expected",
    [(" X ", "Enter", "A X+ C"), (" ", "Enter", "A C"), ("X", "Escape", "A B+ C")],
)
def test_an_item_is_edited(ann: Page, text: str, key: str, expected: str) -> None:
    edit(ann, "B", text, key)
    assert items(ann) == expected


def test_line_breaks_that_are_pasted_into_a_title_become_spaces(ann: Page) -> None:
    edit(ann, "A", "one\ntwo")
    assert items(ann) == "one two B+ C"


@pytest.mark.parametrize(
    "title, links",
    [
        ("see https://example.org/a?b=c#d.", ["https://example.org/a?b=c#d"]),
        (
            "(HTTP://a.example), http://b.example/x_(y)",
            ["HTTP://a.example", "http://b.example/x_(y)"],
        ),
        ("javascript://%0Aalert(1) data://x ftp://example.org xhttp://a https://", []),
    ],
)
def test_only_web_addresses_are_links(ann: Page, title: str, links: list[str]) -> None:
    ann.room.do.add(title)
    label = [element for element in draw(ann) if element.tag == "label"][-1]
    assert [
        element.attributes["href"] for element in elements(label) if element.tag == "a"
    ] == links


def test_others_see_who_edits_an_item(visit: Visit[TodoState], ann: Page, ben: Page) -> None:
    cleo = visit.open("Cleo")
    for editor, label in ((ann, "Ann is editing"), (ben, "Ann and Ben are editing")):
        begin_edit(editor, "B", "X")
        assert items(editor) == "A B+* C"
        assert f"{label} C" in cleo.text


@pytest.mark.parametrize("choice, title", [("Keep mine", "mine"), ("Keep theirs", "theirs")])
def test_of_two_edits_none_is_lost(ann: Page, ben: Page, choice: str, title: str) -> None:
    begin_edit(ann, "A", "mine")
    edit(ben, "A", "theirs")
    ann.press("New text for: A", "Enter")
    assert items(ann) == "mine! B+ C"
    assert "somebody else has changed this to “theirs”." in ann.text
    ann.click(choice)
    assert items(ann) == items(ben) == f"{title} B+ C"


def test_keeping_mine_asks_again_if_their_text_has_changed_since(ann: Page, ben: Page) -> None:
    begin_edit(ann, "A", "mine")
    edit(ben, "A", "X")
    ann.press("New text for: A", "Enter")
    ann.go_offline()
    ann.click("Keep mine")
    edit(ben, "X", "Y")
    ann.go_online()
    assert (items(ann), items(ben)) == ("mine! B+ C", "Y B+ C")
    ann.click("Keep mine")
    assert items(ann) == items(ben) == "mine B+ C"


def test_an_edit_without_a_change_does_not_revert_that_of_another(ann: Page, ben: Page) -> None:
    begin_edit(ann, "A", "A")
    edit(ben, "A", "theirs")
    ann.press("New text for: A", "Enter")
    assert items(ann) == "theirs B+ C"


def test_a_new_title_for_a_deleted_item_can_add_it_again(ann: Page, ben: Page) -> None:
    begin_edit(ann, "B", "X")
    ben.click("Delete: B")
    assert items(ann) == "A B+* C"
    ann.go_offline()
    ann.press("New text for: B", "Enter")
    assert items(ann) == "A C X~"
    ann.go_online()
    assert "X Not saved: somebody else has deleted this." in ann.text
    assert "2 items left" in ann.text
    ann.click("Try again")
    assert items(ann) == items(ben) == "A C X"


@pytest.mark.parametrize("text", ["X", "Y"])
def test_a_resent_title_is_kept_if_its_item_is_restored_first(
    ann: Page, ben: Page, text: str
) -> None:
    begin_edit(ann, "B", "X")
    ben.click("Delete: B")
    ann.press("New text for: B", "Enter")
    ann.go_offline()
    if text == "X":
        ann.click("Try again")
    else:
        ann.fire("X", "dblclick")
        ann.fill("New text for: X", text)
        ann.press("New text for: X", "Enter")
    ben.click("Undo")
    ann.go_online()
    assert items(ann) == items(ben) == f"A B+ C {text}"


@pytest.mark.parametrize("is_offline", [False, True])
def test_deleted_items_return_to_their_places(ann: Page, is_offline: bool) -> None:
    if is_offline:
        ann.go_offline()
    ann.click("Delete: B")
    assert "Deleted “B”." in ann.text
    ann.click("Undo")
    ann.click("Completed: A")
    ann.click("Clear completed")
    assert items(ann) == "C"
    assert "Deleted 2 items." in ann.text
    ann.click("Undo")
    ann.go_online()
    assert items(ann) == "A+ B+ C"
    assert "Undo" not in ann.text


def test_tidying_up_offline_spares_what_others_have_changed_since(ann: Page, ben: Page) -> None:
    ann.go_offline()
    add(ann, "D")
    ann.click("Mark all as complete")
    ann.click("Clear completed")
    assert items(ann) == ""
    add(ben, "medicine")
    add(ben, "done")
    ben.click("Completed: done")
    edit(ben, "A", "X")
    ben.click("Completed: B")
    ann.go_online()
    assert (items(ann), items(ben)) == ("X! B! medicine done+", "X B medicine done+")


@pytest.mark.parametrize("undoes", [False, True])
def test_deleting_offline_spares_a_newer_text(ann: Page, ben: Page, undoes: bool) -> None:
    ann.go_offline()
    ann.click("Delete: A")
    if undoes:
        ann.click("Undo")
    edit(ben, "A", "X")
    ann.go_online()
    assert items(ann) == ("X B+ C" if undoes else "X! B+ C")
    assert items(ben) == "X B+ C"


@pytest.mark.parametrize("control", ["destroy", "clear-completed", "toggle-all"])
def test_a_click_spares_changes_that_have_arrived_but_are_not_drawn_yet(
    ann: Page, ben: Page, control: str
) -> None:
    target = next(element for element in draw(ann) if element.attributes.get("class") == control)
    edit(ben, "A", "X")
    edit(ben, "B", "Y")
    ben.click("Completed: C")
    add(ben, "D")

    async def click() -> None:
        if control == "toggle-all":
            target.handlers["change"](completed=True)
        else:
            target.handlers["click"]()

    asyncio.run(click())
    assert items(ann) == ("X! Y+ C+ D" if control == "destroy" else "X Y+ C+ D")
    assert items(ben) == "X Y+ C+ D"
    assert "Undo" not in ann.text


def test_emptying_a_title_spares_a_text_that_arrived_during_the_edit(ann: Page, ben: Page) -> None:
    begin_edit(ann, "A", "")
    edit(ben, "A", "X")
    ann.press("New text for: A", "Enter")
    assert (items(ann), items(ben)) == ("X! B+ C", "X B+ C")


def test_actions_are_undone_in_reverse_and_spare_the_changes_of_others(
    visit: Visit[TodoState], ann: Page, ben: Page
) -> None:
    visit.replica.propose(TodoState.rename("Food"))
    ann.click("Food")
    ann.fill("Name of this list", "")
    ann.press("Name of this list", "Enter")
    edit(ann, "A", "X")
    ann.click("Mark all as complete")
    ann.click("Clear completed")
    add(ben, "D")
    ben.click("Completed: D")
    for offer, after in (
        ("Deleted 3 items.", "D+ X+ B+ C+"),
        ("Marked 2 items as complete.", "D+ X B+ C"),
        ("Changed “A”.", "D+ A B+ C"),
        ("Renamed “Food”.", "D+ A B+ C"),
    ):
        assert offer in ann.text
        ann.click("Undo")
        assert items(ben) == after
    assert visit.state.name == "Food"
    assert "Undo" not in ann.text


@pytest.mark.slow
@pytest.mark.parametrize(
    "count, title", [(6000, "milk"), (300, "🥛" * MAX_TITLE_LENGTH)], ids=["many", "long"]
)
def test_a_long_list_is_tidied_and_restored_with_few_commands_that_fit(
    count: int, title: str
) -> None:
    todos = {f"{number:016x}": Todo(title, number % 7 == 0) for number in range(count)}
    ann = Visit(app).open("Ann")
    for batch in commands.batches(todos):
        ann.room.do.restore(batch, {})
    ann.go_offline()
    room = ann.room

    async def tidy() -> None:
        draw(ann)
        actions.mark_all(room, completed=True)
        draw(ann)
        actions.clear_completed(room)
        assert room.optimistic_state.todos == {}
        actions.undo(room)
        actions.undo(room)

    asyncio.run(tidy())
    sizes = [len(msgspec.msgpack.encode(change.command)) for change in room.changes]
    assert sum(sizes) > MAX_PROPOSAL_BYTES
    assert max(sizes) < MAX_PROPOSAL_BYTES
    assert len(sizes) <= 24
    assert list(room.optimistic_state.todos.items()) == list(todos.items())


def fill_up(page: Page, length: int) -> None:
    """Append numbered items to A, B and C."""
    page.room.do.restore({str(n): Todo(str(n)) for n in range(3, length)}, {})


def test_a_very_long_list_shows_its_end_and_offers_the_rest(ann: Page, ben: Page) -> None:
    fill_up(ann, MAX_ROWS)
    assert len(rows(ann)) == MAX_ROWS
    assert "Show" not in ann.text
    add(ann, "D")
    assert items(ann).startswith("B+ C 3 ")
    assert items(ann).endswith(" D")
    assert f"Showing {MAX_ROWS} of {MAX_ROWS + 1} items." in ann.text
    ann.click("Show earlier items")
    assert items(ann) == f"A {items(ben)}"
    assert f"Showing {MAX_ROWS + 1} of {MAX_ROWS + 1} items." in ann.text
    ann.click("Hide earlier items")
    assert items(ann) == items(ben)


def test_items_without_a_row_are_counted_filtered_and_marked(ann: Page) -> None:
    fill_up(ann, MAX_ROWS + 3)
    assert f"{MAX_ROWS + 2} items left" in ann.text
    ann.click("Active")
    assert f"Showing {MAX_ROWS} of {MAX_ROWS + 2} items." in ann.text
    ann.click("Completed")
    assert items(ann) == "B+"
    assert "Show" not in ann.text
    ann.go_offline()
    ann.click("Mark all as complete")
    assert "0 items left" in ann.text
    assert len(rows(ann)) == MAX_ROWS
    ann.click("Clear completed")
    assert ann.room.optimistic_state.todos == {}


def test_a_growing_list_hides_no_text_that_is_refused_or_being_edited(ann: Page, ben: Page) -> None:
    ann.go_offline()
    edit(ann, "A", "Mine")
    lose(ann)
    begin_edit(ann, "C", "Half")
    fill_up(ben, MAX_ROWS + 3)
    assert items(ann).startswith("Mine! C* 3 4 ")
    assert f"Showing {MAX_ROWS + 2} of {MAX_ROWS + 3} items." in ann.text


def paste(page: Page, text: str, typed: str = "") -> Mock:
    event = Mock(clipboardData=Mock(getData=lambda _: text), target=Mock(value=typed))
    page.fire(HINT, "paste", event)
    return event


def test_pasted_lines_become_items_and_one_that_is_too_long_stays(ann: Page, ben: Page) -> None:
    paste(ann, "one line\n \n").preventDefault.assert_not_called()
    long = "x" * (MAX_TITLE_LENGTH + 1)
    event = paste(ann, f" D\r\n\n{long}\nE\n", typed="half")
    assert items(ben) == "A B+ C D E"
    assert event.target.value == ann.find(HINT).attributes["value"] == f"half {long}"
    assert "Added 2 items." in ann.text
    ann.click("Undo")
    assert items(ben) == "A B+ C"


def test_a_pasted_checklist_keeps_its_ticks_and_can_be_undone(ann: Page, ben: Page) -> None:
    paste(ann, '• D\n- [x] E\n\u200b\n"F\nG"\r\n- [ ] H')
    assert items(ben) == "A B+ C D E+ F G H"
    ann.click("Undo")
    assert items(ben) == items(ann) == "A B+ C"


def test_a_single_pasted_item_loses_its_bullet_only_in_an_empty_input(ann: Page) -> None:
    paste(ann, "- 5", typed="10 ").preventDefault.assert_not_called()
    assert paste(ann, "• D\n").target.value == "D"
    assert items(ann) == "A B+ C"
    ann.press(HINT, "Enter")
    assert items(ann) == "A B+ C D"


def test_an_invisible_title_counts_as_empty(ann: Page) -> None:
    ann.fill(HINT, "\u200b \u3164")
    ann.press(HINT, "Enter")
    assert items(ann) == "A B+ C"
    begin_edit(ann, "A", "\u200b")
    ann.press("New text for: A", "Enter")
    assert items(ann) == "B+ C"
    assert "Deleted “A”." in ann.text


def test_the_keyboard_moves_an_item_among_those_that_are_shown(ann: Page, ben: Page) -> None:
    for key, expected in (("Up", "A B+ C"), ("Down", "B+ A C"), *[("Down", "B+ C A")] * 2):
        ann.press("Completed: A", f"Alt+Arrow{key}")
        assert items(ann) == expected
    ann.press("Completed: B", "Alt+ArrowDown")
    ann.click("Active")
    ann.press("Completed: A", "Alt+ArrowUp")
    assert items(ben) == "A C B+"


def test_changes_that_wait_are_marked_and_shown_with_any_filter(ann: Page, ben: Page) -> None:
    ann.go_offline()
    add(ann, "D")
    edit(ann, "A", "X")
    add(ben, "E")
    assert items(ann) == "X~ B+ C D~"
    assert "D waiting…" in ann.text
    ann.click("Completed")
    assert items(ann) == "X~ B+ D~"
    ann.go_online()
    assert items(ann) == "B+"
    assert items(ben) == "X B+ C E D"


def test_an_item_whose_removal_waits_is_not_shown(ann: Page) -> None:
    ann.go_offline()
    add(ann, "D")
    edit(ann, "A", "X")
    ann.click("Delete: D")
    ann.click("Delete: X")
    assert items(ann) == "B+ C"


def test_a_failed_change_without_a_text_is_dropped(ann: Page) -> None:
    ann.go_offline()
    ann.click("Completed: A")
    ann.click("Delete: C")
    lose(ann)
    assert items(ann) == "A B+ C"
    assert not ann.room.changes


@pytest.mark.parametrize(
    "error, problem",
    [(LOST, "Perhaps not saved.")],
)
@pytest.mark.parametrize("choice, expected", [("Try again", "Y B+ C D"), ("Discard", "A B+ C")])
def test_failed_texts_stay_until_the_user_decides(
    ann: Page, *, error: RaftError, problem: str, choice: str, expected: str
) -> None:
    ann.go_offline()
    add(ann, "D")
    edit(ann, "A", "X")
    edit(ann, "X", "Y")
    lose(ann, error)
    assert items(ann) == "Y! B+ C D!"
    assert problem in ann.text
    assert "2 items left" in ann.text
    ann.click(choice, near="Y")
    ann.click(choice)
    assert items(ann) == expected


@pytest.mark.parametrize("text, expected", [("E", "A B+ C E"), ("", "A B+ C")])
def test_a_failed_item_can_be_edited(ann: Page, text: str, expected: str) -> None:
    ann.go_offline()
    add(ann, "D")
    lose(ann)
    ann.fire("D", "dblclick")
    ann.fill("New text for: D", text)
    ann.press("New text for: D", "Enter")
    assert items(ann) == expected


def test_a_text_that_was_saved_after_all_is_an_ordinary_item(ann: Page, ben: Page) -> None:
    ann.go_offline()
    add(ann, "D")
    ben.room.propose(ann.room.changes[0].command)
    lose(ann)
    assert items(ann) == "A B+ C D"


def test_a_change_makes_only_its_own_row_again(ann: Page, ben: Page) -> None:
    before = rows(ann)
    ben.click("Delete: A")
    ann.go_offline()
    ann.click("Completed: C")
    assert [row in before for row in rows(ann)] == [True, False]


def test_a_missing_item_that_two_people_add_appears_once(
    visit: Visit[TodoState], ann: Page, ben: Page
) -> None:
    other = TodoState({"x": Todo("X"), "y": Todo("Y")}, "Shop")
    ann.go_offline()
    for window in ann, ben:
        for _, command in list(missing_items(visit.state, other)):
            assert command
            window.room.propose(command)
    ann.go_online()
    assert (items(ann), visit.state.name) == ("A B+ C X Y", "Shop")
    assert list(missing_items(visit.state, TodoState(name="Old"))) == [("Name: Old", None)]


def test_the_items_of_another_version_can_be_taken_over(visit: Visit[TodoState], ann: Page) -> None:
    other = TodoState({"a": Todo("A"), "b": Todo("X", completed=True)})
    ((text, command),) = missing_items(visit.state, other)
    assert command
    ann.room.propose(command)
    assert (text, items(ann)) == ("X", "A B+ C X+")


def test_a_pending_edit_that_another_version_has_added_leaves_both_items(
    visit: Visit[TodoState], ann: Page
) -> None:
    ((_, command),) = missing_items(visit.state, TodoState({"a": Todo("X", completed=True)}))
    assert command
    ann.room.propose(command)
    ann.room.propose(TodoState.retitle("a", "X", old="A"))
    assert items(ann) == "X B+ C X+"


def take_over(page: Page, other: TodoState) -> list[str]:
    missing = list(missing_items(page.room.optimistic_state, other))
    for _, command in missing:
        assert command
        page.room.propose(command)
    return [text for text, _ in missing]


def test_items_with_the_same_title_are_told_apart(ann: Page) -> None:
    other = TodoState({"a": Todo("A"), "x": Todo("A", completed=True), "c": Todo("C", True)})
    assert take_over(ann, other) == ["A", "✓ C"]
    assert items(ann) == "A B+ C+ A+"
    assert take_over(ann, other) == []


def test_an_earlier_title_that_two_people_add_appears_once(ann: Page, ben: Page) -> None:
    other = TodoState({"a": Todo("X")})
    ann.go_offline()
    assert take_over(ann, other) == take_over(ben, other) == ["X"]
    ann.go_online()
    assert items(ann) == "A B+ C X"
    assert take_over(ann, other) == []


@pytest.mark.parametrize(
    "deleted, expected", [("C", "A B+ E D"), ("BC", "A E D"), ("ABC", "E D"), ("CD", "A B+ E")]
)
@pytest.mark.parametrize("action", ["move", "restore"])
def test_an_item_finds_its_place_when_its_neighbours_are_deleted(
    ann: Page, ben: Page, action: str, deleted: str, expected: str
) -> None:
    add(ann, "D")
    add(ann, "E")
    ann.press("Completed: E", "Alt+ArrowUp")
    if action == "restore":
        ann.press("Completed: E", "Alt+ArrowUp")
        ann.click("Delete: E")
    ann.go_offline()
    for title in deleted:
        ben.click(f"Delete: {title}")
    add(ben, "F")
    if action == "restore":
        ann.click("Undo")
    else:
        ann.press("Completed: E", "Alt+ArrowUp")
    ann.go_online()
    assert items(ben) == f"{expected} F"


@pytest.mark.slow
def test_scattered_items_are_restored_in_order_with_commands_that_fit() -> None:
    order = [f"{number:032}" for number in range(3000)]
    replica = Replica(TodoState(dict.fromkeys(order[2::3], Todo("stays"))), check_seconds=None)
    for command in commands.restore(order, dict.fromkeys(order[::3], Todo("back"))):
        assert len(msgspec.msgpack.encode(command)) < MAX_PROPOSAL_BYTES
        replica.propose(command)
    assert list(replica.state.todos) == sorted(order[::3] + order[2::3])


def test_an_item_is_moved_past_a_row_that_the_list_lacks(ann: Page, ben: Page) -> None:
    begin_edit(ann, "B", "X")
    ben.click("Delete: B")
    add(ben, "D")
    ann.press("Completed: C", "Alt+ArrowUp")
    assert items(ben) == "A C D"


def test_a_prompt_follows_the_deletion_and_return_of_its_item(ann: Page, ben: Page) -> None:
    begin_edit(ann, "A", "mine")
    edit(ben, "A", "theirs")
    ann.press("New text for: A", "Enter")
    ben.click("Delete: theirs")
    assert "mine Not saved: somebody else has deleted this. Try again Discard" in ann.text
    ben.click("Undo")
    assert "changed this to “theirs”. Keep mine Keep theirs" in ann.text


def test_an_edit_of_a_deleted_item_names_the_text_that_is_back(ann: Page, ben: Page) -> None:
    begin_edit(ann, "A", "mine")
    ben.click("Delete: A")
    ann.press("New text for: A", "Enter")
    ben.click("Undo")
    assert "It is back as “A”." in ann.text
    ann.click("Keep mine")
    assert items(ann) == items(ben) == "mine B+ C"


@pytest.mark.parametrize("is_drawn", [True, False])
def test_a_refused_edit_cannot_be_undone(ann: Page, ben: Page, is_drawn: bool) -> None:
    ann.go_offline()
    edit(ann, "A", "mine")
    undo = ann.find("Undo")
    edit(ben, "A", "theirs")
    ann.go_online()
    if not is_drawn:
        undo.handlers["click"]()
    assert "Undo" not in ann.text
    ann.click("Keep mine")
    assert items(ann) == items(ben) == "mine B+ C"


def test_an_edit_that_was_undone_in_time_is_no_conflict(ann: Page, ben: Page) -> None:
    ann.go_offline()
    edit(ann, "A", "mine")
    ann.click("Undo")
    edit(ben, "A", "theirs")
    ann.go_online()
    assert items(ann) == "theirs B+ C"
    assert not ann.room.changes


def test_editing_a_refused_text_spares_one_that_arrives_meanwhile(ann: Page, ben: Page) -> None:
    begin_edit(ann, "A", "mine")
    edit(ben, "A", "X")
    ann.press("New text for: A", "Enter")
    begin_edit(ann, "mine", "still mine")
    edit(ben, "X", "Y")
    ann.press("New text for: mine", "Enter")
    assert (items(ann), items(ben)) == ("still mine! B+ C", "Y B+ C")


@pytest.mark.parametrize(
    "control, note, choice, expected",
    [
        ("Delete: B", "Not deleted", "Delete anyway", "A+ C+"),
        ("Delete: B", "Not deleted", "Keep it", "A+ X+ C+"),
        ("Clear completed", "Not deleted", "Delete anyway", ""),
        ("Clear completed", "Not deleted", "Keep it", "X+"),
        ("Mark all as complete", "Not marked as active", "Mark anyway", "A X C"),
        ("Mark all as complete", "Not marked as active", "Leave it", "A X+ C"),
    ],
)
def test_a_change_that_loses_to_an_edit_asks_what_to_do(
    ann: Page, ben: Page, *, control: str, note: str, choice: str, expected: str
) -> None:
    ben.click("Mark all as complete")
    ann.go_offline()
    ann.click(control)
    edit(ben, "B", "X")
    ann.go_online()
    assert f"X {note}: somebody else has changed this from “B”." in ann.text
    assert "Deleted “B”" not in ann.text
    ann.click(choice)
    assert items(ann) == items(ben) == expected
    assert not ann.room.changes


def test_a_lost_deletion_still_asks_when_the_title_is_back(ann: Page, ben: Page) -> None:
    ann.go_offline()
    ann.click("Delete: B")
    edit(ben, "B", "X")
    ann.go_online()
    edit(ben, "X", "B")
    assert "B Not deleted" in ann.text
    ann.click("Delete anyway")
    assert items(ann) == items(ben) == "A C"


def test_each_item_that_was_not_cleared_is_decided_separately(ann: Page, ben: Page) -> None:
    ben.click("Mark all as complete")
    ann.go_offline()
    ann.click("Clear completed")
    edit(ben, "A", "X")
    ben.click("Completed: B")
    ann.go_online()
    assert "B Not deleted: somebody else has marked this as active." in ann.text
    ann.click("Keep it", near="X")
    assert items(ann) == "X+ B!"
    ann.click("Delete anyway")
    assert items(ann) == "X+"


def test_undoing_a_paste_reports_the_item_that_stays(ann: Page, ben: Page) -> None:
    paste(ann, "D\nE")
    edit(ben, "D", "X")
    ann.click("Undo")
    assert items(ann) == "A B+ C X!"


def rename(page: Page, old: str, name: str) -> None:
    page.click(old)
    page.fill("Name of this list", name)
    page.press("Name of this list", "Enter")


@pytest.mark.parametrize("choice, name", [("Keep mine", "Mine"), ("Keep theirs", "Theirs")])
def test_of_two_names_none_is_lost(ann: Page, ben: Page, choice: str, name: str) -> None:
    ann.go_offline()
    rename(ann, "todos", "Mine")
    rename(ben, "todos", "Theirs")
    ann.go_online()
    assert "“Mine” Not saved: somebody else has changed this to “Theirs”." in ann.text
    ann.click(choice)
    assert ben.room.state.name == name
    assert "Not saved" not in ann.text


def test_an_unchanged_name_does_not_revert_that_of_another(ann: Page, ben: Page) -> None:
    ann.click("todos")
    rename(ben, "todos", "Theirs")
    ann.press("Name of this list", "Enter")
    assert ben.room.state.name == "Theirs"
    assert not ann.room.changes


def test_a_redraw_calls_no_function_for_each_pending_change(ann: Page) -> None:
    def count_calls() -> int:
        state, events = ann.room.optimistic_state, []
        view(state, ann.room)
        sys.setprofile(lambda _frame, event, _argument: events.append(event))
        try:
            view(state, ann.room)
        finally:
            sys.setprofile(None)
        return events.count("call")

    ann.go_offline()
    for number in range(200):
        ann.room.do.add(str(number))
    pending = count_calls()
    ann.go_online()
    assert pending <= count_calls()
