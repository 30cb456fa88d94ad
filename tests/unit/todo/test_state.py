"""The commands of the replicated list."""

from contextlib import suppress

import pytest
from hypothesis import given
from hypothesis import strategies as st

from todo.state import CHANGED, DELETED, MAX_TITLE_LENGTH, Todo, TodoState, trim
from wraft.core import Call, Refused
from wraft.testing import Replica

THREE = [TodoState.add(title, id=key) for key, title in zip("abc", "ABC", strict=True)]
TOO_LONG = "x" * (MAX_TITLE_LENGTH + 1)


def after(*commands: Call[TodoState, None]) -> TodoState:
    """The list with the items A, B and C, after these commands."""
    replica = Replica(TodoState())
    for command in [*THREE, *commands]:
        replica.propose(command)
    return replica.state


def titles(state: TodoState) -> str:
    """The titles in order; completed ones have a "+"."""
    return " ".join(todo.title + "+" * todo.completed for todo in state.todos.values())


A, B = Todo("A"), Todo("B", completed=True)
DONE = TodoState.set_completed("b", completed=True)


@pytest.mark.parametrize(
    "commands, expected",
    [
        ([TodoState.add(" \tx  y\u00a0\ufeff", id="0")], "A B+ C x  y"),
        ([TodoState.add("again", id="b")], "A B+ C"),
        ([TodoState.retitle("b", " x ")], "A x+ C"),
        ([TodoState.retitle("b", "x", old="B")] * 2, "A x+ C"),
        ([TodoState.set_completed("b", completed=False)], "A B C"),
        ([TodoState.mark_all({"a": A, "c": Todo("was"), "gone": A}, True)], "A+ B+ C"),
        ([TodoState.mark_all({"b": B}, False)], "A B C"),
        ([TodoState.remove("a")] * 2, "B+ C"),
        ([TodoState.remove_all({"a": A, "b": B, "gone": A})], "C"),
        ([TodoState.remove_all({"a": Todo("A", True), "b": Todo("was", True)})], "A B+ C"),
        ([TodoState.move("c", "a")], "C A B+"),
        ([TodoState.move("a", "c")], "B+ A C"),
        ([TodoState.move("a", "a")], "A B+ C"),
        ([TodoState.move("a", None)], "B+ C A"),
        ([TodoState.move("a", "gone")], "B+ C A"),
        ([TodoState.move("c", "gone", ["gone too", "a"])], "A C B+"),
        ([TodoState.move("c", "gone", ["gone too"])], "C A B+"),
        ([TodoState.restore({"d": B}, {"d": "gone"}, {"gone": ["a"]})], "A B+ B+ C"),
        ([TodoState.check_removed({"gone": A}), TodoState.check_marked({"b": A}, True)], "A B+ C"),
        ([TodoState.move("gone", "a"), TodoState.set_completed("gone", True)], "A B+ C"),
        ([TodoState.set_completed("a", True, must_exist=True)], "A+ B+ C"),
        ([TodoState.restore({"d": B, "e": A}, {"d": "a", "e": "a"})], "B+ A A B+ C"),
        ([TodoState.restore({"d": B, "e": A}, {"d": "gone"})], "A B+ C B+ A"),
        ([TodoState.restore({"a": B}, {})], "A B+ C"),
    ],
    ids=str,
)
def test_commands_change_the_list(commands: list[Call[TodoState, None]], expected: str) -> None:
    assert titles(after(DONE, *commands)) == expected


@pytest.mark.parametrize(
    "command, reason",
    [
        (TodoState.add("milk", id=""), "An id has 1 to 32 characters"),
        (TodoState.add("milk", id="d" * 33), "An id has 1 to 32 characters"),
        (TodoState.add("\u3000\n", id="d"), "cannot be empty"),
        (TodoState.add(TOO_LONG, id="d"), "at most 500 characters; this one has 501"),
        (TodoState.retitle("a", " "), "cannot be empty"),
        (TodoState.retitle("a", TOO_LONG), "at most 500"),
        (TodoState.retitle("a", "mine", old="what it was"), CHANGED),
        (TodoState.remove("a", old="what it was"), CHANGED),
        (TodoState.check_removed({"a": A}), CHANGED),
        (TodoState.check_marked({"a": A}, True), CHANGED),
        (TodoState.rename("mine", old="what it was"), CHANGED),
        (TodoState.retitle("gone", "mine"), DELETED),
        (TodoState.restore({"d": Todo("")}, {}), "cannot be empty"),
        (TodoState.restore({"": A}, {}), "An id has 1 to 32 characters"),
        (TodoState.rename("x" * 51), "at most 50 "),
    ],
)
def test_a_bad_command_is_refused_with_a_sentence(
    command: Call[TodoState, None], reason: str
) -> None:
    with pytest.raises(Refused, match=reason):
        after(command)


def test_the_longest_title_counts_characters_without_the_blanks_around_it() -> None:
    longest = "\N{GRINNING FACE}" * MAX_TITLE_LENGTH
    assert after(TodoState.add(f" {longest} ", id="d")).todos["d"] == Todo(longest)


ids = st.sampled_from(["a", "b", "d", ""])  # few, so that commands meet
texts = st.sampled_from(["A", " milk\t", " ", TOO_LONG]) | st.text()
commands = st.builds(
    lambda key, other, text, done: st.sampled_from(
        [
            TodoState.add(text, id=key),
            TodoState.retitle(key, text, "A" if done else None),
            TodoState.set_completed(key, done),
            TodoState.remove(key),
            TodoState.mark_all({key: Todo(text)}, done),
            TodoState.remove_all({key: Todo(text, done)}),
            TodoState.move(key, other),
            TodoState.restore({key: Todo(text, done)}, {key: other or ""}),
        ]
    ),
    *(ids, st.none() | ids, texts, st.booleans()),
).flatmap(lambda choice: choice)


@pytest.mark.slow
@given(st.lists(commands))
def test_no_command_fails_or_leaves_a_bad_title(history: list[Call[TodoState, None]]) -> None:
    replica = Replica(TodoState(), check_seconds=None)
    for command in [*THREE, *history]:
        with suppress(Refused):
            replica.propose(command)
    for todo in replica.state.todos.values():
        assert todo.title == trim(todo.title)
        assert 0 < len(todo.title) <= MAX_TITLE_LENGTH
