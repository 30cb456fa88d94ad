"""The line above the list that says why a text is refused."""

from __future__ import annotations

from todo.state import MAX_TITLE_LENGTH
from wraft.web.elements import make


class Notice:
    """Hidden while it is empty."""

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
