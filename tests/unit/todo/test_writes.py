"""What a window shows while its changes wait, and after some were refused."""

from collections.abc import Iterable
from types import SimpleNamespace
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from todo.state import (
    Add,
    ClearCompleted,
    Command,
    Move,
    Remove,
    Retitle,
    SetAllCompleted,
    SetCompleted,
    TodoState,
)
from todo.writes import (
    CHANGED,
    DELETED,
    NOT_ACCEPTED,
    NOT_CONFIRMED,
    NOT_SAVED,
    Item,
    Writes,
    new_id,
    refusal,
    restores,
)
from wraft.core.errors import ClusterVersionTooLow, CommandFailed, OutcomeUnknown, RaftError
from wraft.web.app import Person

A, B, C = "000000000000000a", "000000000000000b", "000000000000000c"
EXPIRED = OutcomeUnknown("nobody knows")


class Change:
    """A command that waits, or was refused."""

    def __init__(self, command: Command) -> None:
        self.command = command
        self.error: RaftError | None = None


class FakeMember:
    """Changes wait until the test applies or refuses them."""

    status: Any
    route = "/"
    can_write = True
    me = Person("a", "Ada", "#2a74c8", "")
    people = ()

    def __init__(self, *history: Command) -> None:
        self.status = SimpleNamespace(state_version=1)
        self.state = self.optimistic_state = TodoState()
        self.changes: list[Change] = []
        self.elsewhere(*history)

    def propose(self, command: Command) -> Any:
        self.changes.append(Change(command))

    def discard(self, change: Any) -> None:
        self.changes.remove(change)

    def link(self, route: str) -> str:
        return f"#{route}"

    def set_activity(self, activity: str) -> None: ...

    def set_title(self, title: str, contents: Iterable[str] = ()) -> None: ...

    def elsewhere(self, *commands: Command) -> None:
        """Apply commands of other windows."""
        for command in commands:
            self.state.apply(command)

    @property
    def waiting(self) -> list[Change]:
        return [change for change in self.changes if change.error is None]

    def apply(self) -> Command:
        """Apply the first change that waits."""
        change = self.waiting[0]
        reason = refusal(change.command, self.state.apply(change.command))
        if reason:
            change.error = CommandFailed(reason)
        else:
            self.discard(change)
        return change.command

    def refuse(self, error: RaftError = EXPIRED) -> None:
        """Refuse the first change that waits."""
        self.waiting[0].error = error


def start(*history: Command) -> tuple[FakeMember, Writes]:
    member = FakeMember(*history)
    return member, Writes(member, lambda: None)


def rows(writes: Writes) -> list[tuple[str, str, str]]:
    """Id, title and note of each item."""
    return [
        (item.id, item.title, item.problem or ("pending" if item.pending else ""))
        for item in writes.view().items
    ]


def test_without_changes_the_view_is_the_replica() -> None:
    _, writes = start(Add(A, "one"), Add(B, "two"), SetCompleted(A, completed=True))
    view = writes.view()
    assert view.items == [Item(A, "one", completed=True), Item(B, "two")]
    assert (view.active_count, view.completed_count) == (1, 1)


def test_an_added_item_is_shown_at_once_and_pending_until_it_is_applied() -> None:
    member, writes = start(Add(A, "one"))
    writes.submit(Add(B, "two"))
    assert rows(writes) == [(A, "one", ""), (B, "two", "pending")]
    assert writes.view().active_count == 2
    assert rows(Writes(member, lambda: None)) == rows(writes), "also after a reload"
    member.apply()
    assert rows(writes) == [(A, "one", ""), (B, "two", "")]


def test_committed_items_come_before_pending_ones() -> None:
    member, writes = start()
    writes.submit(Add(A, "mine"))
    member.elsewhere(Add(B, "theirs"))
    assert rows(writes) == [(B, "theirs", ""), (A, "mine", "pending")]


def test_an_item_whose_removal_waits_is_not_shown() -> None:
    _, writes = start(Add(A, "one"), Add(B, "two"))
    writes.submit(Add(C, "three"))
    for item in (A, C):
        writes.submit(Retitle(item, "uno"))
        writes.submit(Remove(item))
    view = writes.view()
    assert view.items == [Item(B, "two")]
    assert view.active_count == 1


def test_a_text_for_an_item_that_others_have_deleted_can_be_removed() -> None:
    member, writes = start(Add(A, "one"))
    member.elsewhere(Remove(A))
    writes.submit(Retitle(A, "uno"))
    writes.submit(Remove(A))
    assert rows(writes) == []


def test_a_command_for_all_items_marks_those_that_it_changes() -> None:
    _, writes = start(Add(A, "one"), Add(B, "two"), SetCompleted(B, completed=True))
    writes.submit(SetAllCompleted(completed=True))
    assert writes.view().items == [
        Item(A, "one", completed=True, pending=True),
        Item(B, "two", completed=True),
    ]
    writes.submit(ClearCompleted())
    assert writes.view().items == []


@pytest.mark.parametrize(
    "command",
    [SetCompleted(A, completed=True), SetAllCompleted(completed=True), Remove(A)],
)
def test_a_refused_change_without_text_restores_the_item(command: Command) -> None:
    member, writes = start(Add(A, "one"))
    writes.submit(command)
    member.refuse()
    assert writes.view().items == [Item(A, "one")]
    assert member.changes == []


@pytest.mark.parametrize(
    "error,problem",
    [(ClusterVersionTooLow(2, 1, {}), NOT_SAVED), (EXPIRED, NOT_CONFIRMED)],
)
def test_a_refused_text_stays_until_it_is_discarded(error: RaftError, problem: str) -> None:
    member, writes = start()
    writes.submit(Add(A, "one"))
    member.refuse(error)
    assert writes.view().items == [Item(A, "one", problem=problem, missing=True)]
    assert writes.view().active_count == 0
    assert writes.has_failed(A)
    writes.discard(A)
    assert rows(writes) == []


def test_a_text_that_was_saved_after_all_is_an_ordinary_item() -> None:
    member, writes = start()
    writes.submit(Add(A, "one"))
    member.refuse()
    member.elsewhere(Add(A, "one"))
    assert rows(writes) == [(A, "one", "")]


def test_a_refused_item_can_be_added_again_with_another_text() -> None:
    member, writes = start()
    writes.submit(Add(A, "one"))
    member.refuse()
    writes.retry(A, "uno")
    assert member.apply() == Add(A, "uno")
    assert rows(writes) == [(A, "uno", "")]


def test_a_refused_title_is_shown_instead_of_the_old_one() -> None:
    member, writes = start(Add(A, "one"))
    writes.submit(Retitle(A, "uno"))
    member.refuse()
    assert writes.view().items == [Item(A, "uno", problem=NOT_CONFIRMED)]
    writes.retry(A)
    assert member.apply() == Retitle(A, "uno")
    assert rows(writes) == [(A, "uno", "")]


def test_a_title_that_another_window_has_changed_is_not_replaced_without_asking() -> None:
    member, writes = start(Add(A, "one"))
    member.elsewhere(Retitle(A, "eins"))
    writes.retitle(A, "uno", old="one")
    member.apply()
    assert rows(writes) == [(A, "uno", f"{CHANGED} “eins”.")]
    writes.retry(A)
    member.apply()
    assert rows(writes) == [(A, "uno", "")]


def test_a_title_replaces_any_other_while_a_window_has_an_older_page() -> None:
    member, writes = start(Add(A, "one"))
    member.status.state_version = 0
    writes.retitle(A, "uno", old="one")
    assert member.apply() == Retitle(A, "uno")


def test_removed_items_return_to_their_places() -> None:
    member, writes = start(Add(A, "one"), Add(B, "two"), Add(C, "three"))
    commands = list(restores(writes.view().items, {A, B}))
    member.elsewhere(Remove(A), Remove(B), *commands)
    assert rows(writes) == [(A, "one", ""), (B, "two", ""), (C, "three", "")]


def test_an_item_is_shown_at_its_new_place_at_once() -> None:
    _, writes = start(Add(A, "one"), Add(B, "two"), Add(C, "three"))
    writes.submit(Move(C, A))
    assert [item.id for item in writes.view().items] == [C, A, B]


def test_a_title_for_a_deleted_item_can_add_it_again() -> None:
    member, writes = start(Add(A, "one"))
    member.elsewhere(Remove(A))
    writes.submit(Retitle(A, "uno"))
    assert rows(writes) == [(A, "uno", "pending")]
    member.apply()
    assert rows(writes) == [(A, "uno", DELETED)]
    writes.retry(A)
    writes.retry(A)
    assert member.apply() == Add(A, "uno")
    assert rows(writes) == [(A, "uno", "")]


def test_a_text_that_the_list_refuses_stays() -> None:
    member, writes = start(Add(A, "one"))
    writes.submit(Retitle(A, "x" * 501))
    member.apply()
    assert rows(writes) == [(A, "x" * 501, NOT_ACCEPTED)]


def test_of_several_texts_the_newest_is_shown() -> None:
    member, writes = start(Add(A, "one"))
    writes.submit(Retitle(A, "two"))
    writes.submit(Retitle(A, "three"))
    member.refuse()
    assert rows(writes) == [(A, "three", "pending")]
    member.refuse()
    assert rows(writes) == [(A, "three", NOT_CONFIRMED)]
    writes.submit(Retitle(A, "four"))
    assert rows(writes) == [(A, "four", "pending")]


def test_the_callback_is_called_at_each_action_of_the_user() -> None:
    calls: list[int] = []
    writes = Writes(FakeMember(), lambda: calls.append(1))
    writes.submit(Add(A, "one"))
    writes.discard(A)
    assert len(calls) == 2


def test_new_ids_are_random_and_valid() -> None:
    made = {new_id() for _ in range(100)}
    assert len(made) == 100
    assert TodoState().apply(Add(made.pop(), "x")).outcome == "done"


keys = st.sampled_from([A, B, C])
titles = st.text("xyz", min_size=1)
steps = st.lists(
    st.one_of(
        st.builds(Add, keys, titles),
        st.builds(Retitle, keys, titles),
        st.builds(SetCompleted, keys, st.booleans()),
        st.builds(Remove, keys),
        st.builds(ClearCompleted),
        st.sampled_from(["apply", "refuse"]),
    )
)


@given(steps, steps)
def test_at_the_end_the_view_is_the_replica_and_the_refused_texts(
    mine: list[Any], theirs: list[Any]
) -> None:
    member, writes = start(*(step for step in theirs if not isinstance(step, str)))
    for step in [*mine, *["apply"] * len(mine)]:
        if not isinstance(step, str):
            writes.submit(step)
        elif member.waiting:
            member.apply() if step == "apply" else member.refuse()
        writes.view()
    view = writes.view()
    assert not any(item.pending for item in view.items)
    settled = {item.id: item for item in view.items if not item.problem}
    for key, todo in member.state.todos.items():
        if key in settled:
            assert (settled[key].title, settled[key].completed) == (todo.title, todo.completed)
        else:
            assert writes.has_failed(key)
    assert (view.active_count, view.completed_count) == (
        member.state.active_count,
        member.state.completed_count,
    )
