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
KEPT = 500
Colour = Annotated[str, Meta(pattern='^#[0-9a-f]{6}$')]

class Message(Struct, frozen=True):
    number: int
    name: str
    colour: str
    text: str

class Chat(Struct):
    messages: list[Message] = []

    @command
    def say(self, context: Context, name: str, colour: Colour, text: str) -> None:
        number = self.messages[-1].number + 1 if self.messages else 1
        self.messages.append(Message(number, name, colour, text))
        del self.messages[:-KEPT]
