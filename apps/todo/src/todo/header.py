"""What stands above the list: its name, the input for new items, and why a text is refused."""

from __future__ import annotations

import asyncio
from typing import Any

from todo.state import (
    MAX_NAME_LENGTH,
    MAX_TITLE_LENGTH,
    Add,
    Outcome,
    Rename,
    clean_title,
    title_fault,
)
from todo.writes import Writes, new_id
from wraft.web.elements import listen, make

HINT = "What needs to be done?"
ADDED_FOR = 4.0  # seconds

UNNAMED = "todos"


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


class Heading:
    """The name of the list as a button, or an input while the user changes it for everybody."""

    def __init__(self, writes: Writes) -> None:
        self._writes = writes
        self._name = ""
        self._button = make("button", "", UNNAMED, type="button", title="Name this list")
        self._input = make(
            "input",
            "",
            aria_label="Name of this list",
            placeholder="Name of this list",
            autocomplete="off",
            dir="auto",
            enterkeyhint="done",
            maxlength=str(MAX_NAME_LENGTH),
        )
        self._input.hidden = True
        self.element = make("h1", "", self._button, self._input)
        listen(self._button, "click", lambda _: self._begin())
        listen(self._input, "keydown", self._on_key)
        listen(self._input, "blur", lambda _: self._end(save=True))

    def show(self, name: str) -> None:
        """Show the name. A text that is being typed stays."""
        if name != self._name:
            self._name = name
            self._button.textContent = name or UNNAMED
            self._button.style.setProperty("--length", str(len(name or UNNAMED)))

    def _begin(self) -> None:
        self._input.value = self._name
        self._button.hidden, self._input.hidden = True, False
        self._input.select()

    def _end(self, *, save: bool) -> None:
        if self._input.hidden:  # Hiding the input blurs it.
            return
        self._button.hidden, self._input.hidden = False, True
        name = clean_title(self._input.value)
        if save and name != self._name:
            self._writes.submit(Rename(name))

    def _on_key(self, event: Any) -> None:
        if event.key in {"Enter", "Escape"} and not is_composing(event):
            event.preventDefault()  # Enter would press the button that gets the focus.
            self._end(save=event.key == "Enter")
            self._button.focus()


class Notice:
    """The line that says why a text is refused. Hidden while it is empty."""

    def __init__(self) -> None:
        self.element = make("p", "notice", id="todo-notice", role="status")

    def show_too_long(self, title: str) -> None:
        """Say that `title` is too long."""
        self.element.textContent = (
            f"A title has at most {MAX_TITLE_LENGTH} characters; this one has {len(title)}."
        )

    def clear(self) -> None:
        """Hide the line."""
        self.element.textContent = ""


def is_composing(event: Any) -> bool:
    """Whether the key belongs to an input method that has not finished its text."""
    return bool(event.isComposing) or event.keyCode == 229  # the last key in Safari
