"""Changes the order of the list: by dragging a row, or with Alt and an arrow key.

SortableJS drags. On a touch screen a long press begins it, so that the list can still be scrolled.
"""

from __future__ import annotations

from typing import Any

from js import Object, window
from pyodide.ffi import create_proxy, to_js

from todo.rows import Rows, item_at
from todo.state import Move
from todo.writes import Writes
from wraft.web.elements import listen

LONG_PRESS = 250  # milliseconds


class Sorting:
    """Dragging begins to work when the script of SortableJS has arrived."""

    def __init__(self, rows: Rows, writes: Writes) -> None:
        self._rows = rows
        self._writes = writes
        self._started = False
        listen(rows.element, "keydown", self._on_key)

    def start(self) -> None:
        """Let rows be dragged. Call it again until the script is there."""
        if self._started or not hasattr(window, "Sortable"):
            return
        self._started = True
        options = {
            "animation": 150,
            "delay": LONG_PRESS,
            "delayOnTouchOnly": True,
            "filter": "input, button",
            "preventOnFilter": False,
            "onStart": create_proxy(lambda event: self._rows.pin(item_at(event.item))),
            "onEnd": create_proxy(self._on_dropped),
        }
        window.Sortable.create(
            self._rows.element, to_js(options, dict_converter=Object.fromEntries)
        )

    def _on_dropped(self, event: Any) -> None:
        self._rows.pin(None)
        item, following = item_at(event.item), item_at(event.item.nextElementSibling)
        if item is not None and event.oldIndex != event.newIndex:
            self._writes.submit(Move(item, following))

    def _on_key(self, event: Any) -> None:
        item = item_at(event.target)
        if item is None or not event.altKey or event.key not in {"ArrowUp", "ArrowDown"}:
            return
        event.preventDefault()
        order = self._rows.order
        place = order.index(item)
        if event.key == "ArrowUp" and place > 0:
            self._writes.submit(Move(item, order[place - 1]))
        elif event.key == "ArrowDown" and place < len(order) - 1:
            self._writes.submit(Move(item, (*order, None)[place + 2]))
