"""Renders the todo list as a function of the shared state and this window's own state."""

import re
from collections.abc import Callable, Iterator
from functools import partial
from hashlib import sha256
from typing import Any

from todo import actions, unsaved
from todo.actions import Window
from todo.state import MAX_NAME_LENGTH, Todo, TodoState, too_long
from todo.unsaved import NAME, Note
from wraft.core import Call
from wraft.web import App, Person, Room
from wraft.web import html as h
from wraft.web.i18n import N_, _, language, localize, ngettext

HINT = N_("What needs to be done?")
FILTERS = {"/": N_("All"), "/active": N_("Active"), "/completed": N_("Completed")}
MAX_ROWS = 500  # until the user asks for all; 10,000 rows take seconds to draw
# Other schemes, such as javascript:, could run code. Final punctuation belongs to the sentence.
ADDRESS = re.compile(r"\b(https?://(?:[^\s<>()]|\([^\s<>()]*\))+(?<![.,;:!?'\"”]))", re.IGNORECASE)
NUMBER = re.compile(r"(\d(?:\D?\d)*)")  # with the separators of any language
CHOICES: dict[unsaved.Kind, tuple[str, str]] = {
    "failure": (N_("Try again"), N_("Discard")),
    "conflict": (N_("Keep mine"), N_("Keep theirs")),
    "removal": (N_("Delete anyway"), N_("Keep it")),
    "mark": (N_("Mark anyway"), N_("Leave it")),
}

text_input = partial(h.input, dir="auto", autocomplete="off", enterkeyhint="done")
button = partial(h.button, type="button")


def view(state: TodoState, room: Room[TodoState]) -> h.Child:
    """Return the page."""
    window = room.local(Window)
    todos, notes, refused, refused_name = unsaved.review(state, room)
    actions.withdraw_undo(window, refused)
    completed = sum(todo.completed for todo in state.todos.values())
    active = len(state.todos) - completed
    chosen = filtered(todos, notes, room)
    if not window.dragging:
        window.seen = dict(state.todos)
        window.shown = visible(chosen, refused, window)
        window.rows = rows(notes, room)
    room.set_title(state.name, (todo.title for todo in todos.values()))
    room.set_activity(window.edit.id if window.edit else "")
    empty = not todos and not window.edit
    toggle_all = h.input(
        class_="toggle-all",
        id="toggle-all",
        type="checkbox",
        checked=completed > 0 and active == 0,
        on_click=IGNORE_SECOND_CLICK,
        on_change=partial(actions.mark_all, room),
    )
    items = h.section(
        room.can_write and (toggle_all, h.label(_("Mark all as complete"), for_="toggle-all")),
        len(chosen) > MAX_ROWS and earlier_items(len(chosen), window),
        h.ul(
            window.rows,
            class_="todo-list",
            grouped=True,
            on_mount=partial(actions.allow_dragging, room) if room.can_write else None,
        ),
        class_="main",
        hidden=empty,
    )
    bottom = (
        h.p(_("The list is empty."), class_="empty") if empty else footer(active, completed, room)
    )
    paper = h.div(
        NAME in refused and name_prompt(refused_name, state.name, refused[NAME], room),
        room.can_write and header(room),
        items,
        undo_offer(room),
        bottom,
        class_="paper",
    )
    look = ["todoapp", not room.can_write and "read-only"]
    return h.main(heading(state.name, room), paper, class_=look), info(language())


def _ignore_second_click(event: Any) -> None:
    if getattr(event, "detail", 0) > 1:
        event.preventDefault()


# A double click would mark all items as complete and then as active, which erases every tick.
IGNORE_SECOND_CLICK = h.with_event(_ignore_second_click)


def heading(name: str, room: Room[TodoState]) -> h.Element:
    """The name of the list as a button, or an input while the user changes it for everybody."""
    window = room.local(Window)
    set_name = partial(setattr, window, "name")
    save = partial(actions.rename, room)
    if window.name is None:
        text = name or _("todos")
        size = f"--length: {len(text)}"
        if not room.can_write:
            return h.h1(h.span(text, style=size))
        begin = partial(actions.begin_rename, room, name)
        return h.h1(button(text, title=_("Name this list"), style=size, on_click=begin))
    return h.h1(
        text_input(
            aria_label=_("Name of this list"),
            placeholder=_("Name of this list"),
            maxlength=MAX_NAME_LENGTH,
            value=window.name,
            autofocus=True,
            on_mount=lambda node: node.select(),
            on_input=set_name,
            on_blur=actions.on_leave(save, partial(actions.save_name_so_far, room)),
            on_key={"Enter": save, "Escape": lambda: set_name(None)},
        )
    )


def name_prompt(mine: str, theirs: str, note: Note, room: Room[TodoState]) -> h.Element:
    """A name that was refused, and what the user can do."""
    retry = partial(unsaved.retry, room, NAME, mine, theirs)
    if mine:
        text = _("Your name for this list: “{name}”", name=mine)
    else:
        text = _("You removed this list's name")
    return h.div(
        h.strong(text),
        " ",
        prompt(note, retry, partial(unsaved.forget, room, NAME)),
        class_="note refused-name",
        role="status",
    )


def header(room: Room[TodoState]) -> h.Element:
    """Why a text is too long, and the input for new items."""
    window = room.local(Window)
    notice = localize(too_long(window.edit.text if window.edit else window.typed))
    field = text_input(
        class_="new-todo",
        name="title",
        placeholder=_("Added “{title}”", title=window.added[0]) if window.added else _(HINT),
        aria_label=_(HINT),
        aria_describedby="todo-notice",
        aria_invalid=bool(too_long(window.typed)),
        value=window.typed,
        autofocus=True,
        on_input=partial(setattr, window, "typed") if window.typed else None,
        on_paste=h.with_event(partial(actions.paste, room)),
    )
    # The input keeps the focus, so that a phone's keyboard stays open for the next item.
    add = h.button(_("Add"), class_="add", on_mousedown=h.with_event(lambda e: e.preventDefault()))
    return h.header(
        h.p(notice or None, class_="notice", id="todo-notice", role="status"),
        h.form(field, add, on_submit=partial(actions.add, room)),
        class_="header",
    )


def undo_offer(room: Room[TodoState]) -> h.Element:
    """The offer to undo the latest action."""
    offers = room.local(Window).undo
    # Each offer has its own button, so that a double click cannot reach the next one.
    undo = button(_("Undo"), key=len(offers), on_click=partial(actions.undo, room))
    offer = (h.span(offers[-1].text), " ", undo) if offers else None
    watch = partial(actions.watch_attention, room)
    return h.p(offer, class_="undo", role="status", hidden=not offer, on_mount=watch)


def filtered(
    todos: dict[str, Todo], notes: dict[str, Note], room: Room[TodoState]
) -> dict[str, Todo]:
    """The items of the chosen filter, the unsaved ones, and the one that is being edited."""
    if room.route not in {"/active", "/completed"}:
        return todos
    edit = room.local(Window).edit
    completed = room.route == "/completed"
    kept = {*notes, edit and edit.id}
    return {id: todo for id, todo in todos.items() if todo.completed == completed or id in kept}


def visible(todos: dict[str, Todo], refused: dict[str, Note], window: Window) -> dict[str, Todo]:
    """The items that get a row: the last ones, the refused ones, and the one being edited."""
    edit = window.edit
    if not window.shows_all:
        ids = list(todos)
        kept = {edit and edit.id, *refused}
        earlier = [id for id in ids[:-MAX_ROWS] if id in kept]
        todos = {id: todos[id] for id in earlier + ids[-MAX_ROWS:]}
    if edit is None or edit.id in todos:
        return todos
    items = list(todos.items())
    return dict([*items[: edit.place], (edit.id, edit.old), *items[edit.place :]])


def earlier_items(total: int, window: Window) -> h.Element:
    """How much of a very long list is shown, and the button that shows or hides the rest."""
    toggle = partial(setattr, window, "shows_all", not window.shows_all)
    label = _("Hide earlier items") if window.shows_all else _("Show earlier items")
    text = ngettext(
        "Showing {shown:,} of {n:,} item.",
        "Showing {shown:,} of {n:,} items.",
        total,
        shown=len(window.shown),
    )
    return h.p(
        h.span(text),
        button(label, key=label, on_click=toggle),
        class_="earlier",
    )


def rows(notes: dict[str, Note], room: Room[TodoState]) -> list[h.Element]:
    """The rows. A person's activity is the id of the item that the person edits."""
    window = room.local(Window)
    editors: dict[str, tuple[Person, ...]] = {}
    for person in room.people:
        editors[person.activity] = (*editors.get(person.activity, ()), person)
    fields = {window.edit.id: edit_field(window.edit, room)} if window.edit else {}
    return [
        row(room, id, todo, notes.get(id), editors.get(id), fields.get(id))
        for id, todo in window.shown.items()
    ]


@h.memo
def row(  # noqa: PLR0917  (keywords would slow down a long list)
    room: Room[TodoState],
    id: str,
    todo: Todo,
    note: Note | None,
    editors: tuple[Person, ...] | None,
    field: h.Element | None,
) -> h.Element:
    """One item. It has a note while it is unsaved, and a field while the user edits it."""
    failed = note is not None and bool(note.error)
    edit = partial(actions.begin_edit, room, id)
    remove = partial(actions.remove, room, id, todo.title)
    up, down = partial(actions.move, room, id, -1), partial(actions.move, room, id, 1)
    toggle = h.input(
        class_="toggle",
        type="checkbox",
        checked=todo.completed,
        disabled=note and note.missing and failed,  # It can only be sent again or discarded.
        aria_label=_("Completed: {title}", title=todo.title),
        aria_describedby=note and f"note-{id}",
        on_change=partial(actions.mark, room, id),
    )
    destroy = button(
        class_="destroy", aria_label=_("Delete: {title}", title=todo.title), on_click=remove
    )
    return h.li(
        h.div(
            toggle,
            h.label(
                with_links(todo.title), dir="auto", on_dblclick=edit if room.can_write else None
            ),
            destroy if room.can_write and not failed else None,
            note is None or h.div(remark(room, id, todo, note), class_="note", id=f"note-{id}"),
            class_="view",
            on_key={"F2": edit, "Alt+ArrowUp": up, "Alt+ArrowDown": down},
        ),
        field,
        editors and editor_frame(editors),
        key=id,
        data_refused="" if failed else None,
        class_=[
            todo.completed and "completed",
            note and note.pending and "pending",
            failed and "failed",
            field and "editing",
            editors and "marked",
        ],
    )


def with_links(title: str) -> h.Child:
    """A title in which each web address is a link."""
    if "://" not in title:
        return title
    return [
        h.a(part, href=part, target="_blank", rel="noreferrer", draggable="false")
        if number % 2
        else part
        for number, part in enumerate(ADDRESS.split(title))
    ]


def remark(room: Room[TodoState], id: str, todo: Todo, note: Note) -> h.Child:
    """Show that an item is pending, or why its change was refused and what the user can do."""
    if not note.error:
        return _("waiting…")
    dismiss = partial(unsaved.dismiss, room, id)
    if note.kind == "removal":
        return prompt(note, partial(actions.remove, room, id, todo.title), dismiss)
    if note.kind == "mark":
        return prompt(note, partial(actions.mark, room, id, not todo.completed), dismiss)
    retry = partial(actions.retry, room, id, todo.title)
    return prompt(note, retry, partial(unsaved.forget, room, id))


def prompt(note: Note, retry: Callable[[], None], discard: Callable[[], None]) -> h.Child:
    """Why a change was refused, and the two answers."""
    yes, no = CHOICES[note.kind]
    # The keys keep a double click from also answering a prompt that follows this one.
    return (
        h.span(note.error),
        button(_(yes), key=f"yes {note.error}", class_="retry", on_click=retry),
        button(_(no), key=f"no {note.error}", class_="discard", on_click=discard),
    )


def edit_field(edit: actions.Edit, room: Room[TodoState]) -> h.Element:
    """The field in the row that is being edited. The styles make it as tall as `data-text`."""
    save = partial(actions.save_edit, room)
    field = h.textarea(
        class_="edit",
        rows=1,
        dir="auto",
        enterkeyhint="done",
        aria_label=_("New text for: {title}", title=edit.old.title),
        aria_invalid=bool(too_long(edit.text)),
        value=edit.text,
        autofocus=edit.focus,
        on_input=partial(setattr, edit, "text"),
        on_blur=actions.on_leave(save, partial(actions.save_edit_so_far, room)),
        on_key={"Enter": save, "Escape": partial(setattr, room.local(Window), "edit", None)},
    )
    return h.div(field, class_="growing", data_text=edit.text)


def editor_frame(people: tuple[Person, ...]) -> h.Element:
    """Who else edits an item: "Ada is editing", or "Ada, Ben and Cleo are editing"."""
    *others, last = (person.name for person in people)
    if others:
        # Translators: {names} is one name, or several with commas between them.
        text = _("{names} and {name} are editing", names=", ".join(others), name=last)
    else:
        text = _("{name} is editing", name=last)
    return h.div(h.span(text), class_="editor", style=f"--colour: {people[0].colour}")


def footer(active: int, completed: int, room: Room[TodoState]) -> h.Element:
    """The counter, the filters and "Clear completed"."""
    chosen = room.route if room.route in FILTERS else "/"
    selected = {"class_": "selected", "aria_current": "page"}
    links = (
        h.li(h.a(_(label), href=room.link(route), **(selected if route == chosen else {})))
        for route, label in FILTERS.items()
    )
    clear = partial(actions.clear_completed, room)
    return h.footer(
        h.span(counter(active), class_="todo-count"),
        h.ul(links, class_="filters"),
        room.can_write
        and completed > 0
        and button(_("Clear completed"), class_="clear-completed", on_click=clear),
        class_="footer",
    )


def counter(active: int) -> h.Child:
    """How many items are left. The number is bold, wherever the language puts it."""
    parts = NUMBER.split(ngettext("{n} item left", "{n} items left", active), maxsplit=1)
    return [h.strong(part) if place == 1 else part for place, part in enumerate(parts) if part]


@h.memo
def info(_language: str) -> h.Element:
    """Hints, and the credits that the licence of the stylesheet requires."""
    link = partial(h.a, target="_blank", rel="noreferrer")
    sources = (
        (link("TodoMVC", href="https://todomvc.com"), ", "),
        link("todomvc-app-css", href="https://github.com/tastejs/todomvc-app-css"),
        (" © ", link("Sindre Sorhus", href="https://sindresorhus.com"), ", "),
        link("CC BY 4.0", href="https://creativecommons.org/licenses/by/4.0/"),
    )
    # Translators: {sources} are links to the stylesheet, its author and its licence.
    before, _placeholder, after = _("Design: {sources}, with changes").partition("{sources}")
    return h.footer(
        h.p(_("Double-click an item to edit it, and drag it to move it"), class_="for-mouse"),
        h.p(_("On a keyboard: F2 edits, Alt with an arrow moves"), class_="for-mouse"),
        h.p(_("Tap an item twice to edit it, and hold it to move it"), class_="for-touch"),
        h.p(_("To name the list, click its heading"), class_="for-mouse"),
        h.p(_("To name the list, tap its heading"), class_="for-touch"),
        h.p(_("Only people with the link can read it")),
        h.p(before, sources, after),
        class_="info",
        key="credits",
    )


def missing_items(
    state: TodoState, other: TodoState
) -> Iterator[tuple[str, Call[TodoState, None] | None]]:
    """Return the name, items and ticks that only another version has, comparing items by id.

    An item keeps its id, so it appears once even if two people add it. If the list has that id
    under another title, the item gets a new one, which is the same for everybody.
    """
    if other.name not in ("", state.name):  # The current name may be the newer one.
        text = _("Name: {name}", name=other.name)
        yield text, None if state.name else TodoState.rename(other.name, "")
    for old_id, todo in other.todos.items():
        id = old_id
        while id in state.todos and state.todos[id].title != todo.title:
            id = sha256(f"{id} {todo.title}".encode()).hexdigest()[:16]
        if id not in state.todos:
            yield todo.title, TodoState.restore({id: todo}, {})
        elif todo.completed and not state.todos[id].completed:
            yield f"✓ {todo.title}", TodoState.set_completed(id, completed=True)


app = App(TodoState, view, missing_items=missing_items, keeps_refused=True)
