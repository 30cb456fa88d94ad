"""This window's pending and refused changes, tracked so that the user never loses text.

A refused text stays in its row, even across reloads, until the user resends or discards it.
"""

from msgspec import Struct

from todo.state import Changed, Todo, TodoState
from wraft.core import CommandFailed, OutcomeUnknown, RaftError, is_call
from wraft.web import Room
from wraft.web.app import Change


class Note(Struct, frozen=True):
    """The unsaved status of an item."""

    pending: bool = False  # it has a pending change
    error: str = ""  # why its text was refused
    missing: bool = False  # the list does not have it
    conflict: bool = False  # somebody else changed its text first


def review(state: TodoState, room: Room[TodoState]) -> tuple[dict[str, Todo], dict[str, Note]]:
    """Return the items of `state` with the texts that it lacks, and notes for the unsaved ones.

    Discards the refused changes that have no text to keep.
    """
    saved = room.state.todos
    waiting: set[str] = set()
    texts: dict[str, tuple[str, RaftError | None]] = {}
    for change in room.changes:
        id = getattr(change.command, "id", "")
        title = getattr(change.command, "title", None)
        if change.error is None:
            waiting.add(id)
        elif title is None or (id in saved and saved[id].title == title):
            room.discard(change)
            continue
        if title is not None and (change.error or id not in state.todos):
            texts[id] = title, change.error
        elif title is not None or is_call(change.command, TodoState.remove):
            texts.pop(id, None)
        elif is_call(change.command, TodoState.remove_all):
            seen = getattr(change.command, "seen", {})
            texts = {id: text for id, text in texts.items() if id not in seen}
    if "" in waiting:  # a command for many items
        waiting.update(id for id, todo in state.todos.items() if todo != saved.get(id))
    todos = dict(state.todos)
    notes = {id: Note(pending=True) for id in waiting}
    for id, (title, error) in texts.items():
        theirs = todos.get(id, Todo(""))
        todos[id] = Todo(title, theirs.completed)
        conflict = isinstance(error, Changed)
        message = f"{error} to “{theirs.title}”." if conflict else _describe(error)
        notes[id] = Note(id in waiting, message, id not in saved, conflict)
    return todos, notes


def refused_changes(room: Room[TodoState], id: str) -> list[Change]:
    """Return the refused changes of an item."""
    return [
        change
        for change in room.changes
        if change.error and getattr(change.command, "id", "") == id
    ]


def forget(room: Room[TodoState], id: str) -> bool:
    """Discard the refused texts of an item. Return whether it had any."""
    refused = refused_changes(room, id)
    for change in refused:
        room.discard(change)
    return bool(refused)


def retry(room: Room[TodoState], id: str, title: str, old: str) -> None:
    """Send a text instead of the refused ones. It replaces `old`, or adds a missing item."""
    is_new = any(is_call(change.command, TodoState.add) for change in refused_changes(room, id))
    forget(room, id)
    if id in room.optimistic_state.todos:
        room.do.retitle(id, title, old)
    elif is_new:
        room.do.add(title, id)
    else:  # With the old id, this would do nothing if somebody restored the item first.
        room.do.add(title)


def _describe(error: RaftError | None) -> str:
    if isinstance(error, CommandFailed):
        return str(error)
    if isinstance(error, OutcomeUnknown):
        return "Perhaps not saved."
    return "Not saved: another device has an older version of this page." if error else ""
