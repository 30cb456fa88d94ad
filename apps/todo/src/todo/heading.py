"""The name of the list, which a click changes for everybody. Without one it is "todos"."""

from __future__ import annotations

from typing import Any

from todo.composing import is_composing
from todo.state import MAX_NAME_LENGTH, Rename, clean_title
from todo.writes import Writes
from wraft.web.elements import listen, make

UNNAMED = "todos"


class Heading:
    """The heading: a button with the name, or an input while the user changes it."""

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
