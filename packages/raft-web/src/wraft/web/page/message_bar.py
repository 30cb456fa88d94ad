"""Short messages above the status line."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, Literal, NamedTuple

if TYPE_CHECKING:
    from wraft.web.dom import JsElement
    from wraft.web.page.document import ShellDocument

Kind = Literal["error", "note"]

MAX_MESSAGES: Final = 3
"""Messages on the page at once; a new one replaces the oldest."""


class Message(NamedTuple):
    """One message. `times` counts how often the same text was shown."""

    text: str
    kind: Kind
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

    def show(self, text: str, kind: Kind = "error") -> None:
        """Add a message, or count one that is there."""
        for position, message in enumerate(self.messages):
            if message.text == text:
                self.messages[position] = message._replace(times=message.times + 1)
                break
        else:
            self.messages = [*self.messages, Message(text, kind)][-MAX_MESSAGES:]
        self._draw()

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
