"""This window's unshared state, and the handlers for the user's actions."""

import asyncio
import importlib
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, NamedTuple

from todo import commands, unsaved
from todo.commands import Command
from todo.state import Todo, TodoState, too_long, trim
from todo.unsaved import NAME
from wraft.web import Room
from wraft.web import html as h
from wraft.web.i18n import _, ngettext
from wraft.web.text import ListItem, is_blank, split_list

ADDED_FOR = 4  # seconds
UNDO_FOR = 12  # seconds
LONG_PRESS = 250  # milliseconds


@dataclass
class Edit:
    """An item that the user is editing. Other people's changes do not interrupt the edit."""

    id: str
    old: Todo
    place: int  # of its row, which stays if somebody deletes the item
    text: str
    replaces: str  # the list's title when the edit began; `old` may have a refused one
    focus: int = 1  # increment to focus the field again


class Undo(NamedTuple):
    """What the user has done, in words, and the commands that revert it."""

    text: str
    commands: list[Command]
    ids: Collection[str]  # of the items that it changed, or `NAME`
    done: Sequence[Command]  # its own commands, if they may spare items


@dataclass
class Window:
    """The state of this window. Get it with `room.local(Window)`."""

    typed: str = ""  # a new title that was too long, while the user shortens it
    # The latest title, shown briefly, because on a phone the end of the list is often off screen.
    added: list[str] = field(default_factory=list)
    name: str | None = None  # the name of the list, while the user changes it
    old_name: str = ""  # when the user began
    edit: Edit | None = None
    undo: list[Undo] = field(default_factory=list)  # the latest last
    shows_all: bool = False  # even the earlier items of a very long list
    seen: dict[str, Todo] = field(default_factory=dict)  # the whole list, as of the last redraw
    shown: dict[str, Todo] = field(default_factory=dict)  # the items that have a row
    rows: list[h.Element] = field(default_factory=list)
    dragging: bool = False  # `rows` stay as they are, because SortableJS moves their nodes
    is_watched: Callable[[], bool] = field(default=lambda: True)  # see `watch_attention`


def add(room: Room[TodoState], title: str) -> None:
    """Add an item. A title that is too long stays in the input."""
    window = room.local(Window)
    added = _visible(title)
    window.typed = title if too_long(added) else ""
    if added and not window.typed:
        room.do.add(added)
        window.added = [added]
        _clear_later(room, ADDED_FOR, window.added)


def _visible(text: str) -> str:
    return "" if is_blank(text) else trim(text)


def paste(room: Room[TodoState], event: Any) -> None:
    """Add the items of a pasted list. A single one, and too long ones, stay in the input."""
    text = event.clipboardData.getData("text")
    items = split_list(text)
    if len(items) > 1:
        _add_all(room, [item for item in items if not too_long(item.text)])
        rest = " ".join(item.text for item in items if too_long(item.text))
    elif items and not event.target.value and items[0].text != text.strip():
        rest = items[0].text
    else:
        return  # After other text, a dash is no bullet.
    event.preventDefault()
    if rest:
        room.local(Window).typed = event.target.value = trim(f"{event.target.value} {rest}")


def _add_all(room: Room[TodoState], items: list[ListItem]) -> None:
    added: dict[str, Todo] = {}
    for title, checked in items:
        command: Any = TodoState.add(title)
        room.propose(command)
        if checked:
            unsaved.mark(room, command.id, completed=True)
        added[command.id] = Todo(title, checked)
    if title := _only_title(added):
        text = _("Added “{title}”.", title=title)
    else:
        text = ngettext("Added {n} item.", "Added {n} items.", len(added))
    _offer_undo(room, text, commands.remove_all(added), added)


def begin_rename(room: Room[TodoState], name: str) -> None:
    """Edit the name that the user sees."""
    window = room.local(Window)
    window.name = window.old_name = name


def rename(room: Room[TodoState]) -> None:
    """Save the name that the user has typed."""
    window = room.local(Window)
    old = window.old_name
    if window.name is not None and (name := _visible(window.name)) != old:
        unsaved.retry(room, NAME, name, old)
        if old:
            text = _("Renamed “{name}”.", name=old)
            _offer_undo(room, text, [TodoState.rename(old, name)], [NAME])
    window.name = None


def save_name_so_far(room: Room[TodoState]) -> None:
    """Save the name unless it is empty, and keep editing."""
    window = room.local(Window)
    if (name := window.name) and not is_blank(name):
        rename(room)
        window.name, window.old_name = name, trim(name)


def on_leave(finish: Callable[[], None], save_so_far: Callable[[], None]) -> h.with_event:
    """Return a blur handler.

    A user who switches to another tab or program may come back with a text to paste, or never,
    as a phone discards hidden tabs. So the text is saved, but the editing continues.
    """

    def on_blur(event: Any) -> None:
        # If only the window has lost the focus, the field remains its active element.
        if event.target.ownerDocument.activeElement == event.target:
            save_so_far()
        else:
            finish()

    return h.with_event(on_blur)


def begin_edit(room: Room[TodoState], id: str) -> None:
    """Edit an item, unless the text of the one already being edited cannot be saved."""
    window = room.local(Window)
    save_edit(room)
    if window.edit is not None:
        window.edit.focus += 1
    else:
        todo = window.shown[id]
        place = list(window.shown).index(id)
        window.edit = Edit(id, todo, place, todo.title, _seen_title(room, id))


def save_edit(room: Room[TodoState]) -> None:
    """Save the text and end the editing, unless it is too long.

    An empty text deletes the item.
    """
    window = room.local(Window)
    if window.edit is None or too_long(window.edit.text):
        return
    id = window.edit.id
    old = window.edit.old.title
    if (title := _title_of(window.edit)) != old:
        if unsaved.refused_texts(room, id):
            if title:
                unsaved.retry(room, id, title, window.edit.replaces)
            else:
                unsaved.forget(room, id)
        elif title:
            room.do.retitle(id, title, old)
            text = _("Changed “{title}”.", title=old)
            _offer_undo(room, text, [TodoState.retitle(id, old, title)], [id])
            unsaved.dismiss(room, id)
        else:
            remove(room, id, old)
    window.edit = None  # Last, so that the text stays if the change cannot be queued.


def save_edit_so_far(room: Room[TodoState]) -> None:
    """Save the text unless it is empty or too long, and keep editing."""
    window = room.local(Window)
    if (edit := window.edit) is None or too_long(edit.text):
        return
    if (title := _title_of(edit)) not in ("", edit.old.title):
        save_edit(room)
        window.edit = replace(edit, old=Todo(title, edit.old.completed), replaces=title)


def _title_of(edit: Edit) -> str:
    title = trim(edit.text)
    # The field wraps, but a new title is one line.
    return title if title == edit.old.title else " ".join(_visible(title).splitlines())


def retry(room: Room[TodoState], id: str, title: str) -> None:
    """Resend a refused text. It may replace only the title that the user has seen."""
    unsaved.retry(room, id, title, _seen_title(room, id))


def _seen_title(room: Room[TodoState], id: str) -> str:
    seen = room.local(Window).seen.get(id)
    return seen.title if seen else ""


def mark_all(room: Room[TodoState], completed: bool) -> None:
    """Mark the items that this window has as completed or active, and offer to undo that."""
    seen = {id: todo for id, todo in _seen_items(room).items() if todo.completed != completed}
    marked = {id: Todo(todo.title, completed) for id, todo in seen.items()}
    done = commands.mark_all(seen, completed)
    for command in done:
        room.propose(command)
    text = _describe_marking(seen, completed)
    _offer_undo(room, text, commands.mark_all(marked, not completed), seen, done)


def _describe_marking(todos: dict[str, Todo], completed: bool) -> str:
    if title := _only_title(todos):
        if completed:
            return _("Marked “{title}” as complete.", title=title)
        return _("Marked “{title}” as active.", title=title)
    if completed:
        return ngettext("Marked {n} item as complete.", "Marked {n} items as complete.", len(todos))
    return ngettext("Marked {n} item as active.", "Marked {n} items as active.", len(todos))


def mark(room: Room[TodoState], id: str, completed: bool) -> None:
    """Mark an item as completed or active."""
    unsaved.mark(room, id, completed)
    unsaved.dismiss(room, id)


def remove(room: Room[TodoState], id: str, title: str) -> None:
    """Remove an item if it still has the title that the user saw, and offer to restore it."""
    todo = room.optimistic_state.todos.get(id)
    command = TodoState.remove(id, title)
    if todo is not None and todo.title == title:
        _offer_to_restore(room, {id: todo}, [command])
    room.propose(command)
    unsaved.dismiss(room, id)


def clear_completed(room: Room[TodoState]) -> None:
    """Remove the completed items that this window has, and offer to restore them."""
    seen = {id: todo for id, todo in _seen_items(room).items() if todo.completed}
    done = commands.remove_all(seen)
    _offer_to_restore(room, seen, done)
    for command in done:
        room.propose(command)


def _seen_items(room: Room[TodoState]) -> dict[str, Todo]:
    """Return the items, except those that others have added or changed since the last redraw."""
    seen = room.local(Window).seen
    return {id: todo for id, todo in room.optimistic_state.todos.items() if seen.get(id) == todo}


def _offer_to_restore(room: Room[TodoState], removed: dict[str, Todo], done: list[Command]) -> None:
    restore = commands.restore(list(room.optimistic_state.todos), removed)
    if title := _only_title(removed):
        text = _("Deleted “{title}”.", title=title)
    else:
        text = ngettext("Deleted {n} item.", "Deleted {n} items.", len(removed))
    _offer_undo(room, text, restore, removed, done)


def _only_title(todos: dict[str, Todo]) -> str:
    return next(iter(todos.values())).title if len(todos) == 1 else ""


def _offer_undo(
    room: Room[TodoState],
    text: str,
    revert: list[Command],
    ids: Collection[str],
    done: Sequence[Command] = (),
) -> None:
    if revert:
        _show_undo(room, [*room.local(Window).undo, Undo(text, revert, ids, done)])


def withdraw_undo(window: Window, refused: Collection[str]) -> None:
    """Stop offering to undo what was refused. Its note has the choices that remain."""
    if refused:
        window.undo[:] = [
            offer for offer in window.undo if not all(id in refused for id in offer.ids)
        ]


def _show_undo(room: Room[TodoState], offers: list[Undo]) -> None:
    room.local(Window).undo = offers
    _clear_later(room, UNDO_FOR, offers)


def undo(room: Room[TodoState]) -> None:
    """Revert the latest action, then offer the one before it."""
    window = room.local(Window)
    offered = window.undo[-1:]
    # A refusal may have arrived since the last redraw.
    withdraw_undo(window, unsaved.review(room.optimistic_state, room).refused)
    if offered and window.undo[-1:] == offered:
        unsaved.dismiss_all(room, offered[0].done)
        for command in offered[0].commands:
            room.propose(command)
        _show_undo(room, window.undo[:-1])


def move(room: Room[TodoState], id: str, rows: int) -> None:
    """Move an item down by a number of rows, or up if that is negative."""
    window = room.local(Window)
    order = list(window.shown)
    place = order.index(id) + rows
    order.remove(id)
    if rows and 0 <= place <= len(order):
        # A row may show a text that the list lacks.
        before = next((other for other in order[place:] if other in window.seen), None)
        room.propose(commands.move(list(window.seen), id, before))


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
    on_choose = ffi.create_proxy(lambda _event: js.document.activeElement.blur())
    on_start = ffi.create_proxy(lambda _event: setattr(window, "dragging", True))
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


def watch_attention(room: Room[TodoState], node: Any) -> None:
    """Let `Window.is_watched` tell whether the user is in this tab."""
    document = node.ownerDocument
    # The demo shows several windows side by side, of which at most one has the focus.
    is_demo = document.documentElement.hasAttribute("data-demo")
    room.local(Window).is_watched = lambda: not document.hidden and (is_demo or document.hasFocus())


def _clear_later(room: Room[TodoState], seconds: int, shown: list[Any]) -> None:
    """Stop showing something once the user has had `seconds` in a row to see it.

    A newer list in its place stays.
    """
    window = room.local(Window)
    loop = asyncio.get_running_loop()

    def count_down(left: int) -> None:
        if shown is not window.undo and shown is not window.added:
            return
        if not window.is_watched():
            left = seconds
        if left and shown:
            loop.call_later(1, count_down, left - 1)
        else:
            shown.clear()
            room.refresh()

    loop.call_later(1, count_down, seconds - 1)
