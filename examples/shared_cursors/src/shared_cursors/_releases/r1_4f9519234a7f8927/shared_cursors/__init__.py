# Written by `wraft release`. Commit this file and do not edit it: stored data depends on it.
# ruff: noqa
# ruff: noqa: PGH004
# fmt: off
# isort: skip_file
# mypy: ignore-errors
from typing import Annotated
from msgspec import Meta
from msgspec import Struct
from wraft.core import Context
from wraft.core import command
KEPT = 1000
Colour = Annotated[str, Meta(pattern='^#[0-9a-f]{6}$')]
Position = tuple[float, float]

class Board(Struct):
    dots: list[tuple[Position, str]] = []

    @command
    def mark(self, context: Context, at: Position, colour: Colour) -> None:
        self.dots = [*self.dots, (at, colour)][-KEPT:]
