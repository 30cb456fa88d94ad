"""The input for new items."""

from __future__ import annotations

import asyncio
from typing import Any

from todo.composing import is_composing
from todo.heading import Heading
from todo.notice import Notice
from todo.state import Add, Outcome, clean_title, title_fault
from todo.writes import Writes, new_id
from wraft.web.elements import listen, make

HINT = "What needs to be done?"
ADDED_FOR = 4.0  # seconds


class Entry:
    """The header with the input. Its text belongs to this window until Enter.

    Then it names the added item for a moment. On a phone the end of the list is often out of sight.
    """

    def __init__(self, writes: Writes, notice: Notice, heading: Heading) -> None:
        self._writes = writes
        self._notice = notice
        self._input = make(
            "input",
            "new-todo",
            placeholder=HINT,
            aria_label=HINT,
            aria_describedby=notice.element.id,
            autocomplete="off",
            autofocus="",
            dir="auto",
            enterkeyhint="done",
        )
        self.element = make("header", "header", heading.element, notice.element, self._input)
        listen(self._input, "keydown", self._on_key)
        listen(self._input, "input", lambda _: self._clear_error())

    def focus(self) -> None:
        self._input.focus()

    def _on_key(self, event: Any) -> None:
        if event.key != "Enter" or is_composing(event):
            return
        title = clean_title(self._input.value)
        fault = title_fault(title)
        if fault is None:
            self._input.value = ""
            self._clear_error()
            self._writes.submit(Add(new_id(), title))
            self._show_added(title)
        elif fault is Outcome.TITLE_TOO_LONG:
            self._input.setAttribute("aria-invalid", "true")
            self._notice.show_too_long(title)

    def _show_added(self, title: str) -> None:
        added = self._input.placeholder = f"Added “{title}”"

        def end() -> None:
            if self._input.placeholder == added:  # and not a newer one
                self._input.placeholder = HINT

        asyncio.get_running_loop().call_later(ADDED_FOR, end)

    def _clear_error(self) -> None:
        self._input.removeAttribute("aria-invalid")
        self._notice.clear()
