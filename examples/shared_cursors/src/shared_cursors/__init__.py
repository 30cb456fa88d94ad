"""A board on which everyone sees where the others point, and the dots that they leave.

A dot is a command: it is stored, and all windows have it. A movement is a message: it is worthless
a moment later, so it is not stored, and may get lost.
"""

from contextlib import suppress
from functools import lru_cache
from typing import Annotated, Any

from msgspec import DecodeError, Meta, Struct, msgpack

from wraft.core import Context, MsgpackDecoder, command
from wraft.web import App, Room
from wraft.web import html as h

KEPT = 1000

Colour = Annotated[str, Meta(pattern="^#[0-9a-f]{6}$")]
"""It gets into a style, so no other text is a valid argument."""

Position = tuple[float, float]
"""In parts of the board's width and height, because windows have different sizes."""

decode_position = MsgpackDecoder(Position | None).decode
"""Unlike a plain decoder of msgspec, it is safe for whatever a peer sends."""


class Board(Struct):
    """The replicated state."""

    dots: list[tuple[Position, str]] = []

    @command
    def mark(self, context: Context, at: Position, colour: Colour) -> None:
        """Add a dot. The oldest one disappears when there are too many."""
        self.dots = [*self.dots, (at, colour)][-KEPT:]


class Cursors(dict[str, Position | None]):
    """Where the others point, by id. Each window has its own."""


def start(room: Room[Board]) -> None:
    """Listen to the movements of the others."""

    def on_message(sender: str, data: bytes) -> None:
        with suppress(DecodeError):
            room.local(Cursors)[sender] = decode_position(data)
            room.refresh()

    room.observe_messages(on_message)


def view(board: Board, room: Room[Board]) -> h.Element:
    """Show the dots, and the cursors of those who are here."""
    cursors = ((room.local(Cursors).get(person.id), person) for person in room.people)
    return h.main(
        h.h1("Click to leave a dot"),
        [spot("dot", at, colour) for at, colour in dict.fromkeys(board.dots)],
        [spot("cursor", at, person.colour, person.name) for at, person in cursors if at],
        on_click=h.with_event(lambda event: room.do.mark(position(event), room.me.colour)),
        on_pointermove=h.with_event(lambda e: room.send_message(msgpack.encode(position(e)))),
        on_pointerleave=lambda: room.send_message(msgpack.encode(None)),
        class_="board",
    )


def position(event: Any) -> Position:
    """Return where the pointer is."""
    box = event.currentTarget.getBoundingClientRect()
    return (event.clientX - box.left) / box.width, (event.clientY - box.top) / box.height


@lru_cache(2 * KEPT)  # The same element with a key is not drawn again.
def spot(kind: str, at: Position, colour: str, text: str = "") -> h.Element:
    """Show something at a position."""
    style = f"left: {at[0]:.2%}; top: {at[1]:.2%}; background: {colour}"
    return h.span(text, class_=kind, style=style, key=(at, colour))


app = App(Board, view, start=start)
