"""This window's pending and refused changes, tracked so that none is lost without notice.

A refused text stays in its row, even across reloads, until the user resends or discards it. So does
the note on an item that was not deleted or marked, because somebody else had changed it.
"""

from collections.abc import Sequence
from typing import Any, Literal, NamedTuple

from msgspec import Struct

from todo.state import DELETED, Changed, Todo, TodoState
from wraft.core import CommandFailed, OutcomeUnknown, RaftError, is_call
from wraft.core.errors import QuotaExceeded
from wraft.web import Room
from wraft.web.app import Change
from wraft.web.i18n import _, localize

NAME = ""
"""Stands for the list's name where an item's id is expected."""

Kind = Literal["failure", "conflict", "removal", "mark"]


class Note(Struct, frozen=True):
    """The unsaved status of an item."""

    pending: bool = False  # it has a pending change
    error: str = ""  # why its change was refused, in the page's language
    missing: bool = False  # the list does not have it
    kind: Kind = "failure"  # the first two are about a text


PENDING = Note(pending=True)


class Review(NamedTuple):
    """The list as this window shows it."""

    todos: dict[str, Todo]  # with the texts that the list lacks
    notes: dict[str, Note]  # of the unsaved items
    refused: dict[str, Note]  # the notes that need an answer, and that of `NAME`
    name: str  # the refused name, if `refused` has a note for it


class _Spared(dict[Change, dict[str, Note]]):
    """For each refused deletion or marking, the items that the user has yet to decide on."""


def review(state: TodoState, room: Room[TodoState]) -> Review:
    """Add this window's unsaved changes to `state`. Discards those that need no answer."""
    saved = room.state.todos
    changes = room.changes
    failed = [change for change in changes if change.error]
    refused = _spared_items(room, failed)
    if failed:
        _discard_needless_texts(room, failed)
        changes = room.changes
    # Thousands of changes may be pending, so the usual case avoids a closer look at each.
    notes = {getattr(change.command, "id", ""): PENDING for change in changes if not change.error}
    has_all_texts = not failed and notes.keys() <= state.todos.keys()
    texts = {} if has_all_texts else _unsaved_texts(state, changes)
    if NAME in notes:  # or a command for many items, which has no id either
        notes |= {id: PENDING for id, todo in state.todos.items() if todo != saved.get(id)}
    name = ""
    if change := texts.pop(NAME, None):
        name = change.command.name
        refused[NAME] = _text_note(change, state.name)
    todos = dict(state.todos)
    marks = _refused_marks(changes) if failed else {}
    refused = {id: note for id, note in refused.items() if id in todos or id == NAME}
    for id, change in texts.items():
        theirs = todos.get(id)
        todos[id] = Todo(change.command.title, theirs.completed if theirs else marks.get(id, False))
        if change.error:
            note = _text_note(change, theirs.title if theirs else None)
            refused[id] = Note(id in notes, note.error, id not in saved, note.kind)
    notes |= refused
    return Review(todos, notes, refused, name)


def _unsaved_texts(state: TodoState, changes: Sequence[Change]) -> dict[str, Change]:
    """Return the last change of each text that `state` lacks."""
    todos = state.todos
    texts: dict[str, Change] = {}
    for change in changes:
        id = getattr(change.command, "id", "")
        if change.error is None and id in todos and id not in texts:
            continue
        if _text(change.command) is not None:
            if change.error or (id != NAME and id not in todos):
                texts[id] = change
            else:
                texts.pop(id, None)
        elif change.error is None and is_call(change.command, TodoState.remove):
            texts.pop(id, None)
        elif change.error is None and is_call(change.command, TodoState.remove_all):
            for removed in getattr(change.command, "seen", ()):
                texts.pop(removed, None)
    return texts


def _refused_marks(changes: Sequence[Change]) -> dict[str, bool]:
    """Return whether each item is completed that was marked while its `add` was being refused."""
    refused: list[Any] = [change.command for change in changes if change.error]
    added = {getattr(each, "id", "") for each in refused if is_call(each, TodoState.add)}
    marks: list[Any] = [each for each in refused if is_call(each, TodoState.set_completed)]
    return {command.id: command.completed for command in marks if command.id in added}


def _text(command: object) -> str | None:
    """Return the title or name that a command sets."""
    return getattr(command, "title", getattr(command, "name", None))


def _discard_needless_texts(room: Room[TodoState], failed: list[Change]) -> None:
    """Discard the refused texts that the list has after all, or that the user has taken back."""
    by_id: dict[str, list[Change]] = {}
    for change in failed:
        if (text := _text(change.command)) is not None:
            id = getattr(change.command, "id", "")
            todo = room.state.todos.get(id)
            if text == (room.state.name if id == NAME else todo and todo.title):
                room.discard(change)
            else:
                by_id.setdefault(id, []).append(change)
    for changes in by_id.values():
        is_undone = getattr(changes[0].command, "old", None) == _text(changes[-1].command)
        if is_undone and all(_is_conflict(change.error) for change in changes):
            for change in changes:
                room.discard(change)


def _is_conflict(error: RaftError | None) -> bool:
    return isinstance(error, Changed) or str(error) == DELETED


def _text_note(change: Change, theirs: str | None) -> Note:
    """Explain a refusal in terms of the current text, which may have changed again since."""
    if not _is_conflict(change.error):
        return Note(error=_describe(change.error))
    if theirs is None:
        return Note(error=localize(DELETED))
    if not theirs:
        message = _("Not saved: somebody else has removed the name.")
    elif isinstance(change.error, Changed):
        message = _("Not saved: somebody else has changed this to “{text}”.", text=theirs)
    else:
        message = _(
            "Not saved: somebody else had deleted this. It is back as “{text}”.", text=theirs
        )
    return Note(error=message, kind="conflict")


def _describe(error: RaftError | None) -> str:
    if isinstance(error, QuotaExceeded):
        return _("Not saved: there is no room for more. Delete something, then try again.")
    if isinstance(error, CommandFailed):
        return localize(str(error))
    if isinstance(error, OutcomeUnknown):
        return _("Perhaps not saved.")
    return _("Not saved: another device has an older version of this page.")


def _spared_items(room: Room[TodoState], failed: list[Change]) -> dict[str, Note]:
    """Return notes for refused changes without a text, and discard those that need none."""
    spared = room.local(_Spared)
    if spared:
        for change in spared.keys() - set(room.changes):
            del spared[change]
    notes: dict[str, Note] = {}
    marks = _refused_marks(failed)
    for change in failed:
        command: Any = change.command
        is_kept_mark = is_call(change.command, TodoState.set_completed) and command.id in marks
        if is_kept_mark or _text(command) is not None:
            continue
        found = _find_spared(change, room.state.todos)
        # Items only leave this set: a later edit of another item is not why it was refused.
        spared[change] = {id: found[id] for id in spared.get(change, found) if id in found}
        notes |= spared[change]
        if not spared[change]:
            room.discard(change)
    return notes


def _find_spared(change: Change, todos: dict[str, Todo]) -> dict[str, Note]:
    if not isinstance(change.error, Changed):
        return {}
    command: Any = change.command
    if hasattr(command, "seen"):
        seen = command.seen
    else:
        todo = todos.get(command.id)
        seen = {command.id: Todo(command.old, todo is not None and todo.completed)}
    completed = getattr(command, "completed", None)
    notes = {}
    for id, old in seen.items():
        todo = todos.get(id, old)
        if completed is not None:
            if todo.title != old.title and todo.completed != completed:
                notes[id] = Note(error=_why_not_marked(old.title, completed), kind="mark")
        elif id in todos:
            notes[id] = Note(error=_why_not_deleted(old, todo), kind="removal")
    return notes


def _why_not_marked(old: str, completed: bool) -> str:
    if completed:
        return _("Not marked as complete: somebody else has changed this from “{old}”.", old=old)
    return _("Not marked as active: somebody else has changed this from “{old}”.", old=old)


def _why_not_deleted(old: Todo, todo: Todo) -> str:
    if todo == old:
        return _("Not deleted: somebody else had changed this for a while.")
    if todo.title != old.title:
        return _("Not deleted: somebody else has changed this from “{old}”.", old=old.title)
    if todo.completed:
        return _("Not deleted: somebody else has marked this as complete.")
    return _("Not deleted: somebody else has marked this as active.")


def mark(room: Room[TodoState], id: str, completed: bool) -> None:
    """Mark an item. If the list then refuses to add it, the mark stays with its text."""
    room.do.set_completed(id, completed, must_exist=id not in room.state.todos)


def dismiss(room: Room[TodoState], id: str) -> None:
    """Accept that an item was not deleted or marked."""
    for notes in room.local(_Spared).values():
        notes.pop(id, None)


def dismiss_all(room: Room[TodoState], commands: Sequence[object]) -> None:
    """Never ask about the items that these commands spare, because the user has undone them."""
    for change in room.changes:
        if change.command in commands:
            room.local(_Spared)[change] = {}


def refused_texts(room: Room[TodoState], id: str) -> list[Change]:
    """Return the refused changes of an item's title, or of `NAME`."""
    return [
        change
        for change in room.changes
        if change.error
        and getattr(change.command, "id", "") == id
        and _text(change.command) is not None
    ]


def forget(room: Room[TodoState], id: str) -> None:
    """Discard the refused texts of an item, or of `NAME`."""
    for change in refused_texts(room, id):
        room.discard(change)


def retry(room: Room[TodoState], id: str, text: str, old: str) -> None:
    """Send a text instead of the refused ones. It replaces `old`, or adds a missing item."""
    refused = refused_texts(room, id)
    if id == NAME:
        room.do.rename(text, old)
    elif id in room.optimistic_state.todos:
        room.do.retitle(id, text, old)
    elif any(is_call(change.command, TodoState.add) for change in refused):
        room.do.add(text, id)
        if _refused_marks(room.changes).get(id):
            mark(room, id, completed=True)
    else:  # With the old id, this would do nothing if somebody restored the item first.
        room.do.add(text)
    for change in refused:  # Last, so that the text stays if the change cannot be queued.
        room.discard(change)
