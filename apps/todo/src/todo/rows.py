"""The rows of the list. An item has the same `li` as long as it is shown.

A row changes only where its item changed, and moves only if the order did. So changes by other
windows do not disturb its focus, caret and text.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from js import document

from todo.order import moves, position_of, successor
from todo.state import SetCompleted, TodoId
from todo.writes import CHANGED, Item, Writes
from wraft.web.elements import listen, make


class Row:
    """The elements of one item."""

    def __init__(self, item: Item) -> None:
        note_id = f"note-{item.id}"
        self.toggle = make("input", "toggle", type="checkbox", aria_describedby=note_id)
        self.edit = make("input", "edit", dir="auto", autocomplete="off", enterkeyhint="done")
        self._label = make("label", "", dir="auto")
        self._note = make("div", "note", id=note_id)
        self._destroy = make("button", "destroy", type="button")
        view = make("div", "view", self.toggle, self._label, self._destroy, self._note)
        self.element = make("li", "", view, self.edit, data_id=item.id)
        self._shown: Item | None = None
        self.show(item)

    @property
    def title(self) -> str:
        """The title that the row shows."""
        return self._shown.title if self._shown else ""

    def show(self, item: Item) -> None:
        """Update the elements. The text in `edit` stays."""
        before, self._shown = self._shown, item
        # A click has changed the box, but its write may have failed. So set it each time.
        self.toggle.checked = item.completed
        if item == before:
            return
        if before is None or item.title != before.title:
            self._label.textContent = item.title
            self.toggle.setAttribute("aria-label", f"Completed: {item.title}")
            self.edit.setAttribute("aria-label", f"New text for: {item.title}")
            self._destroy.setAttribute("aria-label", f"Delete: {item.title}")
        # An item that could not be added can only be sent again or discarded.
        self.toggle.disabled = item.missing and bool(item.problem)
        self._destroy.hidden = bool(item.problem)
        classes = self.element.classList
        classes.toggle("completed", item.completed)
        classes.toggle("pending", item.pending)
        classes.toggle("failed", bool(item.problem))
        if before is None or (item.pending, item.problem) != (before.pending, before.problem):
            self._show_note(item)

    def _show_note(self, item: Item) -> None:
        had_focus = self._note.matches(":focus-within")
        if item.problem:
            conflict = item.problem.startswith(CHANGED)
            retry, discard = ("Keep mine", "Keep theirs") if conflict else ("Try again", "Discard")
            self._note.replaceChildren(
                make("span", "", item.problem),
                make("button", "retry", retry, type="button"),
                make("button", "discard", discard, type="button"),
            )
        else:
            self._note.textContent = "waiting…" if item.pending else ""
        if had_focus:
            self.toggle.focus()


class Rows:
    """The `ul` of rows.

    :param remove: removes an item
    :param focus_lost: called when the last row was removed while it had the focus
    """

    def __init__(
        self, writes: Writes, remove: Callable[[TodoId], None], focus_lost: Callable[[], None]
    ) -> None:
        self.element = make("ul", "todo-list")
        self._writes = writes
        self._remove = remove
        self._focus_lost = focus_lost
        self._rows: dict[TodoId, Row] = {}
        self._order: list[TodoId] = []
        self._dragged: TodoId | None = None
        listen(self.element, "click", self._on_click)
        listen(self.element, "change", self._on_change)

    def __getitem__(self, item: TodoId) -> Row:
        return self._rows[item]

    def find(self, item: str) -> Row | None:
        """Return the row of an item if it is shown."""
        return self._rows.get(item)

    @property
    def order(self) -> Sequence[TodoId]:
        """The shown items."""
        return self._order

    def pin(self, item: TodoId | None) -> None:
        """Do not move this row while it is dragged. With None, continue from where it is now."""
        self._dragged = item
        if item is None:
            self._order = [str(row.dataset.id) for row in self.element.children]

    def show(self, items: Sequence[Item], *, editing: TodoId | None) -> None:
        """Show these items in this order. The row that is being edited stays in any case."""
        order = [item.id for item in items]
        if editing is not None and editing not in order:
            order.insert(position_of(self._order, order, editing), editing)
        for item in items:
            row = self._rows.get(item.id)
            if row is None:
                self._rows[item.id] = Row(item)
            else:
                row.show(item)
        if order != self._order:
            self._arrange(order)

    def _arrange(self, order: list[TodoId]) -> None:
        focused = item_at(document.activeElement)
        before, self._order = self._order, order
        staying = set(order)
        for key in before:
            if key not in staying:
                self._rows.pop(key).element.remove()
        present = [key for key in before if key in staying]
        for key, follower in moves(present, order, self._dragged or focused):
            element = self._rows[key].element
            if follower is None:
                self.element.append(element)
            else:
                self._rows[follower].element.before(element)
        if focused in before and focused not in staying:
            following = successor(before, order, focused)
            if following is None:
                self._focus_lost()
            else:
                self._rows[following].toggle.focus()

    def _on_change(self, event: Any) -> None:
        item = item_at(event.target)
        if item is not None and event.target.matches(".toggle"):
            self._writes.submit(SetCompleted(item, bool(event.target.checked)))

    def _on_click(self, event: Any) -> None:
        item = item_at(event.target)
        if item is None:
            return
        if event.target.matches(".destroy"):
            self._remove(item)
        elif event.target.matches(".retry"):
            self._writes.retry(item)
        elif event.target.matches(".discard"):
            self._writes.discard(item)


def item_at(node: Any) -> TodoId | None:
    """The item of the row that has `node`, or None. `node` may be JavaScript's null."""
    row = node and node.closest(".todo-list > li")
    return str(row.dataset.id) if row else None
