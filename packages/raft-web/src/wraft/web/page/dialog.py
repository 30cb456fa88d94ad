"""Asks the user to confirm what cannot be undone."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

if TYPE_CHECKING:
    from wraft.web.page.document import ShellDocument


class Question(NamedTuple):
    """The text of a dialog. `confirm` and `cancel` are the labels of its buttons."""

    title: str
    lines: Sequence[str]
    confirm: str
    cancel: str


class ConfirmDialog:
    """Shows one question at a time."""

    def __init__(self, document: ShellDocument) -> None:
        self._document = document
        self._on_confirm: Callable[[], None] | None = None

    def ask(self, question: Question, on_confirm: Callable[[], None]) -> None:
        """Show `question`. Call `on_confirm` once if the user confirms it."""
        self._on_confirm = on_confirm
        document = self._document
        document.set_text("question-title", question.title, kind="field")
        lines = [document.make("p", "", line) for line in question.lines]
        document.find("testid", "question-text").replaceChildren(*lines)
        document.set_text("confirm", question.confirm)
        document.set_text("cancel", question.cancel)
        self._element().showModal()

    def answer(self, *, confirmed: bool) -> None:
        """Close the dialog after a click on one of its buttons. Escape only closes it."""
        on_confirm, self._on_confirm = self._on_confirm, None
        self._element().close()
        if confirmed and on_confirm is not None:
            on_confirm()

    def _element(self) -> Any:
        return self._document.find("part", "question")
