"""Shows which items other people are editing."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from wraft.web.elements import make

if TYPE_CHECKING:
    from todo.rows import Row, Rows
    from wraft.web.app import Person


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
