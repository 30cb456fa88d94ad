"""Talks to the user: short messages above the status line, and questions to confirm."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any, Final, Literal, NamedTuple

if TYPE_CHECKING:
    from wraft.web.elements import JsElement
    from wraft.web.page.document import ShellDocument

Kind = Literal["error", "note"]

MAX_MESSAGES: Final = 3
"""Messages on the page at once; a new one replaces the oldest."""


class Message(NamedTuple):
    """One message. `times` counts how often the same text was shown."""

    text: str
    kind: Kind = "error"
    times: int = 1

    @property
    def line(self) -> str:
        """The text, with the count if it is above 1."""
        return self.text if self.times == 1 else f"{self.text} ({self.times} times)"


class MessageBar:
    """The messages on the page, oldest first. A text that is there already is only counted."""

    def __init__(self, document: ShellDocument) -> None:
        self._document = document
        self.messages: list[Message] = []
        self.on_show: Callable[[str], object] | None = None
        """Called with the text of each message, in a turn of the event loop of its own."""

    def show(self, text: str, kind: Kind = "error") -> None:
        """Add a message, or count one that is there."""
        for position, message in enumerate(self.messages):
            if message.text == text:
                self.messages[position] = message._replace(times=message.times + 1)
                break
        else:
            self.messages = [*self.messages, Message(text, kind)][-MAX_MESSAGES:]
        self._draw()
        if self.on_show is not None:
            asyncio.get_running_loop().call_soon(self.on_show, text)

    def dismiss(self, text: str) -> None:
        """Remove a message if it is still there."""
        rest = [message for message in self.messages if message.text != text]
        if len(rest) != len(self.messages):
            self.messages = rest
            self._draw()

    def clear(self) -> None:
        """Remove all messages."""
        self.messages = []
        self._draw()

    def _draw(self) -> None:
        self._document.show_part("messages", shown=bool(self.messages))
        lines = [self._line(message) for message in self.messages]
        self._document.find("part", "messages").replaceChildren(*lines)

    def _line(self, message: Message) -> JsElement:
        make = self._document.make
        button = make(
            "button",
            "plain",
            "Dismiss",
            type="button",
            data_action="dismiss",
            data_text=message.text,
        )
        line: JsElement = make("p", message.kind, make("span", "", message.line), button)
        return line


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
        self._closed: asyncio.Event | None = None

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

    async def confirm(self, question: str, yes: str = "OK") -> bool:
        """Show `question`, and return whether the user chooses `yes`."""
        if self._closed is None:
            closed = self._closed = asyncio.Event()
            self._document.listen(self._element(), "close", lambda _event: closed.set())
        confirmed: list[bool] = []
        self.ask(Question(question, (), yes, "Cancel"), lambda: confirmed.append(True))
        # The event "close" comes late: it may be that of the question before.
        while self._element().open:
            self._closed.clear()
            await self._closed.wait()
        return bool(confirmed)

    def answer(self, *, confirmed: bool) -> None:
        """Close the dialog after a click on one of its buttons. Escape only closes it."""
        on_confirm, self._on_confirm = self._on_confirm, None
        self._element().close()
        if confirmed and on_confirm is not None:
            on_confirm()

    def _element(self) -> Any:
        return self._document.find("part", "question")


def error_text(error: BaseException) -> str:
    """The error's message without a full stop at the end, or its class if it has no message."""
    text = str(error).strip().rstrip(".")
    return text or type(error).__name__


def size_text(units: int) -> str:
    """An amount of storage: "812 B", "3.4 KB", "1.2 MB".

    :param units: bytes, or code units of local storage, which takes one for each character we write
    """
    if units < 1024:
        return f"{units} B"
    amount = units / 1024
    for unit in ("KB", "MB", "GB"):
        if amount < 1024:
            return f"{amount:.1f} {unit}"
        amount /= 1024
    return f"{amount:.1f} TB"
