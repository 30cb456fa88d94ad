"""The todo list as a page: creates its parts and updates them.

    main.todoapp
        header.header       header.py    the name of the list, and the input for new items
        section.main        rows.py      the rows, with editing.py and sorting.py
        footer.footer       footer.py    counter, filters, clear completed
    p.undo                  undo.py      restores what was removed last
    footer.info             footer.py    credits

The page shows the replica with the pending writes of this window on top (writes.py).
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from js import requestAnimationFrame
from pyodide.ffi import create_proxy

from todo.editing import Editing, Editors
from todo.footer import Filter, Footer, credits_
from todo.header import Entry, Heading, Notice
from todo.rows import Rows
from todo.sorting import Sorting
from todo.state import Command, Restore, Result, SetAllCompleted, TodoState
from todo.undo import Undo
from todo.writes import Writes, new_id, refusal
from wraft.web.elements import listen, make

if TYPE_CHECKING:
    from wraft.web.app import Room
    from wraft.web.dom import JsElement


class TodoPage:
    """A `wraft.web.app.Page`."""

    _member: Room[Any]
    _writes: Writes
    _heading: Heading
    _rows: Rows
    _editing: Editing
    _editors: Editors
    _sorting: Sorting
    _footer: Footer
    _toggle_all: Any
    _main: Any

    def make_state(self) -> TodoState:
        return TodoState()

    def refusal(self, command: Command, result: Result) -> str:
        """Refused texts stay in their rows: see `wraft.web.app.RefusalPage`."""
        return refusal(command, result)

    def missing_items(self, state: TodoState, other: TodoState) -> list[tuple[str, Command]]:
        """See `wraft.web.app.Page`. Titles count: an id may have another one here."""
        titles = {todo.title for todo in state.todos.values()}
        return [
            (todo.title, Restore(new_id(), todo.title, todo.completed, None))
            for todo in other.todos.values()
            if todo.title not in titles
        ]

    def mount(self, member: Room[Any], root: JsElement) -> None:
        """Draw into `root`, and focus the input for new items."""
        self._member = member
        self._frame = create_proxy(self._draw_frame)
        self._frame_is_due = False
        self._writes = Writes(member, self._draw_soon)
        notice = Notice()
        self._heading = Heading(self._writes)
        entry = Entry(self._writes, notice, self._heading)
        undo = Undo(self._writes, focus_lost=entry.focus)
        self._rows = Rows(self._writes, undo.remove, focus_lost=entry.focus)
        self._sorting = Sorting(self._rows, self._writes)
        self._editing = Editing(
            self._rows, self._writes, notice, remove=undo.remove, changed=self._draw_soon
        )
        self._editors = Editors(self._rows)
        self._footer = Footer(member, clear=undo.clear_completed, focus_lost=entry.focus)
        self._toggle_all = make("input", "toggle-all", id="toggle-all", type="checkbox")
        listen(self._toggle_all, "change", self._on_toggle_all)
        self._main = make(
            "section",
            "main",
            self._toggle_all,
            make("label", "", "Mark all as complete", **{"for": "toggle-all"}),
            self._rows.element,
        )
        root.append(
            make("main", "todoapp", entry.element, self._main, self._footer.element),
            undo.element,
            credits_(),
        )
        self.refresh()
        entry.focus()

    def refresh(self) -> None:
        """Update the page. Text that is being typed stays."""
        view = self._writes.view()
        chosen = Filter.of(self._member.route)
        self._rows.show(
            [
                item
                for item in view.items
                # Pending and failed items stay visible whatever the filter.
                if chosen.admits(completed=item.completed) or item.pending or item.problem
            ],
            editing=self._editing.item,
        )
        self._member.set_activity(self._editing.item or "")
        self._editors.show(self._member.people)
        self._sorting.start()
        self._main.hidden = not view.items
        self._toggle_all.checked = view.completed_count > 0 and view.active_count == 0
        self._footer.show(view, chosen)
        self._heading.show(view.name)
        self._member.set_title(view.name, (item.title for item in view.items))

    def _draw_soon(self) -> None:
        # Most writes are complete before the next frame, so nobody sees them as pending.
        if not self._frame_is_due:
            self._frame_is_due = True
            requestAnimationFrame(self._frame)

    def _draw_frame(self, _time: float) -> None:
        self._frame_is_due = False
        self.refresh()

    def _on_toggle_all(self, event: Any) -> None:
        self._writes.submit(SetAllCompleted(bool(event.target.checked)))
