"""Edits an item in its row, after a double click or F2, and shows which items others are editing.

The text belongs to this window until it is saved. Changes by other windows do not end the editing.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any

from todo.header import Notice, is_composing
from todo.rows import Row, Rows, item_at
from todo.state import MAX_TITLE_LENGTH, Outcome, TodoId, clean_title, title_fault
from todo.writes import Writes
from wraft.web.elements import listen, make

if TYPE_CHECKING:
    from wraft.web.app import Person


class Editing:
    """Edits at most one item at a time.

    :param remove: removes an item
    :param changed: called when the editing has begun or ended
    """

    def __init__(
        self,
        rows: Rows,
        writes: Writes,
        notice: Notice,
        *,
        remove: Callable[[TodoId], None],
        changed: Callable[[], None],
    ) -> None:
        self.item: TodoId | None = None
        self._rows = rows
        self._writes = writes
        self._notice = notice
        self._remove = remove
        self._changed = changed
        self._old = ""
        self._initial = ""
        listen(rows.element, "dblclick", self._on_double_click)
        listen(rows.element, "keydown", self._on_key)
        listen(rows.element, "focusout", self._on_focus_out)
        listen(rows.element, "input", self._on_input)

    def begin(self, item: TodoId) -> None:
        """Edit `item`. If the text of the current item cannot be saved, continue with that one."""
        if self.item is not None and not self.save():
            self._rows[self.item].edit.focus()
            return
        row = self._rows[item]
        self.item = item
        row.element.classList.add("editing")
        row.edit.value = self._old = row.title
        # Not `row.title`: an input drops line breaks, which a title may have.
        self._initial = clean_title(row.edit.value)
        row.edit.focus()
        row.edit.setSelectionRange(2 * MAX_TITLE_LENGTH, 2 * MAX_TITLE_LENGTH)
        self._changed()

    def save(self) -> bool:
        """Save the text if it has changed, and end the editing.

        :returns: False if the text is too long; then the editing continues
        """
        if self.item is None:
            return True
        item, row = self.item, self._rows[self.item]
        title = clean_title(row.edit.value)
        if title_fault(title) is Outcome.TITLE_TOO_LONG:
            row.edit.setAttribute("aria-invalid", "true")
            self._notice.show_too_long(title)
            return False
        self._end(row)
        if title == self._initial:
            return True
        if self._writes.has_failed(item):
            if title:
                self._writes.retry(item, title)
            else:
                self._writes.discard(item)
        elif title:
            self._writes.retitle(item, title, self._old)
        else:
            self._remove(item)
        return True

    def discard(self) -> None:
        """End the editing without saving."""
        if self.item is not None:
            self._end(self._rows[self.item])

    def _end(self, row: Row) -> None:
        # First, because hiding the input blurs it, and a blur saves the current item.
        self.item = None
        row.element.classList.remove("editing")
        self._clear_error(row)
        self._changed()

    def _clear_error(self, row: Row) -> None:
        row.edit.removeAttribute("aria-invalid")
        self._notice.clear()

    def _on_double_click(self, event: Any) -> None:
        item = item_at(event.target)
        if item is not None and event.target.matches("label"):
            self.begin(item)

    def _on_key(self, event: Any) -> None:
        item = item_at(event.target)
        if item is None or is_composing(event):
            return
        if not event.target.matches(".edit"):
            if event.key == "F2":
                self.begin(item)
        elif event.key in {"Enter", "Escape"}:
            if event.key == "Enter":
                self.save()
            else:
                self.discard()
            if self.item is None:
                self._rows[item].toggle.focus()

    def _on_focus_out(self, event: Any) -> None:
        if event.target.matches(".edit"):
            self.save()

    def _on_input(self, event: Any) -> None:
        if self.item is not None and event.target.matches(".edit"):
            self._clear_error(self._rows[self.item])


class Editors:
    """A frame at each edited row, with the names of the people there and the colour of the first.

    It moves nothing.
    """

    def __init__(self, rows: Rows) -> None:
        self._rows = rows
        self._shown: list[tuple[Row, str, str]] = []
        self._labels: list[Any] = []

    def show(self, people: Sequence[Person]) -> None:
        """Update the labels. A person's activity is the id of the item that the person edits."""
        editing: dict[str, list[Person]] = {}
        for person in people:
            editing.setdefault(person.activity, []).append(person)
        found = [(self._rows.find(item), persons) for item, persons in editing.items()]
        shown = [
            (row, _label([person.name for person in persons]), persons[0].colour)
            for row, persons in found
            if row is not None
        ]
        if shown == self._shown:
            return
        for label in self._labels:
            label.remove()
        self._shown, self._labels = shown, []
        for row, text, colour in shown:
            label = make("div", "editor", make("span", "", text), style=f"--colour: {colour}")
            row.element.append(label)
            self._labels.append(label)


def _label(names: Sequence[str]) -> str:
    """Say who edits: "Ada is editing", or "Ada, Ben and Cleo are editing"."""
    *others, last = names
    return f"{', '.join(others)} and {last} are editing" if others else f"{last} is editing"
