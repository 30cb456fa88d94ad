"""A board on which everyone sees where the others point, and the dots that they leave.

A dot is a command: it is stored, and all windows have it. A movement is a message: it is worthless
a moment later, so it is not stored, and may get lost.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from msgspec import DecodeError, Struct, msgpack

from wraft.core import MsgpackDecoder
from wraft.web.elements import listen, make

if TYPE_CHECKING:
    from wraft.web.app import FullRoom
    from wraft.web.dom import JsElement

Position = tuple[float, float]
"""In parts of the board's width and height, because windows have different sizes."""

decode_position = MsgpackDecoder(Position | None).decode
"""Unlike a plain decoder of msgspec, it is safe for whatever a peer sends."""


class Dot(Struct, frozen=True, tag="dot"):
    """Leave a dot."""

    at: Position
    colour: str


class Board(Struct):
    """The replicated state."""

    dots: list[Dot] = []

    def apply(self, dot: Dot) -> None:
        """Add a dot. The oldest one disappears when there are too many."""
        self.dots = [*self.dots, dot][-1000:]


class BoardPage:
    """A `wraft.web.app.Page`."""

    def make_state(self) -> Board:
        """Return an empty board."""
        return Board()

    def mount(self, member: FullRoom[Any], root: JsElement) -> None:
        """Draw the page. Called once."""
        self.member = member
        self.cursors: dict[str, JsElement] = {}
        self.dots = make("div", "")
        self.board = make("main", "board", make("h1", "", "Click to leave a dot"), self.dots)
        root.append(self.board)
        listen(self.board, "pointermove", self.on_move)
        listen(self.board, "pointerleave", lambda _: member.send_message(msgpack.encode(None)))
        listen(self.board, "click", self.on_click)
        member.observe_messages(self.on_message)
        self.refresh()

    def refresh(self) -> None:
        """Draw the dots, and remove the cursors of those who have left."""
        self.dots.replaceChildren(
            *(self.draw("dot", dot.at, dot.colour) for dot in self.member.state.dots)
        )
        here = {person.id for person in self.member.people}
        for member in self.cursors.keys() - here:
            self.cursors.pop(member).remove()

    def on_click(self, event: Any) -> None:
        """Leave a dot."""
        self.member.propose(Dot(self.position(event), self.member.me.colour))

    def on_move(self, event: Any) -> None:
        """Tell the others. Who misses a message sees the next one."""
        self.member.send_message(msgpack.encode(self.position(event)))

    def on_message(self, sender: str, data: bytes) -> None:
        """Move the cursor of another person."""
        try:
            at = decode_position(data)
        except DecodeError:
            return
        if sender in self.cursors:
            self.cursors.pop(sender).remove()
        for person in self.member.people:
            if person.id == sender and at is not None:
                self.cursors[sender] = self.draw("cursor", at, person.colour, person.name)
                self.board.append(self.cursors[sender])

    def position(self, event: Any) -> Position:
        """Return where the pointer is."""
        box = self.board.getBoundingClientRect()
        return (event.clientX - box.left) / box.width, (event.clientY - box.top) / box.height

    def draw(self, kind: str, at: Position, colour: str, text: str = "") -> JsElement:
        """Return an element at a position."""
        element: JsElement = make("span", kind, text)
        element.style.left, element.style.top = (f"{100 * part:.2f}%" for part in at)
        # Another device chose this text. `background` would also take a `url(...)` to load.
        element.style.backgroundColor = colour
        return element
