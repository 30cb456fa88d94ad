"""A chat in which everyone reads the same messages in the same order."""

from typing import Annotated

from msgspec import Meta, Struct

from wraft.core import Context, command
from wraft.web import App, Room
from wraft.web import html as h

KEPT = 500

Colour = Annotated[str, Meta(pattern="^#[0-9a-f]{6}$")]
"""It gets into a style, so no other text is a valid argument."""


class Message(Struct, frozen=True):
    """What somebody has said."""

    number: int
    name: str
    colour: str
    text: str


class Chat(Struct):
    """The replicated state: the latest messages."""

    messages: list[Message] = []

    @command
    def say(self, context: Context, name: str, colour: Colour, text: str) -> None:
        """Add a message. Of two at the same moment, all windows get the same one first."""
        number = self.messages[-1].number + 1 if self.messages else 1
        self.messages.append(Message(number, name, colour, text))
        del self.messages[:-KEPT]


def view(chat: Chat, room: Room[Chat]) -> h.Element:
    """Show all messages, and below them those of this window that have no number yet."""

    def send(text: str) -> None:
        if text.strip():
            room.do.say(room.me.name, room.me.colour, text.strip())

    saved = room.state.messages
    newest = saved[-1].number if saved else 0
    entry = h.input(name="text", placeholder="Message", aria_label="Message", maxlength=500)
    return h.main(
        h.h1("Chat"),
        h.ol(map(line, saved), start=newest - len(saved) + 1),
        h.ul(
            (line(message) for message in chat.messages if message.number > newest),
            aria_label="Not sent yet",
        ),
        h.form(entry, h.button("Send"), on_submit=send),
        h.div(key=newest, on_mount=lambda end: end.scrollIntoView()),  # new with each message
        class_="chat",
    )


def line(message: Message) -> h.Element:
    """Show one message."""
    name = h.strong(message.name, style=f"background: {message.colour}")
    return h.li(name, " ", message.text, key=message.number)


app = App(Chat, view)
