"""This window's unshared state, and the handlers for the user's actions."""

import asyncio
import importlib
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from todo import unsaved
from todo.state import Todo, TodoState, too_long, trim
from wraft.core import Call
from wraft.web import Room
from wraft.web import html as h

ADDED_FOR = 4.0  # seconds
UNDO_FOR = 12.0  # seconds
LONG_PRESS = 250  # milliseconds
BATCH_BYTES = 200_000  # A command may have 256 KiB.


@dataclass
class Edit:
    """An item that the user is editing. Other people's changes do not interrupt the edit."""

    id: str
    old: Todo
    place: int  # of its row, which stays if somebody deletes the item
    text: str
    focus: int = 1  # increment to focus the field again


class Undo(NamedTuple):
    """What the user has done, in words, and the commands that revert it."""

    text: str
    commands: list[Call[TodoState, None]]


@dataclass
class Window:
    """The state of this window. Get it with `room.local(Window)`."""

    typed: str = ""  # a new title that was too long, while the user shortens it
    # The latest title, shown briefly, because on a phone the end of the list is often off screen.
    added: list[str] = field(default_factory=list)
    name: str | None = None  # the name of the list, while the user changes it
    edit: Edit | None = None
    undo: list[Undo] = field(default_factory=list)  # the latest last
    shows_all: bool = False  # even the earlier items of a very long list
    seen: dict[str, Todo] = field(default_factory=dict)  # the whole list, as of the last redraw
    shown: dict[str, Todo] = field(default_factory=dict)  # the items that have a row
    rows: list[h.Element] = field(default_factory=list)
    dragging: bool = False  # `rows` stay as they are, because SortableJS moves their nodes


def add(room: Room[TodoState], title: str) -> None:
    """Add an item. A title that is too long stays in the input."""
    window = room.local(Window)
    added = trim(title)
    window.typed = title if too_long(title) else ""
    if added and not window.typed:
        room.do.add(added)
        window.added = [added]
        _clear_later(room, ADDED_FOR, window.added)


def paste(room: Room[TodoState], event: Any) -> None:
    """Add an item for each pasted line, if there are several. Too long ones stay in the input."""
    lines = event.clipboardData.getData("text").splitlines()
    titles = [trim(line) for line in lines if trim(line)]
    if len(titles) < 2:
        return
    before = set(room.optimistic_state.todos)
    for title in titles:
        if not too_long(title):
            room.do.add(title)
    added = {id: todo for id, todo in room.optimistic_state.todos.items() if id not in before}
    event.preventDefault()
    if added:
        commands = [TodoState.remove_all(batch) for batch in batches(added)]
        _offer_undo(room, f"Added {_in_words(added)}.", commands)
    if rest := " ".join(filter(too_long, titles)):
        room.local(Window).typed = event.target.value = trim(f"{event.target.value} {rest}")


def rename(room: Room[TodoState]) -> None:
    """Save the name that the user has typed."""
    window = room.local(Window)
    name, window.name = window.name, None
    if name is not None and trim(name) != (old := room.optimistic_state.name):
        room.do.rename(trim(name))
        if old:
            _offer_undo(room, f"Renamed “{old}”.", [TodoState.rename(old)])


def begin_edit(room: Room[TodoState], id: str) -> None:
    """Edit an item, unless the text of the one already being edited cannot be saved."""
    window = room.local(Window)
    save_edit(room)
    if window.edit is not None:
        window.edit.focus += 1
    else:
        todo = window.shown[id]
        window.edit = Edit(id, todo, list(window.shown).index(id), todo.title)


def save_edit(room: Room[TodoState]) -> None:
    """Save the text and end the editing, unless it is too long.

    An empty text deletes the item.
    """
    window = room.local(Window)
    if window.edit is None or too_long(window.edit.text):
        return
    id = window.edit.id
    old = window.edit.old.title
    title = trim(window.edit.text)
    if title != old:
        title = " ".join(title.splitlines())  # The field wraps, but a title is one line.
        if unsaved.refused_changes(room, id):
            if title:
                retry(room, id, title)
            else:
                unsaved.forget(room, id)
        elif title:
            room.do.retitle(id, title, old)
            _offer_undo(room, f"Changed “{old}”.", [TodoState.retitle(id, old, title)])
        else:
            remove(room, id, old)
    window.edit = None  # Last, so that the text stays if the change cannot be queued.


def retry(room: Room[TodoState], id: str, title: str) -> None:
    """Resend a refused text. It may replace only the title that the user has seen."""
    seen = room.local(Window).seen.get(id)
    unsaved.retry(room, id, title, old=seen.title if seen else "")


def mark_all(room: Room[TodoState], completed: bool) -> None:
    """Mark the items that this window has as completed or active, and offer to undo that."""
    seen = {id: todo for id, todo in _seen_items(room).items() if todo.completed != completed}
    marked = {id: Todo(todo.title, completed) for id, todo in seen.items()}
    for batch in batches(seen):
        room.do.mark_all(batch, completed)
    commands = [TodoState.mark_all(batch, not completed) for batch in batches(marked)]
    text = f"Marked {_in_words(seen)} as {'complete' if completed else 'active'}."
    _offer_undo(room, text, commands)


def remove(room: Room[TodoState], id: str, title: str) -> None:
    """Remove an item if it still has the title that the user saw, and offer to restore it."""
    todo = room.optimistic_state.todos.get(id)
    if todo is not None and todo.title == title:
        _offer_to_restore(room, {id: todo})
    room.do.remove(id, title)


def clear_completed(room: Room[TodoState]) -> None:
    """Remove the completed items that this window has, and offer to restore them."""
    seen = {id: todo for id, todo in _seen_items(room).items() if todo.completed}
    _offer_to_restore(room, seen)
    for batch in batches(seen):
        room.do.remove_all(batch)


def _seen_items(room: Room[TodoState]) -> dict[str, Todo]:
    """Return the items, except those that others have added or changed since the last redraw."""
    seen = room.local(Window).seen
    return {id: todo for id, todo in room.optimistic_state.todos.items() if seen.get(id) == todo}


def batches(todos: dict[str, Todo]) -> Iterator[dict[str, Todo]]:
    """Split items into parts that each fit into a command."""
    batch: dict[str, Todo] = {}
    size = 0
    for id, todo in todos.items():
        batch[id] = todo
        size += len(f"{id}{id}{todo.title}".encode()) + 64  # as in `restore`, the largest
        if size > BATCH_BYTES:
            yield batch
            batch = {}
            size = 0
    if batch:
        yield batch


def _offer_to_restore(room: Room[TodoState], removed: dict[str, Todo]) -> None:
    before: dict[str, str] = {}  # the next item that stays, or ""
    successor = ""
    for id in reversed(room.optimistic_state.todos):
        if id in removed:
            before[id] = successor
        else:
            successor = id
    commands = [
        TodoState.restore(batch, {id: before[id] for id in batch}) for batch in batches(removed)
    ]
    _offer_undo(room, f"Deleted {_in_words(removed)}.", commands)


def _in_words(todos: dict[str, Todo]) -> str:
    return f"“{next(iter(todos.values())).title}”" if len(todos) == 1 else f"{len(todos)} items"


def _offer_undo(room: Room[TodoState], text: str, commands: list[Call[TodoState, None]]) -> None:
    if commands:
        _show_undo(room, [*room.local(Window).undo, Undo(text, commands)])


def _show_undo(room: Room[TodoState], offers: list[Undo]) -> None:
    room.local(Window).undo = offers
    _clear_later(room, UNDO_FOR, offers)


def undo(room: Room[TodoState]) -> None:
    """Revert the latest action, then offer the one before it."""
    if offers := room.local(Window).undo:
        for command in offers[-1].commands:
            room.propose(command)
        _show_undo(room, offers[:-1])


def move(room: Room[TodoState], id: str, rows: int) -> None:
    """Move an item down by a number of rows, or up if that is negative."""
    order = list(room.local(Window).shown)
    place = order.index(id) + rows
    order.remove(id)
    if rows and 0 <= place <= len(order):
        room.do.move(id, [*order, None][place])


def allow_dragging(room: Room[TodoState], node: Any) -> None:
    """Let SortableJS drag the rows. Touch needs a long press, so that scrolling still works."""
    js, ffi = map(importlib.import_module, ("js", "pyodide.ffi"))  # only a browser has them
    window = room.local(Window)

    def index(group: Any, place: int) -> int:
        while group := group.previousElementSibling:
            place += group.childElementCount
        return place

    def drop(event: Any) -> None:
        new = index(event.to, event.newIndex)
        # Move the row back, so that the DOM matches the view. The next redraw moves it.
        event.item.remove()
        event.from_.insertBefore(event.item, event.from_.children.item(event.oldIndex))
        old = index(event.from_, event.oldIndex)
        window.dragging = False
        move(room, list(window.shown)[old], new - old)
        room.refresh()

    # A finger leaves the focus in the input, to which Chromium would scroll when the drag starts.
    on_choose = ffi.create_proxy(lambda _: js.document.activeElement.blur())
    on_start = ffi.create_proxy(lambda _: setattr(window, "dragging", True))
    on_end = ffi.create_proxy(drop)

    def prepare(_event: Any) -> None:
        # The view adds groups of rows as the list grows. The page does not wait for the script.
        if hasattr(js, "Sortable"):
            for group in node.children:
                if not js.Sortable.get(group):
                    js.Sortable.create(
                        group,
                        group="todos",
                        animation=150,
                        delay=LONG_PRESS,
                        delayOnTouchOnly=True,
                        emptyInsertThreshold=0,  # Otherwise a removed group attracts the row.
                        filter="input, textarea, button, a",
                        preventOnFilter=False,
                        onChoose=on_choose,
                        onStart=on_start,
                        onEnd=on_end,
                    )

    node.addEventListener("pointerdown", ffi.create_proxy(prepare), capture=True)


def _clear_later(room: Room[TodoState], seconds: float, shown: list[Any]) -> None:
    """Stop showing something. A newer list in its place stays."""

    def clear() -> None:
        shown.clear()
        room.refresh()

    asyncio.get_running_loop().call_later(seconds, clear)
