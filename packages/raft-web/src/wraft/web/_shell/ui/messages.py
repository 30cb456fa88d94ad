"""Messages above the status bar, dialogs and confirmation prompts."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from functools import partial
from typing import Final, Literal, NamedTuple

from wraft.core import Refused
from wraft.web import html as h
from wraft.web._i18n import N_, _, localize, ngettext
from wraft.web._i18n.language import current

Kind = Literal["error", "note"]

MAX_MESSAGES: Final = 3
"""The maximum number of messages shown. A new one replaces the oldest."""

BRIEF: Final = 8.0
"""Seconds for which good news is shown."""

_LONG: Final = 250
"""Characters from which a message scrolls. It then takes the focus, so that keys can scroll it."""

KIND_NAMES: Final = {"devices": N_("Only on our devices"), "kept": N_("Always available")}
"""What pages call each kind of cluster. Pass a name to `_` to show it."""


def button(
    label: str, name: str, on_click: Callable[[], object], kind: str = "plain", **more: object
) -> h.Element:
    """Return a button. `name` is its `data-testid`, and `kind` its class."""
    return h.button(label, type="button", class_=kind, data_testid=name, on_click=on_click, **more)


def line(name: str, text: str, kind: str, role: str) -> h.Element:
    """Return a paragraph that screen readers announce. It is hidden while it has no text."""
    return h.p(text, class_=kind, role=role, hidden=not text, data_testid=name)


def choice(label: str, hint: str, **radio: object) -> h.Element:
    """Return a radio button with a line that explains it."""
    return h.label(h.input(type="radio", autocomplete="off", **radio), h.span(label, h.small(hint)))


def more_view(*lines: str) -> h.Child:
    """Return the lines that few people need, folded away behind "More"."""
    paragraphs = [h.p(text) for text in lines if text]
    return bool(paragraphs) and h.details(
        h.summary(_("More")), paragraphs, class_="more", data_testid="more"
    )


def dialog(name: str, content: h.Child, on_close: Callable[[], None]) -> h.Element:
    """Return a modal dialog, open while it has content. Its heading has the id `raft-<name>`."""
    label = f"raft-{name}"
    is_open = bool(content)
    return h.dialog(content, modal=is_open, on_close=on_close, class_=name, aria_labelledby=label)


class Message(NamedTuple):
    """One message. `times` counts how often the same text was shown."""

    text: str
    kind: Kind = "error"
    times: int = 1

    @property
    def line(self) -> str:
        """The text, with the count if it is above 1."""
        if self.times == 1:
            return self.text
        # Translators: {text} is a whole message, which has been shown {n} times.
        return ngettext("{text} ({n} time)", "{text} ({n} times)", self.times, text=self.text)


class MessageBar:
    """The messages on the page, oldest first. Repeating a message increments its counter.

    :param draw: shows `view`
    """

    def __init__(self, draw: Callable[[], None]) -> None:
        self._draw = draw
        self.messages: list[Message] = []
        self.on_show: Callable[[str], object] | None = None
        """Called with the text of each message, in a separate turn of the event loop."""

    def show(self, text: str, kind: Kind = "error") -> None:
        """Add a message, or increment its counter if it is already shown."""
        for position, message in enumerate(self.messages):
            if message.text == text:
                self.messages[position] = message._replace(times=message.times + 1)
                break
        else:
            self.messages = [*self.messages, Message(text, kind)][-MAX_MESSAGES:]
        self._draw()
        if self.on_show is not None:
            asyncio.get_running_loop().call_soon(self.on_show, text)

    def show_briefly(self, text: str) -> None:
        """Show a note that the user need not dismiss."""
        self.show(text, "note")
        asyncio.get_running_loop().call_later(BRIEF, self.dismiss, text)

    def dismiss(self, text: str) -> None:
        """Remove a message if it is still there."""
        rest = [message for message in self.messages if message.text != text]
        if len(rest) != len(self.messages):
            self.messages = rest
            self._draw()

    def clear(self) -> None:
        self.messages = []
        self._draw()

    def view(self) -> h.Element:
        lines = [
            h.p(
                h.span(message.line, class_="long", tabindex=0)
                if len(message.text) > _LONG
                else h.span(message.line),
                button(_("Dismiss"), "dismiss", partial(self.dismiss, message.text)),
                class_=message.kind,
                key=message.text,
            )
            for message in self.messages
        ]
        return h.div(
            lines, class_="messages", role="alert", hidden=not lines, data_testid="message"
        )


class Question(NamedTuple):
    """The text of a dialog. `confirm` and `cancel` are the labels of its buttons."""

    title: str
    lines: Sequence[str]
    confirm: str
    cancel: str
    more: Sequence[str] = ()  # lines behind "More"; the title and `lines` have at most 50 words
    is_destructive: bool = False  # Confirming can lose something, so its button is red.
    details: Callable[[], h.Child] = tuple  # a view that follows `lines`


class ConfirmDialog:
    """Shows one question at a time. A new one cancels the one before.

    :param draw: shows `view`
    """

    def __init__(self, draw: Callable[[], None]) -> None:
        self._draw = draw
        self._open: tuple[Question, Callable[[], object], Callable[[], object]] | None = None

    def ask(
        self,
        question: Question,
        on_confirm: Callable[[], object],
        on_cancel: Callable[[], object] = lambda: None,
    ) -> None:
        """Show `question`, and call one of the functions when the user has answered."""
        self._answer(confirmed=False)
        self._open = question, on_confirm, on_cancel
        self._draw()

    async def confirm(self, question: str, yes: str = "", *, is_destructive: bool = False) -> bool:
        """Show `question`, and return whether the user chooses `yes`, by default "OK"."""
        answer: asyncio.Queue[bool] = asyncio.Queue()
        on_confirm, on_cancel = (partial(answer.put_nowait, value) for value in (True, False))
        self.ask(
            Question(question, (), yes or _("OK"), _("Cancel"), is_destructive=is_destructive),
            on_confirm,
            on_cancel,
        )
        return await answer.get()

    def _answer(self, *, confirmed: bool) -> None:
        if self._open is not None:
            (_question, on_confirm, on_cancel), self._open = self._open, None
            self._draw()  # first, because closing gives the focus back
            if confirmed:
                on_confirm()
            else:
                on_cancel()

    def view(self) -> h.Element:
        cancel = partial(self._answer, confirmed=False)
        if self._open is None:
            return dialog("question", None, cancel)
        title, lines, yes, no, more, is_destructive, details = self._open[0]
        kind = "danger" if is_destructive else "primary"
        content = (
            h.h2(title, id="raft-question", data_testid="question-title"),
            h.div(map(h.p, lines), details(), more_view(*more), data_testid="question-text"),
            h.p(
                button(yes, "confirm", partial(self._answer, confirmed=True), kind),
                button(no, "cancel", cancel, "", autofocus=True),
                class_="buttons",
            ),
        )
        return dialog("question", content, cancel)


def error_text(error: BaseException) -> str:
    """The error's message without a full stop at the end, or its class if it has no message.

    Only a refusal is translated. Any other error is a technical detail.
    """
    text = (localize(str(error)) if isinstance(error, Refused) else str(error)).strip()
    words = text.removesuffix("\N{POP DIRECTIONAL ISOLATE}")
    return words.rstrip(".") + text[len(words) :] or type(error).__name__


def nothing_changed(error: BaseException) -> str:
    """Say that an operation was refused. Only English has the reason."""
    english = f"Nothing was changed: {error_text(error)}."
    return translation_or(english, N_("Nothing was changed. Try again in a moment."))


def translation_or(english: str, message: str, /, **values: object) -> str:
    """Translate `message`, or return `english` if it has no translation.

    Servers and lower packages explain their errors precisely, but only in English. Other languages
    get a sentence about that kind of error instead.

    :param message: marked with `N_`
    """
    is_translated = current().shell.forms("", message)
    return _(message, **values) if is_translated else current().isolated(english)
