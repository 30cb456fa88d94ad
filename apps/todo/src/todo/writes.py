"""The list as this window shows it: the replica, with the changes of this window on top.

`Room.changes` keeps the changes that wait, and the refused ones. A refused text stays in its row
until the user sends it again or discards it. Needs no JavaScript.
"""

from __future__ import annotations

import secrets
from collections.abc import Callable, Collection, Iterator, Sequence
from typing import TYPE_CHECKING, Any

from msgspec import Struct

from todo.order import merge
from todo.state import (
    Add,
    ClearCompleted,
    Command,
    Outcome,
    Remove,
    Rename,
    Restore,
    Result,
    Retitle,
    SetAllCompleted,
    Todo,
    TodoId,
    TodoState,
)
from wraft.core import CommandFailed, OutcomeUnknown, RaftError

if TYPE_CHECKING:
    from wraft.web.app import Change, Room

NOT_SAVED = "Not saved: another device has an older version of this page."
NOT_CONFIRMED = "Perhaps not saved."
DELETED = "Not saved: somebody else has deleted this."
NOT_ACCEPTED = "Not saved: the list refused it."
CHANGED = "Not saved: somebody else has changed this to"


class Item(Struct, frozen=True):
    """One item as the page shows it."""

    id: TodoId
    title: str
    completed: bool = False
    pending: bool = False  # a change of it waits
    problem: str = ""  # why its text is not saved
    missing: bool = False  # the replica does not have it


class View(Struct, frozen=True):
    """The list as if all waiting changes had been applied.

    `items` also has texts of items that are not in the list. The counts do not include them.
    """

    items: list[Item]
    active_count: int
    completed_count: int
    name: str


class Writes:
    """The changes of one window.

    :param changed: called when `view` has changed by an action of the user
    """

    def __init__(self, member: Room[Any], changed: Callable[[], None]) -> None:
        self._member = member
        self._changed = changed

    def submit(self, command: Command) -> None:
        """Propose `command`. A text for an item replaces its refused texts."""
        if isinstance(command, Add | Retitle):
            self._forget(command.id)
        self._member.propose(command)
        self._changed()

    def retitle(self, item: TodoId, title: str, old: str) -> None:
        """Change a title, unless another window changes `old` before."""
        # Windows with an older page would ignore `old`, and have another list than this one.
        knows_old = self._member.status.state_version >= 1
        self.submit(Retitle(item, title, old if knows_old else None))

    def retry(self, item: TodoId, title: str | None = None) -> None:
        """Send the refused text of an item again, or `title` instead of it.

        If the item is not in the list, it is added with this text.
        """
        refused = self._forget(item)
        if refused is not None:
            title = refused.title if title is None else title
            known = item in self._replica.todos
            self.submit(Retitle(item, title) if known else Add(item, title))

    def discard(self, item: TodoId) -> None:
        """Discard the refused text of an item."""
        self._forget(item)
        self._changed()

    def has_failed(self, item: TodoId) -> bool:
        """Whether an item has a refused text."""
        return any(
            change.error is not None and change.command.id == item for change in self._texts()
        )

    def view(self) -> View:
        """Return what to show. Discards refused changes without a text to keep."""
        replica = self._replica
        wanted = replica.copy()
        texts: dict[TodoId, tuple[str, str]] = {}  # titles that `wanted` lacks, and why
        touched: set[TodoId] = set()
        for change in self._member.changes:
            command = change.command
            if change.error is None:
                wanted.apply(command)
                touched |= _targets(command)
            elif _is_obsolete(command, replica):
                self._member.discard(change)
                continue
            if isinstance(command, Add | Retitle | Remove):
                texts.pop(command.id, None)
            if isinstance(command, Add | Retitle) and (
                change.error is not None or command.id not in wanted.todos
            ):
                texts[command.id] = command.title, _problem(change.error)
        items = []
        order = merge(list(replica.todos), list(wanted.todos))
        for key in dict.fromkeys([*order, *texts]):
            mine, theirs = wanted.todos.get(key), replica.todos.get(key)
            if mine is None and key not in texts:
                continue  # Its removal waits.
            todo = mine or theirs or Todo("")
            title, problem = texts.get(key, (todo.title, ""))
            if problem == CHANGED:
                problem = f"{CHANGED} “{todo.title}”."
            items.append(
                Item(
                    id=key,
                    title=title,
                    completed=todo.completed,
                    pending=key in touched or mine != theirs,
                    problem=problem,
                    missing=theirs is None,
                )
            )
        return View(items, wanted.active_count, wanted.completed_count, wanted.name)

    @property
    def _replica(self) -> TodoState:
        replica: TodoState = self._member.state
        return replica

    def _texts(self) -> list[Change]:
        return [each for each in self._member.changes if isinstance(each.command, Add | Retitle)]

    def _forget(self, item: TodoId) -> Add | Retitle | None:
        """Discard the refused texts of an item. Return the latest."""
        latest = None
        for change in self._texts():
            if change.error is not None and change.command.id == item:
                latest = change.command
                self._member.discard(change)
        return latest


def refusal(command: Command, result: Result) -> str:
    """Return why the text of `command` is not in the list, or ""."""
    if not isinstance(command, Add | Retitle):
        return ""  # The page shows the list as it is.
    if result.outcome in {Outcome.DONE, Outcome.UNCHANGED}:
        return ""
    reasons = {Outcome.UNKNOWN_ID: DELETED, Outcome.CONFLICT: CHANGED}
    return reasons.get(result.outcome, NOT_ACCEPTED)


def _is_obsolete(refused: Command, replica: TodoState) -> bool:
    """Whether there is no text to keep: it has none, or the list has it after all."""
    if not isinstance(refused, Add | Retitle):
        return True
    todo = replica.todos.get(refused.id)
    return todo is not None and todo.title == refused.title


def restores(items: Sequence[Item], removed: Collection[TodoId]) -> Iterator[Restore]:
    """Yield the commands that restore these items, the last one first: each needs its successor."""
    following = None
    for item in reversed(items):
        if item.id in removed:
            yield Restore(item.id, item.title, item.completed, following)
        following = item.id


def new_id() -> TodoId:
    """Draw an id for a new item."""
    return secrets.token_hex(8)


def _problem(error: RaftError | None) -> str:
    if error is None:
        return ""
    if isinstance(error, CommandFailed):
        return str(error)
    return NOT_CONFIRMED if isinstance(error, OutcomeUnknown) else NOT_SAVED


def _targets(command: Command) -> set[TodoId]:
    """The item that the command names, if it names one."""
    return set() if isinstance(command, SetAllCompleted | ClearCompleted | Rename) else {command.id}
