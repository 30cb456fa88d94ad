"""A chat in which everyone reads the same messages in the same order."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from msgspec import Struct

from wraft.web.elements import listen, make

if TYPE_CHECKING:
    from wraft.web.app import Room
    from wraft.web.dom import JsElement

KEPT = 500


class Say(Struct, frozen=True, tag="say"):
    """Add a message to the end."""

    name: str
    colour: str
    text: str


class Chat(Struct):
    """The replicated state: the latest messages, and how many there were before them."""

    messages: list[Say] = []
    before: int = 0

    def apply(self, message: Say) -> int:
        """Add a message, and return its number.

        Two people may press Enter at the same moment. The cluster puts the messages into one order,
        and each window applies them in this order. So all get the same numbers.
        """
        self.messages.append(message)
        if len(self.messages) > KEPT:
            del self.messages[0]
            self.before += 1
        return self.before + len(self.messages)


class ChatPage:
    """A `wraft.web.app.Page`."""

    def make_state(self) -> Chat:
        """Return an empty chat."""
        return Chat()

    def mount(self, member: Room[Any], root: JsElement) -> None:
        """Draw the page. Called once."""
        self.member, self.newest = member, 0
        self.list = make("ol", "")
        self.waiting = make("ul", "", aria_label="Not sent yet")
        self.entry = make("input", "", placeholder="Message", aria_label="Message", maxlength="500")
        form = make("form", "", self.entry, make("button", "", "Send"))
        listen(form, "submit", self.on_submit)
        root.append(make("main", "chat", make("h1", "", "Chat"), self.list, self.waiting, form))
        self.refresh()

    def refresh(self) -> None:
        """Show all messages, and below them those of this window that have no number yet."""
        chat: Chat = self.member.state
        self.list.start = chat.before + 1
        self.list.replaceChildren(*map(draw, chat.messages))
        self.waiting.replaceChildren(*(draw(change.command) for change in self.member.changes))
        newest = chat.before + len(chat.messages)
        if newest != self.newest:
            self.newest = newest
            self.entry.scrollIntoView()

    def on_submit(self, event: Any) -> None:
        """Send the message. Without a majority it waits, also while the page is closed."""
        event.preventDefault()
        if self.entry.value.strip():
            me = self.member.me
            self.member.propose(Say(me.name, me.colour, self.entry.value.strip()))
            self.entry.value = ""


def draw(message: Say) -> JsElement:
    """Return the element of a message."""
    name = make("strong", "", message.name)
    # Another device chose this text. `background` would also take a `url(...)` to load.
    name.style.backgroundColor = message.colour
    element: JsElement = make("li", "", name, " ", message.text)
    return element
