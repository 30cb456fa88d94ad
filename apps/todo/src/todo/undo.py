"""Removes items, and offers to restore them."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Collection

from todo.state import ClearCompleted, Remove, Restore, TodoId
from todo.writes import Writes, restores
from wraft.web.elements import listen, make

SHOWN_FOR = 12.0  # seconds


class Undo:
    """The line with the offer. Hidden while there is nothing to restore.

    :param focus_lost: called when its button is hidden while it has the focus
    """

    def __init__(self, writes: Writes, focus_lost: Callable[[], None]) -> None:
        self._writes = writes
        self._focus_lost = focus_lost
        self._removed: list[Restore] = []
        self._text = make("span", "")
        button = make("button", "", "Undo", type="button")
        listen(button, "click", lambda _: self._restore())
        self.element = make("p", "undo", self._text, " ", button, role="status")
        self.element.hidden = True

    def remove(self, item: TodoId) -> None:
        """Remove an item."""
        self._offer({item})
        self._writes.submit(Remove(item))

    def clear_completed(self) -> None:
        """Remove all completed items."""
        self._offer({item.id for item in self._writes.view().items if item.completed})
        self._writes.submit(ClearCompleted())

    def _offer(self, removed: Collection[TodoId]) -> None:
        self._removed = list(restores(self._writes.view().items, removed))
        what = f"“{self._removed[0].title}”" if len(removed) == 1 else f"{len(removed)} items"
        self._text.textContent = f"Deleted {what}."
        self.element.hidden = False
        asyncio.get_running_loop().call_later(SHOWN_FOR, self._end, self._removed)

    def _end(self, removed: list[Restore]) -> None:
        """End the offer, unless there is a newer one."""
        if removed is self._removed:
            had_focus = self.element.matches(":focus-within")
            self.element.hidden = True
            if had_focus:
                self._focus_lost()

    def _restore(self) -> None:
        self._end(self._removed)
        for command in self._removed:
            self._writes.submit(command)
