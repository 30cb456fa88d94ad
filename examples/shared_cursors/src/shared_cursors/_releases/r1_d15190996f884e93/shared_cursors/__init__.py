# Written by `wraft web release`. Commit this file and do not edit it: stored data depends on it.
# ruff: noqa
# ruff: noqa: PGH004
# fmt: off
# isort: skip_file
# mypy: ignore-errors
from contextlib import suppress
from functools import lru_cache
from typing import Annotated, Any
from msgspec import DecodeError, Meta, Struct, msgpack
from wraft.core import Context, MsgpackDecoder, command
KEPT = 1000
Colour = Annotated[str, Meta(pattern='^#[0-9a-f]{6}$')]
Position = tuple[float, float]
decode_position = MsgpackDecoder(Position | None).decode

class Board(Struct):
    dots: list[tuple[Position, str]] = []

    @command
    def mark(self, context: Context, at: Position, colour: Colour) -> None:
        self.dots = [*self.dots, (at, colour)][-KEPT:]

class Cursors(dict[str, Position | None]):
    pass

def position(event: Any) -> Position:
    box = event.currentTarget.getBoundingClientRect()
    return ((event.clientX - box.left) / box.width, (event.clientY - box.top) / box.height)
